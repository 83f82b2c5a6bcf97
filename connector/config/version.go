package config

// DebeziumVersion is the Debezium release whose records cdcd reproduces if debezium.version is
// unset.
const DebeziumVersion = "3.6.1.Final"
