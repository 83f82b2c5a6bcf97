package checker

import (
	"fmt"
	"strconv"
	"strings"
)

// txnID is the compact ID of a source transaction: a MySQL or MariaDB GTID, or file:pos.
type txnID struct {
	source int32 // interned prefix, such as "uuid:", "0-1-" or "binlog.000001:"
	number uint64
}

// prefixTable interns the prefixes of transaction IDs. The zero value is ready to use.
type prefixTable struct {
	list  []string
	index map[string]int32
}

func (n *prefixTable) intern(text string) int32 {
	i, ok := n.index[text]
	if !ok {
		if n.index == nil {
			n.index = map[string]int32{}
		}
		i = int32(len(n.list))
		n.list, n.index[text] = append(n.list, text), i
	}
	return i
}

// parseID splits an ID into an interned prefix and a number, so that millions of IDs take
// little memory.
func (n *prefixTable) parseID(id string) (txnID, error) {
	i := strings.LastIndexAny(id, ":-") + 1
	number, err := strconv.ParseUint(id[i:], 10, 64)
	if err != nil || i == 0 {
		return txnID{}, fmt.Errorf("invalid transaction ID %q", id)
	}
	return txnID{source: n.intern(strings.ToLower(id[:i])), number: number}, nil
}

func (n *prefixTable) formatID(id txnID) string {
	return n.list[id.source] + strconv.FormatUint(id.number, 10)
}

// filePosition is a binlog file name and offset.
type filePosition struct {
	file   string
	offset int64
}

// compare orders positions by file, then by offset. Shorter file names sort first, so that
// binlog.999999 precedes binlog.1000000.
func (p filePosition) compare(q filePosition) int {
	switch {
	case len(p.file) != len(q.file):
		return len(p.file) - len(q.file)
	case p.file != q.file:
		return strings.Compare(p.file, q.file)
	case p.offset != q.offset:
		return int(p.offset - q.offset)
	}
	return 0
}
