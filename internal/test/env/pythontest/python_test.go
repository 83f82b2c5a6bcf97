package pythontest

import (
	"os/exec"
	"testing"
)

// TestInterpreter_ReadsAllFormats imports the three deserializers: an extra that is
// missing shows in an import only.
func TestInterpreter_ReadsAllFormats(t *testing.T) {
	const script = `
from confluent_kafka.schema_registry.avro import AvroDeserializer
from confluent_kafka.schema_registry.json_schema import JSONDeserializer
from confluent_kafka.schema_registry.protobuf import ProtobufDeserializer
`
	out, err := exec.CommandContext(t.Context(), Interpreter(t), "-c", script).CombinedOutput()
	if err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}
