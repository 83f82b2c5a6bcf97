package pulsar

import (
	"encoding/binary"
	"io"

	"google.golang.org/protobuf/encoding/protowire"

	"cdcd/internal/problem"
)

var errProtocol = problem.New("pulsar.protocol", "the response is not in Pulsar's binary protocol")

// protoMessage is an encoded Protocol Buffers message. The library does not export its types.
type protoMessage []byte

func (m protoMessage) withNumber(field protowire.Number, v uint64) protoMessage {
	return protowire.AppendVarint(protowire.AppendTag(m, field, protowire.VarintType), v)
}

func (m protoMessage) withString(field protowire.Number, v string) protoMessage {
	return protowire.AppendString(protowire.AppendTag(m, field, protowire.BytesType), v)
}

// find returns a field's encoded value, or nil if it is absent or the message is damaged.
func (m protoMessage) find(field protowire.Number) []byte {
	for {
		number, _, size := protowire.ConsumeField(m)
		switch {
		case size < 0:
			return nil
		case number == field:
			_, _, tagSize := protowire.ConsumeTag(m)
			return m[tagSize:size]
		}
		m = m[size:]
	}
}

// number returns an int32, enum or bool field, or 0 if it is absent.
func (m protoMessage) number(field protowire.Number) int32 { return int32(m.long(field)) }

// long returns a 64-bit field, or 0 if it is absent.
func (m protoMessage) long(field protowire.Number) int64 {
	v, _ := protowire.ConsumeVarint(m.find(field))
	return int64(v)
}

// bytes returns a string or message field, or nil if it is absent.
func (m protoMessage) bytes(field protowire.Number) protoMessage {
	v, _ := protowire.ConsumeBytes(m.find(field))
	return v
}

func writeCommand(w io.Writer, kind protowire.Number, body protoMessage) error {
	frame := make(protoMessage, 8).withNumber(baseType, uint64(kind)).withString(kind, string(body))
	binary.BigEndian.PutUint32(frame, uint32(len(frame)-4))
	binary.BigEndian.PutUint32(frame[4:], uint32(len(frame)-8))
	_, err := w.Write(frame)
	return err
}

// readCommand reads a frame's command, and returns the size of the payload that follows it.
func readCommand(r io.Reader) (kind protowire.Number, body protoMessage, payloadSize int, err error) {
	const maxSize = 1 << 20
	var header [8]byte
	if _, err := io.ReadFull(r, header[:]); err != nil {
		return 0, nil, 0, err
	}
	total, size := int32(binary.BigEndian.Uint32(header[:])), binary.BigEndian.Uint32(header[4:])
	if size > maxSize || total < int32(size+4) {
		return 0, nil, 0, errProtocol
	}
	base := make(protoMessage, size)
	if _, err := io.ReadFull(r, base); err != nil {
		return 0, nil, 0, err
	}
	kind, payloadSize = protowire.Number(base.number(baseType)), int(total)-int(size+4)
	if payloadSize > 0 && kind != commandMessage {
		return 0, nil, 0, errProtocol
	}
	return kind, base.bytes(kind), payloadSize, nil
}
