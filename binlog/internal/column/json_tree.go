package column

import (
	"bytes"
	"cmp"
	"slices"
)

// jsonNode is a value in a document that is being patched. It stays in binary form until a diff
// changes one of its descendants.
type jsonNode struct {
	t        byte
	raw      []byte // the value in binary JSON, possibly with trailing bytes
	expanded bool   // the raw field has been parsed into the members field
	members  []jsonMember
}

// jsonMember is an array element, or a key and value of an object.
type jsonMember struct {
	key   []byte
	value jsonNode
}

// newJSONNode returns the node for a type byte followed by a value.
func newJSONNode(b []byte) (jsonNode, error) {
	if len(b) == 0 {
		return jsonNode{}, errJSON
	}
	return jsonNode{t: b[0], raw: b[1:]}, nil
}

func (n *jsonNode) isObject() bool { return n.t == jsonSmallObject || n.t == jsonLargeObject }
func (n *jsonNode) isArray() bool  { return n.t == jsonSmallArray || n.t == jsonLargeArray }

// expandMembers parses the direct children of an object or array into n.members. It counts the
// consumed bytes in j, which detects corrupt documents with overlapping values.
func (n *jsonNode) expandMembers(j *jsonPrinter) error {
	if n.expanded {
		return nil
	}
	var c jsonContainer
	err := c.parseHeader(n.t, n.raw)
	if err != nil {
		return err
	}
	if err := j.claimBytes(c.values + c.n*(1+c.width)); err != nil {
		return err
	}
	n.members = make([]jsonMember, c.n)
	for i := range n.members {
		m := &n.members[i]
		if c.object {
			if m.key, err = j.readKey(&c, i); err != nil {
				return err
			}
		}
		t, at := c.valueAt(i)
		if at >= len(c.b) {
			return errJSON
		}
		m.value.t, m.value.raw = t, c.b[at:]
	}
	n.expanded, n.raw = true, nil
	return nil
}

// searchKey returns the index of key in an object, or the index at which to insert it. Keys are
// sorted by length, then by bytes. Source: MySQL sql-common/json_dom.h, Json_key_comparator.
func (n *jsonNode) searchKey(key []byte) (int, bool) {
	return slices.BinarySearchFunc(n.members, key, func(m jsonMember, key []byte) int {
		if c := cmp.Compare(len(m.key), len(key)); c != 0 {
			return c
		}
		return bytes.Compare(m.key, key)
	})
}

// readKey returns key i of an object. It adds the key's length to the count of bytes read. That
// count exposes a corrupt document whose values overlap.
func (j *jsonPrinter) readKey(c *jsonContainer, i int) ([]byte, error) {
	start, n := c.keyAt(i)
	if start+n > len(c.b) {
		return nil, errJSON
	}
	return c.b[start : start+n], j.claimBytes(n)
}

// printNode prints a JSON value. A value that a partial update has changed is printed from
// n.members. Any other value is printed from its binary form.
func (j *jsonPrinter) printNode(n *jsonNode) error {
	if !n.expanded {
		return j.printValue(n.t, n.raw)
	}
	if j.depth++; j.depth > maxJSONDepth {
		return errJSON
	}
	open, closing := bracketPair(n.isObject())
	j.dst = append(j.dst, open)
	for i := range n.members {
		m := &n.members[i]
		if i > 0 {
			j.dst = j.appendPunctuation(j.dst, ',')
		}
		if n.isObject() {
			j.dst = j.appendQuotedSlow(j.dst, m.key)
			j.dst = j.appendPunctuation(j.dst, ':')
		}
		if err := j.printNode(&m.value); err != nil {
			return err
		}
	}
	j.dst = append(j.dst, closing)
	j.depth--
	return nil
}
