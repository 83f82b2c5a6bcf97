package gtid

import (
	"errors"
	"fmt"
	"strings"

	"cdcd/digits"
	"cdcd/event"
)

// ErrMalformed means that a stored or configured GTID set cannot be parsed.
var ErrMalformed = errors.New("GTID set is malformed")

// ID is the id of one transaction: *MySQL or MariaDB.
type ID interface {
	String() string
	// Source identifies the server that generated the GTID: its UUID in MySQL, or
	// "domain-server" in MariaDB.
	Source() string
}

// Set is an immutable set of executed transactions.
type Set interface {
	event.GTIDSet
	// Add returns the set with g in it; g must be of the set's flavor.
	Add(g ID) Set
}

// ParseSet parses the output of GTIDSet.String, or the value of gtid_executed or
// gtid_binlog_pos.
func ParseSet(flavor event.Flavor, text string) (Set, error) {
	if flavor == event.MariaDB {
		return ParseMariaDBSet(text)
	}
	return ParseMySQLSet(text)
}

// Malformed returns an ErrMalformed that quotes text.
func Malformed(text, reason string) error { return fmt.Errorf("%w: %q %s", ErrMalformed, text, reason) }

// allocBatch is the number of GTID sets or GTID strings allocated together. Each transaction
// needs one of each, and for a small transaction, separate allocations would cost more than
// processing its rows.
const allocBatch = 16

// Printer formats a sequence of GTIDs with few allocations. The zero value is ready to use.
type Printer struct {
	texts strings.Builder

	last      []byte // the text of the last GTID
	origin    SID    // server UUID and tag of the last MySQL GTID
	prefixLen int    // length of "uuid:" or "uuid:tag:" in p.last; 0 at first
}

// Text returns the same string as id.String.
func (p *Printer) Text(id ID) string {
	g, ok := id.(*MySQL)
	if !ok {
		return id.String()
	}
	if p.prefixLen == 0 || g.SID != p.origin {
		p.last, p.origin = g.SID.appendPrefix(p.last[:0]), g.SID
		p.prefixLen = len(p.last)
	}
	p.last = digits.AppendUint(p.last[:p.prefixLen], g.GNO)
	if p.texts.Cap()-p.texts.Len() < len(p.last) {
		p.texts.Reset()
		p.texts.Grow(allocBatch * len(p.last))
	}
	start := p.texts.Len()
	p.texts.Write(p.last)
	return p.texts.String()[start:]
}

// Of returns an event's GTID for messages, or "none".
func Of(m event.Meta) string {
	if m.Txn == nil || m.Txn.GTID == "" {
		return "none"
	}
	return m.Txn.GTID
}
