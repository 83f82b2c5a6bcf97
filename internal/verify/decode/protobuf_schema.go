package decode

import (
	"cmp"
	"strconv"
	"strings"

	"cdcd/internal/base/protoschema"
	"cdcd/sink/shape"
)

// wrapperName is the logical type of a message that wraps one value, such as Int32Value.
const wrapperName = "wrapper"

// protobufField is the declaration of a field.
type protobufField struct {
	label, kind, name, number string
	of                        *dataType // a member of the message, filled in once all messages are known
}

// parseProtobufSchema returns a type whose branches are the top-level messages. It rejects enum, oneof
// and map declarations, which the converter does not generate for a table.
func parseProtobufSchema(text string, names fieldNames) *dataType {
	file := &dataType{}
	messages := map[string]*dataType{}
	scopes := []string{""} // the package and the open messages, each as a full name with a trailing dot
	var fields []protobufField
	var words []string // the current statement
	for _, token := range protoschema.Tokens(text) {
		scope := scopes[len(scopes)-1]
		switch n := len(words); {
		case token != "{" && token != "}" && token != ";":
			words = append(words, token)
			continue
		case token == "{" && n == 2 && words[0] == "message":
			name := scope + words[1]
			messages[name+"."] = &dataType{kind: shape.Struct}
			if len(scopes) == 1 {
				file.branches = append(file.branches, cmp.Or(wellKnownType(name), messages[name+"."]))
			}
			scopes = append(scopes, name+".")
		case token == "}" && len(scopes) > 1:
			scopes = scopes[:len(scopes)-1]
		case token != ";":
			return nil
		case len(scopes) == 1:
			if n == 2 && words[0] == "package" { // Tokens ignores a package name that is not one word
				scopes[0] = words[1] + "."
			}
		case (n == 4 || n == 5) && words[n-2] == "=":
			f := protobufField{strings.Join(words[:n-4], ""), words[n-4], words[n-3], words[n-1], &dataType{}}
			messages[scope].addMember(cmp.Or(names[f.name], f.name), f.of)
			fields = append(fields, f)
		default:
			return nil
		}
		words = nil
	}
	for _, f := range fields {
		if !f.resolve(messages) {
			return nil
		}
	}
	return file
}

func (f protobufField) resolve(messages map[string]*dataType) bool {
	t := cmp.Or(wellKnownType(f.kind), messages[f.kind+"."])
	if t == nil {
		if t = (&dataType{kind: kindNamed(f.kind)}); t.kind >= shape.Array {
			return false
		}
	}
	*f.of = *t
	if f.label == "repeated" {
		*f.of = dataType{kind: shape.Array, items: t}
	}
	number, err := strconv.ParseUint(f.number, 10, 29)
	f.of.number, f.of.optional, f.of.fingerprint = number, f.label == "optional", fingerprint(f.label, f.kind)
	return err == nil
}

// wellKnownType returns the type of a predefined message, or nil.
func wellKnownType(name string) *dataType {
	t := &dataType{kind: shape.Struct, fingerprint: fingerprint(name)}
	switch name {
	case "confluent.type.Decimal":
		t.logical = shape.DecimalName
	case "google.type.Date":
		t.logical = shape.DateName
	case "google.type.TimeOfDay":
		t.logical = shape.TimeName
	case "google.protobuf.Timestamp":
		t.logical = shape.TimestampName
	default:
		short, ok := strings.CutPrefix(name, "google.protobuf.")
		kind := kindNamed(strings.ToLower(strings.TrimSuffix(short, "Value")))
		if !ok || kind >= shape.Array {
			return nil
		}
		t.logical, t.items = wrapperName, &dataType{kind: kind}
	}
	return t
}
