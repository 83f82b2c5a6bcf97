package transform

import (
	"slices"
	"strings"

	"cdcd/internal/base/java"
	"cdcd/sink/shape"
)

// partition02 marks a partition number that EventRouter must keep instead of resetting it. In
// cdcd 0.2 compatibility mode, PartitionRouting sets this mark as the schema name of
// Record.Partition.
const partition02 = "cdcd.Partition02"

// differsFrom02 always returns true. Records may go to other partitions than in cdcd 0.2 for
// some column types, and the types are not known yet.
func (*partitionRouting) differsFrom02() bool { return true }

// followPath02 looks up a field listed in partition.payload.fields, with the quirks of cdcd
// 0.2:
//   - Spaces within names are ignored.
//   - A field that is always null is skipped, even if it has a default.
//   - If the "transaction" struct is null, its first field evaluates to 1, its second to 2, and
//     so on.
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

// hashFunction02 returns the partition hash function of cdcd 0.2. A date or time hashes as its
// integer value, and an array as 0. Murmur, if selected, is always applied to the value's
// hashCode, whatever the type.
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
