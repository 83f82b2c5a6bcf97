package protobuf

import (
	"fmt"
	"strconv"
	"strings"

	"cdcd/internal/problem"
	"cdcd/sink/printer/internal/printing"
)

// defaultName, followed by a number, is the message name for an unnamed struct.
const defaultName = "ConnectDefault"

// nameOrDefault returns name, or the next default name if name is empty.
func (w *schemaWriter) nameOrDefault(name string) string {
	if name != "" {
		return name
	}
	w.unnamed++
	return defaultName + strconv.Itoa(w.unnamed)
}

// splitName splits a full name at the last dot into package and message name.
func (c Converter) splitName(full string) (pkg, name string) {
	parts := strings.Split(full, ".")
	for i, part := range parts {
		parts[i] = c.FieldName(part)
	}
	last := len(parts) - 1
	return strings.Join(parts[:last], "."), parts[last]
}

// FieldName returns the name that a Kafka Connect field has in the registered schema.
func (c Converter) FieldName(name string) string {
	if c.Scrub {
		return scrubName(name)
	}
	return name
}

// scrubName converts a name to a valid Protobuf identifier (scrub.invalid.names).
// Source: ProtobufData.doScrubName.
func scrubName(name string) string {
	if name != "" && (name[0] == '_' || isDigit(name[0])) {
		return "x" + printing.EscapeName(name)
	}
	return printing.EscapeName(name)
}

func isDigit(ch byte) bool { return '0' <= ch && ch <= '9' }

var errName = problem.Kind{Code: "format.protobuf-name", Naming: true}.New("is not a valid name in Protobuf; set scrub.invalid.names on the converter, or field.name.adjustment.mode=avro")

// validateName checks the name of a message or field. Package names are not checked: Java
// accepts any, although protoc does not.
func validateName(name string) error {
	bad := name == "" || isDigit(name[0])
	for i := range len(name) {
		bad = bad || !printing.IsWordByte(name[i])
	}
	if bad {
		return fmt.Errorf("%q %w", name, errName)
	}
	return nil
}

// entryName returns the name of a map's entry message.
// Source: ProtobufSchema.toMapEntry.
func entryName(name string) string {
	if strings.Contains(name, "_") {
		words := strings.Split(name, "_")
		for i, word := range words {
			if word != "" {
				words[i] = strings.ToUpper(word[:1]) + strings.ToLower(word[1:])
			}
		}
		name = strings.Join(words, "")
	}
	return name + "Entry"
}
