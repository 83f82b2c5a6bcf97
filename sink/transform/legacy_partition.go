package transform

import (
	"slices"
	"strings"

	"cdcd/internal/java"
	"cdcd/sink/shape"
)

// partition02 is a schema name that marks a partition number as chosen by PartitionRouting in
// cdcd 0.2 compatibility mode. A later EventRouter resets the record's partition unless it has
// this mark.
const partition02 = "cdcd.Partition02"

// differsFrom02 is always true, because whether partitions differ from cdcd 0.2 depends on the
// column types, which are not known yet.
func (*partitionRouting) differsFrom02() bool { return true }

// followPath02 finds a field of partition.payload.fields as cdcd 0.2 did. It ignores spaces
// within names, and skips a field that is always null even if it has a default. If the
// "transaction" struct is null, each of its fields evaluates to its 1-based index.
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
