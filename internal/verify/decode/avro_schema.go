package decode

import (
	"cmp"
	"encoding/json"
	"strings"

	"cdcd/sink/shape"
)

// avroParser converts Avro schemas. It rejects enum, fixed and recursive types, which no converter
// generates for a table.
type avroParser struct {
	names   fieldNames
	records map[string]*dataType // by full name
	invalid bool
}

// parseAvroSchema returns the type of the last text, which may refer to the records of the others.
func parseAvroSchema(texts []string, names fieldNames) (t *dataType) {
	p := avroParser{names: names, records: map[string]*dataType{}}
	for _, text := range texts {
		var schema any
		if json.Unmarshal([]byte(text), &schema) != nil {
			return nil
		}
		t = p.parseType(schema, "")
		if p.invalid {
			return nil
		}
	}
	return t
}

func (p *avroParser) parseType(schema any, namespace string) *dataType {
	switch s := schema.(type) {
	case string:
		if t := cmp.Or(p.records[qualifyName(namespace, s)], p.records[s]); t != nil {
			return t
		}
		schema = object{"type": s}
	case []any:
		t := &dataType{branches: make([]*dataType, len(s))}
		for i, branch := range s {
			t.branches[i] = p.parseType(branch, namespace)
			t.fingerprint = fingerprint(t.fingerprint, t.branches[i].fingerprint)
			t.logical = cmp.Or(t.logical, t.branches[i].logical)
			p.invalid = p.invalid || t.branches[i].branches != nil
		}
		return t
	}
	o := as[object](schema)
	t := newType(o["type"], o["connect.name"], o["connect.parameters"], o["connect.type"], o["logicalType"], o["precision"], o["scale"])
	if o["logicalType"] == "decimal" {
		t.logical, t.scale = shape.DecimalName, int(as[float64](o["scale"]))
	}
	switch t.kind {
	case 0:
		p.invalid = p.invalid || o["type"] != "null"
	case shape.Array:
		t.items = p.parseType(o["items"], namespace)
	case shape.Map:
		t.items = p.parseType(o["values"], namespace)
	case shape.Struct:
		p.parseRecord(t, o, namespace)
	}
	return t
}

func (p *avroParser) parseRecord(t *dataType, o object, namespace string) {
	if own, ok := o["namespace"].(string); ok {
		namespace = own
	}
	full := qualifyName(namespace, as[string](o["name"]))
	namespace = full[:max(0, strings.LastIndexByte(full, '.'))]
	for _, f := range as[[]any](o["fields"]) {
		field := as[object](f)
		name, of := as[string](field["name"]), *p.parseType(field["type"], namespace)
		of.fingerprint, of.defaultValue = fingerprint(of.fingerprint, field["default"]), field["default"]
		t.addMember(cmp.Or(p.names[name], name), &of)
	}
	p.records[full] = t
}

func qualifyName(namespace, name string) string {
	if namespace == "" || strings.Contains(name, ".") {
		return name
	}
	return namespace + "." + name
}
