package transform

import (
	"math"

	"cdcd/internal/base/java"
	"cdcd/sink/shape"
)

// Differences from Debezium:
//   - A field of a null struct, such as before.id of an insert, is skipped; Debezium 3.6 fails.

// partitionRouting chooses the partition from fields of the envelope.
// Source: io.debezium.transforms.partitions.PartitionRouting.
type partitionRouting struct {
	paths  [][]string
	count  int
	murmur bool
}

// hashedField is a field with the function that hashes its non-null values.
type hashedField struct {
	*shape.Node

	hash func(v shape.Value) int32
}

func newPartitionRouting(o *Options) Transform {
	t := &partitionRouting{count: o.readInt("partition.topic.num", 0)}
	for _, field := range o.requiredList("partition.payload.fields") {
		t.paths = append(t.paths, splitTrimmed(field, "."))
	}
	if t.count <= 0 || t.count > math.MaxInt32 {
		o.addError("partition.topic.num", "must be a positive integer: the number of partitions in the topic")
	}
	t.murmur = isOption(o.readString("partition.hash.function", "java"), "murmur") // Debezium reads any other value as java
	return t
}

func (t *partitionRouting) Apply(c *Context, r *Record) (bool, error) {
	if r.IsTombstone() || !r.IsEnvelope() {
		return true, nil
	}
	image, truncated := changedImage(r.Value)
	if truncated {
		return true, nil
	}
	var hashed []hashedField
	for _, path := range t.paths {
		field, hash := followPath(r.Value, path, image), t.hashFunction
		if c.legacyKeys {
			field, hash = followPath02(r.Value, path, image), t.hashFunction02
		}
		if field != nil {
			hashed = append(hashed, hashedField{field.Defaulted(), hash(field.Schema)})
		}
	}
	if len(hashed) == 0 {
		return true, nil
	}
	s, previous := shape.Plain(shape.Int32), r.Partition
	if c.legacyKeys {
		s.Name, previous = partition02, nil
	}
	if previous == nil {
		previous = constantNode(s, shape.Value{})
	}
	r.Partition = &shape.Node{Schema: s, Source: shape.Computed(func(row *shape.Row) (shape.Value, error) {
		var sum int32
		found := false
		for _, field := range hashed {
			v, err := field.Value(row)
			if err != nil {
				return v, err
			}
			if !v.Null() {
				sum, found = sum+field.hash(v), true
			}
		}
		if !found {
			return previous.Value(row)
		}
		return shape.Integer(shape.Int32, int64(sum&math.MaxInt32%math.MaxInt32)%int64(t.count)), nil
	})}
	return true, nil
}

// changedImage resolves the prefix "change" in partition.payload.fields. It returns "before"
// for a delete, "after" for other row changes, and "" if the operation is unknown. The second
// result reports whether the event is a truncate.
func changedImage(envelope *shape.Node) (name string, truncated bool) {
	if before, after, err := requireImages(envelope); err == nil {
		if after.IsNull() {
			return envelopeBefore, before.IsNull()
		}
		return envelopeAfter, false
	}
	switch op := knownText(envelope, "op"); op {
	case "", "t":
		return "", op == "t"
	case "d":
		return envelopeBefore, false
	}
	return envelopeAfter, false
}

// followPath returns the nested field of n at path, or nil if it is missing or inside a null
// struct. The path element "change" is replaced with the image argument, which is "before" or
// "after".
func followPath(n *shape.Node, path []string, image string) *shape.Node {
	for i, name := range path {
		if name == "change" && i < len(path)-1 {
			name = image
		}
		if n.IsNull() {
			return nil
		}
		if n = n.Field(name); n == nil {
			return nil
		}
	}
	return n
}

func (t *partitionRouting) hashFunction(s *shape.Schema) func(shape.Value) int32 {
	switch {
	case !t.murmur:
		return func(v shape.Value) int32 { return hashCode(&v, s) }
	case s.Kind == shape.String:
		return func(v shape.Value) int32 { return java.Murmur3String(v.Bytes) }
	case isByteArray(s):
		return func(v shape.Value) int32 { return java.Murmur3(v.Bytes) }
	}
	return func(v shape.Value) int32 { return java.Murmur3Int(hashCode(&v, s)) }
}

// isByteArray reports whether Java holds the values in a byte[], and not in a ByteBuffer or a
// BigDecimal.
func isByteArray(s *shape.Schema) bool {
	return s.Kind == shape.Bytes && (s.Array || (s.Name != "" && s.Name != shape.DecimalName))
}

// hashCode returns Object.hashCode of a value. Java's hash of a byte[] or a Struct depends on
// object identity, so here a byte[] is hashed like a ByteBuffer, and a Struct is 0.
func hashCode(v *shape.Value, s *shape.Schema) int32 {
	switch v.Kind {
	case shape.Boolean:
		if v.Num != 0 {
			return 1231
		}
		return 1237
	case shape.Int32:
		switch s.Name { // Java hashes these types as a java.util.Date
		case shape.DateName:
			return java.LongHash(v.Int64() * millisPerDay)
		case shape.TimeName:
			return java.LongHash(v.Int64())
		}
	case shape.Int64, shape.Float64:
		return java.LongHash(v.Int64())
	case shape.Float32:
		return int32(math.Float32bits(float32(v.Float())))
	case shape.String:
		return java.StringHash(v.Bytes)
	case shape.Bytes:
		if s.Name == shape.DecimalName {
			return java.BigDecimalHash(v.Bytes, s.Scale())
		}
		return java.ByteBufferHash(v.Bytes)
	case shape.Array:
		h := int32(1)
		for i := range v.Items {
			h = 31*h + hashCode(&v.Items[i], s.Items)
		}
		return h
	}
	return int32(v.Num)
}
