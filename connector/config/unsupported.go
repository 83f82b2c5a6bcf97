package config

import (
	"maps"
	"slices"
	"strings"

	"cdcd/connector/property"
)

// This file refuses options that change records only with a certain converter or property. In
// other configurations they have no effect, and the table of properties warns about them.

// refuseUnless records an error if the property is set to a value that is not in reproduced.
func (p *parser) refuseUnless(name, reason string, reproduced ...string) {
	value := strings.TrimSpace(p.v.Text(name))
	if !p.v.Set(name) || slices.ContainsFunc(reproduced, func(r string) bool { return strings.EqualFold(r, value) }) {
		return
	}
	p.dropWarnings(name)
	p.fail(name, "is not supported: %s", reason)
}

// dropWarnings removes the table's warning that a property has no effect.
func (p *parser) dropWarnings(name string) {
	p.warnings = slices.DeleteFunc(p.warnings, func(w property.Warning) bool { return w.Name == name })
}

// checkStringEncoding checks the options of StringConverter.
// Source: StringConverter.configure, StringSerializer.configure.
func (p *parser) checkStringEncoding(converter, prefix string) {
	side, _, _ := strings.Cut(converter, ".")
	if side == "header" { // configured like a value converter
		side = "value"
	}
	name := prefix + side + ".serializer.encoding"
	if !p.v.Set(name) {
		name = prefix + "converter.encoding"
	}
	p.refuseUnless(name, "cdcd writes strings only in UTF-8", "UTF-8", "UTF8")
}

// checkConfluentOptions checks the options that Confluent's converters share.
func (p *parser) checkConfluentOptions(prefix string) {
	p.refuseUnless(prefix+"context.name.strategy", "cdcd registers schemas in the default context, or in the one that the URL names",
		"io.confluent.kafka.serializers.context.NullContextNameStrategy")
	p.refuseUnless(prefix+"execution.environment", "cdcd cannot run the rules of a schema", "CLIENT")
	if !p.v.Bool(prefix+"auto.register.schemas") && p.v.Int(prefix+"use.schema.id") < 0 {
		for _, option := range []string{"use.schema.guid", "use.latest.with.metadata"} {
			p.refuseUnless(prefix+option, "select the schema with use.schema.id or use.latest.version")
		}
	}
}

// disabledRules reads the options rule.executors.<rule>.disabled, and refuses all others.
func (p *parser) disabledRules(name string) map[string]bool {
	const reason = "cdcd cannot run the rules of a schema, such as field-level encryption"
	p.refuseUnless(name, reason)
	disabled := map[string]bool{}
	for _, option := range slices.Sorted(maps.Keys(p.v.Under(name + "."))) {
		if rule, ok := strings.CutSuffix(option, ".disabled"); ok {
			disabled[rule] = p.v.Bool(name + "." + option)
		} else {
			p.refuseUnless(name+"."+option, reason)
		}
	}
	return disabled
}

// checkApicurioOptions checks the options of Apicurio's converters that name a class or a version.
func (p *parser) checkApicurioOptions(prefix string) {
	p.refuseUnless(prefix+"schema-resolver", "cdcd runs no Java classes", "io.apicurio.registry.resolver.DefaultSchemaResolver")
	p.refuseUnless(prefix+"artifact.version", "cdcd finds a schema by its content, or with find-latest")
}

// checkApicurioAvroOptions checks the options that only Apicurio's AvroConverter reads.
func (p *parser) checkApicurioAvroOptions(prefix string, headers bool) {
	const noClasses = "cdcd runs no Java classes"
	p.refuseUnless(prefix+"avro.encoding", "cdcd writes only Avro's binary encoding", "BINARY")
	p.refuseUnless(prefix+"avro-datum-provider", noClasses, "io.apicurio.registry.serde.avro.DefaultAvroDatumProvider")
	p.refuseUnless(prefix+"converter.serializer", noClasses,
		"io.apicurio.registry.serde.avro.AvroKafkaSerializer", "io.apicurio.registry.utils.serde.AvroKafkaSerializer")
	if headers {
		p.refuseUnless(prefix+"headers.handler", noClasses,
			"io.apicurio.registry.serde.headers.DefaultHeadersHandler", "io.apicurio.registry.serde.kafka.headers.DefaultHeadersHandler")
		p.refuseUnless(prefix+"use-schema-from-headers", "cdcd derives the schema from the record", "false")
	}
}

// checkConnectorOptions checks the properties that do not belong to a converter.
func (p *parser) checkConnectorOptions() {
	if p.v.Bool("include.schema.changes") {
		p.refuseUnless("internal.schema.history.internal.ddl.filter",
			"cdcd would publish the statements that it filters; remove it, or set include.schema.changes=false")
	}
	p.refuseUnless("producer.override.interceptor.classes", "an interceptor may change records, and cdcd runs no Java classes",
		"io.confluent.monitoring.clients.interceptor.MonitoringProducerInterceptor")
}
