package pulsar

import _ "github.com/apache/pulsar-client-go/pulsar" // Keeps the module in go.mod.
