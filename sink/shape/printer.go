package shape

import (
	"cdcd/event"
)

// Printer encodes keys and values in one format, like a Kafka Connect converter.
type Printer interface {
	// Compile returns one encoding [Program] for each [Node]. Each Node describes a whole
	// record key or value. Programs compiled together may share common parts.
	Compile(topic string, nodes ...*Node) ([]*Program, error)
	// Writer returns a writer for the topic's keys or values that have schema s.
	Writer(topic string, s *Schema) (Writer, error)
	// Gap describes how to insert transaction metadata into field f after the record is
	// encoded. It returns the size of the field's placeholder in bytes, and a Writer that
	// encodes the replacement.
	Gap(f Field) (size int, w Writer)
}

// Labeler is a [Printer] that adds record headers to describe the key or value.
type Labeler interface {
	// Labels returns the headers to add to a record whose key or value has schema s.
	Labels(topic string, s *Schema) ([]Label, error)
}

// Label is a record header that a [Labeler] adds.
type Label struct {
	Name  string
	Value []byte
}

// Enveloper is a [Printer] that wraps a record's value in an envelope, such as a CloudEvent.
// The envelope may also use the record's topic and headers.
type Enveloper interface {
	// Envelop returns the record's new value, or nil for null. The header function returns the
	// record's last header with the given name, or nil if there is none.
	Envelop(topic string, value *Node, header func(name string) *Node) (*Envelope, error)
}

// Envelope is the value that an [Enveloper] builds.
type Envelope struct {
	Value *Node
	// Complete inserts the transaction metadata into the encoded value in dst[start:], and
	// returns the updated dst. Complete is set only if the metadata belongs inside a nested
	// Bytes value, which cannot contain a [Late] placeholder.
	Complete func(dst []byte, start int, block *Value) []byte
}

// Writer appends a value to dst.
type Writer func(dst []byte, v *Value) []byte

// Encoder appends a row value to dst. It returns nil if Kafka Connect cannot represent the
// value.
type Encoder func(dst []byte, v *event.Value) []byte
