package column

import (
	"errors"
	"slices"

	"cdcd/binlog/internal/fields"
)

// Operations of a JSON diff. Source: MySQL sql-common/json_diff.h, enum_json_diff_operation.
const (
	jsonDiffReplace = 0 // replaces an existing value
	jsonDiffInsert  = 1 // adds an object member or inserts an array element
	jsonDiffRemove  = 2
)

var (
	errJSONDiff = errors.New("the JSON diff is malformed")
	// errJSONDiffTarget means that a diff cannot be applied. The server also treats that as an
	// error.
	errJSONDiffTarget = errors.New("the JSON diff does not apply to the document in the before image")
)

// appendPatchedJSON applies a sequence of diffs to doc and appends the result as text, in the
// same format as [Cursor.appendJSON]. Source: MySQL sql-common/json_diff.cc,
// Json_diff_vector::read_binary and apply_json_diffs.
func (c *Cursor) appendPatchedJSON(dst, doc, diffs []byte) ([]byte, error) {
	root, err := newJSONNode(doc)
	if err != nil {
		return dst, err
	}
	j := jsonPrinter{dst: dst, mark: plainMark, exact: c.Exact, unclaimed: len(doc) + len(diffs)}
	for f := (&fields.Reader{Data: diffs}); len(f.Data) > 0; {
		d, err := readJSONDiff(f)
		if err != nil {
			return dst, err
		}
		if err := d.apply(&j, &root); err != nil {
			return dst, err
		}
	}
	err = j.printNode(&root)
	return j.dst, err
}

// jsonDiff is one operation of a partial JSON update.
type jsonDiff struct {
	op    byte
	path  []jsonLeg
	value jsonNode // unset for jsonDiffRemove
}

// readJSONDiff reads an operation, a length-prefixed path and a length-prefixed value.
func readJSONDiff(f *fields.Reader) (d jsonDiff, err error) {
	d.op = f.U8()
	path := string(f.Bytes(f.PackedLen()))
	if f.Err != nil || d.op > jsonDiffRemove {
		return d, errJSONDiff
	}
	if d.path, err = parseJSONPath(path); err != nil || d.op == jsonDiffRemove {
		return d, err
	}
	value := f.Bytes(f.PackedLen())
	if f.Err != nil {
		return d, errJSONDiff
	}
	d.value, err = newJSONNode(value)
	return d, err
}

func (d *jsonDiff) apply(j *jsonPrinter, root *jsonNode) error {
	if len(d.path) == 0 {
		if d.op != jsonDiffReplace {
			return errJSONDiffTarget
		}
		*root = d.value
		return nil
	}
	parent := root
	for i := range d.path[:len(d.path)-1] {
		at, found, err := parent.resolveLeg(j, &d.path[i])
		if err != nil {
			return err
		}
		if !found {
			return errJSONDiffTarget
		}
		parent = &parent.members[at].value
	}
	return d.applyToParent(j, parent, &d.path[len(d.path)-1])
}

// resolveLeg looks up one step of a JSON path, such as .name or [2], in the object or array n.
// It returns an index into n.members, which it parses on first use.
func (n *jsonNode) resolveLeg(j *jsonPrinter, leg *jsonLeg) (at int, found bool, err error) {
	if (leg.cell && !n.isArray()) || (!leg.cell && !n.isObject()) {
		return 0, false, errJSONDiffTarget
	}
	if err := n.expandMembers(j); err != nil {
		return 0, false, err
	}
	if leg.cell {
		at, found = leg.arrayIndex(len(n.members))
		return at, found, nil
	}
	at, found = n.searchKey(leg.key)
	return at, found, nil
}

// applyToParent inserts, replaces or removes the member of the parent object or array that the
// last step of the diff's path selects.
func (d *jsonDiff) applyToParent(j *jsonPrinter, parent *jsonNode, leg *jsonLeg) error {
	at, found, err := parent.resolveLeg(j, leg)
	switch {
	case err != nil:
		return err
	case d.op == jsonDiffInsert && (leg.cell || !found):
		at = min(max(at, 0), len(parent.members)) // an index past the end appends
		parent.members = slices.Insert(parent.members, at, jsonMember{key: leg.key, value: d.value})
	case d.op == jsonDiffReplace && found:
		parent.members[at].value = d.value
	case d.op == jsonDiffRemove && found:
		parent.members = slices.Delete(parent.members, at, at+1)
	default:
		return errJSONDiffTarget
	}
	return nil
}
