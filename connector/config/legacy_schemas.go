package config

import (
	"slices"
	"strings"
)

// legacyKeySchema reports whether a converter must register the same schema as cdcd 0.2; see
// [parser.legacyKeys]. It can be true only for key.converter, because a new schema id changes
// the bytes of the record key.
func (p *parser) legacyKeySchema(converter, name, difference string) bool {
	return converter == "key.converter" && p.legacyKeys(name, difference)
}

// legacyStructNames reports whether different Connect structs with the same name must share one
// type definition in the registered schema, as in cdcd 0.2. A record key can contain such
// structs only if at least two transforms create or rename structs.
func (p *parser) legacyStructNames(converter string) bool {
	ofKey := p.countTransforms("HoistField$Key", "ValueToKey")
	ofValue := p.countTransforms("HoistField$Value", "HeaderToValue", "EventRouter", "SetSchemaMetadata$Key", "SetSchemaMetadata$Value")
	return ofKey > 0 && ofKey+ofValue > 1 &&
		p.legacyKeySchema(converter, converter, "the schema of a key with nested structs may get another id")
}

// legacyUnions reports whether Apicurio's converter must write an optional Connect struct as an
// Avro union with null, as cdcd 0.2 did. This applies to record values as well as keys, because
// the registry would reject a schema without the union as incompatible with earlier versions.
func (p *parser) legacyUnions(converter string) bool {
	count := p.countTransforms("ExtractField$Key")
	if converter != "key.converter" {
		count = p.countTransforms("ExtractField$Value")
		for _, name := range p.v.List("transforms") {
			if strings.EqualFold(strings.TrimSpace(p.v.Text("transforms."+name+".table.expand.json.payload")), "true") {
				count++
			}
		}
	}
	return count > 0 && p.legacyKeys(converter, "an optional struct, such as an expanded outbox payload, is written without a union with null in Avro")
}

// countTransforms returns the number of configured transforms whose class name, without its
// Java package, is one of the given names.
func (p *parser) countTransforms(classes ...string) (n int) {
	for _, name := range p.v.List("transforms") {
		if slices.Contains(classes, simpleClassName(p.v.Text("transforms."+name+".type"))) {
			n++
		}
	}
	return n
}

func simpleClassName(class string) string {
	return strings.TrimSpace(class[strings.LastIndexByte(class, '.')+1:])
}
