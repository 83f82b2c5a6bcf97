package config

import (
	"slices"
	"strings"
)

// legacyKeySchema reports whether the key converter must register the same schema as cdcd 0.2
// did. A different schema would get a new ID, which changes the bytes of the record key. The
// result is false for other converters. See [parser.legacyKeys] for the arguments.
func (p *parser) legacyKeySchema(converter, name, difference string) bool {
	return converter == "key.converter" && p.legacyKeys(name, difference)
}

// legacyStructNames reports whether the key schema must keep a quirk of cdcd 0.2: different
// structs with the same name share one type definition. Such a name clash is possible only if
// at least two transforms create or rename structs.
func (p *parser) legacyStructNames(converter string) bool {
	ofKey := p.countTransforms("HoistField$Key", "ValueToKey")
	ofValue := p.countTransforms("HoistField$Value", "HeaderToValue", "EventRouter", "SetSchemaMetadata$Key", "SetSchemaMetadata$Value")
	return ofKey > 0 && ofKey+ofValue > 1 &&
		p.legacyKeySchema(converter, converter, "if a record key has nested structs, its schema id may differ from the one in cdcd 0.2")
}

// legacyUnions reports whether Apicurio's converter must write an optional struct as the Avro
// union of null and the struct, as cdcd 0.2 did. This applies to both keys and values. Without
// the union, the registry would reject the schema as incompatible with its earlier versions.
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
	return count > 0 && p.legacyKeys(converter, "the Avro type of an optional struct, such as an expanded outbox payload, is not a nullable union")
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
