package config

import (
	"slices"
	"strings"
)

// legacyKeySchema is [parser.legacyKeys] for a change to a converter's schemas. It matters only
// for keys, which contain the schema id.
func (p *parser) legacyKeySchema(converter, name, difference string) bool {
	return converter == "key.converter" && p.legacyKeys(name, difference)
}

// legacyStructNames reports whether different structs with one name must share a definition, as
// in release 0.2. A key can contain such structs only after two transforms that build structs.
func (p *parser) legacyStructNames(converter string) bool {
	ofKey := p.countTransforms("HoistField$Key", "ValueToKey")
	ofValue := p.countTransforms("HoistField$Value", "HeaderToValue", "EventRouter", "SetSchemaMetadata$Key", "SetSchemaMetadata$Value")
	return ofKey > 0 && ofKey+ofValue > 1 &&
		p.legacyKeySchema(converter, converter, "the schema of a key with nested structs may get another id")
}

// legacyUnions reports whether Apicurio's converter must write an optional struct as a union with
// null, as in release 0.2. This covers values too: the registry would reject the bare record as
// incompatible with the subject.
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
	return count > 0 && p.legacyKeys(converter, "an optional struct, such as an expanded payload, is written without a union")
}

// countTransforms returns how many transforms have one of the classes, given without a package.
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
