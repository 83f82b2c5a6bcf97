package transform

import (
	"slices"
	"strings"

	"cdcd/internal/java"
	"cdcd/sink/shape"
)

// partition02 is the schema name of a partition that was chosen as in release 0.2. A later
// EventRouter keeps such a partition, and discards any other.
const partition02 = "cdcd.Partition02"

// differsFrom02 is always true, because the difference depends on the types of the columns.
func (*partitionRouting) differsFrom02() bool { return true }

// followPath02 reproduces followPath of release 0.2. It ignores spaces within names, and the
// default of a field that is always null. A field of a null transaction block is hashed as its
// 1-based index.
func followPath02(n *shape.Node, path []string, image string) *shape.Node {
	names := strings.Split(strings.ReplaceAll(strings.Join(path, "."), " ", ""), ".")
	if block := n.Field("transaction"); block != nil && block.IsNull() && len(names) == 2 && names[0] == "transaction" {
		if i := slices.IndexFunc(block.Schema.Fields, func(f shape.Field) bool { return f.Name == names[1] }); i >= 0 {
			return constantNode(shape.Plain(shape.Int32), shape.Integer(shape.Int32, int64(i+1)))
		}
	}
	if n = followPath(n, names, image); n == nil || n.IsNull() {
		return nil
	}
	return n
}

// hashFunction02 reproduces release 0.2, which hashed a date or time as its integer value and
// an array as 0, and applied Murmur to the hashCode of every type.
func (t *partitionRouting) hashFunction02(s *shape.Schema) func(shape.Value) int32 {
	return func(v shape.Value) int32 {
		h := int32(v.Num)
		if s.Kind != shape.Int32 && s.Kind != shape.Array {
			h = hashCode(&v, s)
		}
		if t.murmur {
			return java.Murmur3Int(h)
		}
		return h
	}
}
