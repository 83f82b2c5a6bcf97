package largevalue

import (
	"fmt"
	"strings"
	"time"
)

// The headers of a reference. BackedHeader is defined by bakdata's kafka-large-message-serde.
const (
	BackedHeader    = "__large.message.backed.value"
	ReferenceHeader = "cdcd.reference"
)

// The headers of a part.
const (
	IDHeader       = "cdcd.chunk.id"
	IndexHeader    = "cdcd.chunk.index"
	CountHeader    = "cdcd.chunk.count"
	SizeHeader     = "cdcd.chunk.size"
	ChecksumHeader = "cdcd.chunk.sha256"
)

// ProbeName starts the names of the objects that test the store, directly below [Prefix].
const ProbeName = ".probe"

// Prefix returns the common prefix of a connector's object keys, which is one path segment and a
// slash. It escapes with a tilde, because readers disagree on whether to decode a percent sign.
func Prefix(connector string) string {
	var b strings.Builder
	for i, c := range []byte(connector) {
		if ('a' <= c && c <= 'z') || ('A' <= c && c <= 'Z') || ('0' <= c && c <= '9') || c == '-' || c == '_' || (c == '.' && i > 0) {
			b.WriteByte(c)
		} else {
			fmt.Fprintf(&b, "~%02X", c)
		}
	}
	return b.String() + "/"
}

// Key returns the object key of a value with the given SHA-256 checksum in hexadecimal.
func Key(connector, topic string, uploaded time.Time, checksum string) string {
	return Prefix(connector) + topic + "/" + uploaded.UTC().Format(time.DateOnly) + "/" + checksum
}
