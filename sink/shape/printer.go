package shape

import (
	"cdcd/event"
)

// Printer encodes keys and values in one format, like a Kafka Connect converter.
type Printer interface {
	// Compile returns a program for each node. Each node is a whole key or value of the topic.
	// The programs of one call may share common parts.
	Compile(topic string, nodes ...*Node) ([]*Program, error)
	// Writer returns a writer for the topic's keys or values that have schema s.
	Writer(topic string, s *Schema) (Writer, error)
	// Gap describes how to insert transaction metadata into field f of an already encoded
	// record. It returns the number of placeholder bytes to remove and the writer of their
	// replacement.
	Gap(f Field) (size int, w Writer)
}

// Labeler is a [Printer] that adds record headers to describe the key or value.
type Labeler interface {
	// Labels returns the headers for the topic's keys or values that have schema s.
	Labels(topic string, s *Schema) ([]Label, error)
}

// Label is a record header that a [Labeler] adds.
type Label struct {
	Name  string
	Value []byte
}

// Enveloper is a [Printer] that replaces the record's value with one built from the whole
// record.
type Enveloper interface {
	// Envelop returns the record's new value, or nil for null. The header function returns the
	// record's last header with the given name, or nil if there is none.
	Envelop(topic string, value *Node, header func(name string) *Node) (*Envelope, error)
}

// Envelope is the value that an [Enveloper] builds.
type Envelope struct {
	Value *Node
	// Complete inserts the transaction metadata (block) into the encoded value in dst[start:],
	// and returns the updated dst. It is needed if the metadata belongs inside a nested Bytes
	// value, where a [Late] node cannot mark its position. Otherwise it is nil.
	Complete func(dst []byte, start int, block *Value) []byte
}

// Writer appends a value to dst.
type Writer func(dst []byte, v *Value) []byte

// Encoder appends a row value to dst. It returns nil if Kafka Connect cannot represent the
// value.
type Encoder func(dst []byte, v *event.Value) []byte
