package protobuf

import (
	"errors"
	"fmt"
	"strconv"
	"strings"

	"cdcd/sink/printer/internal/printing"
)

// The name of a struct that has none, with its number after it.
const unnamed = "ConnectDefault"

// names makes the names of a file.
type names struct {
	scrub   bool // scrub.invalid.names
	unnamed int  // how many structs had no name
}

// full is the name of a struct, which may have none.
func (n *names) full(name string) string {
	if name != "" {
		return name
	}
	n.unnamed++
	return unnamed + strconv.Itoa(n.unnamed)
}

// cut cuts a name in two, at the last dot.
func (n *names) cut(full string) (space, name string) {
	parts := strings.Split(full, ".")
	for i, part := range parts {
		parts[i] = n.part(part)
	}
	last := len(parts) - 1
	return strings.Join(parts[:last], "."), parts[last]
}

// part is a name without dots.
func (n *names) part(name string) string {
	if n.scrub {
		return scrubbed(name)
	}
	return name
}

// scrubbed makes a name valid.
// Source: ProtobufData.doScrubName.
func scrubbed(name string) string {
	if name != "" && (name[0] == '_' || isDigit(name[0])) {
		return "x" + printing.EscapeName(name)
	}
	return printing.EscapeName(name)
}

func isDigit(ch byte) bool { return '0' <= ch && ch <= '9' }

var errName = errors.New("is no name in Protobuf: set scrub.invalid.names of the converter, or field.name.adjustment.mode=avro")

// valid says what is wrong with the name of a message or a field. That of a package may be
// anything to Java, and is not to protoc.
func valid(name string) error {
	bad := name == "" || isDigit(name[0])
	for i := range len(name) {
		bad = bad || !printing.IsWordByte(name[i])
	}
	if bad {
		return fmt.Errorf("%q %w", name, errName)
	}
	return nil
}

// entryName is the name of the message that a map has for each entry.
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
