package connector

import "cdcd/internal/test/env/configtest"

const (
	confluentAvro     = "io.confluent.connect.avro.AvroConverter"
	confluentJSON     = "io.confluent.connect.json.JsonSchemaConverter"
	confluentProtobuf = "io.confluent.connect.protobuf.ProtobufConverter"
	apicurioAvro      = "io.apicurio.registry.utils.converter.AvroConverter"
)

var shop, parsed = configtest.Shop, configtest.Parsed
