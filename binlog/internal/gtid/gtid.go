package gtid

import (
	"errors"
	"fmt"
	"strings"

	"cdcd/digits"
	"cdcd/event"
)

// ErrMalformed says that a stored or configured GTID set cannot be read.
var ErrMalformed = errors.New("GTID set is malformed")

// ID is the id of one transaction: *MySQL or MariaDB.
type ID interface {
	String() string
	// Source names who wrote the transaction, as binlog.Config.Sources is asked.
	Source() string
}

// Set is an immutable set of executed transactions.
type Set interface {
	event.GTIDSet
	// Add returns the set with g in it; g must be of the set's flavor.
	Add(g ID) Set
}

// ParseSet reads what GTIDSet.String wrote, or what the server's
// gtid_executed or gtid_binlog_pos prints.
func ParseSet(flavor event.Flavor, text string) (Set, error) {
	if flavor == event.MariaDB {
		return ParseMariaDBSet(text)
	}
	return ParseMySQLSet(text)
}

// Malformed returns an ErrMalformed that quotes text.
func Malformed(text, why string) error { return fmt.Errorf("%w: %q %s", ErrMalformed, text, why) }

// allocBatch is the number of sets or strings in one allocation. One allocation for each would
// cost a small transaction more than its rows.
const allocBatch = 16

// Printer formats a sequence of GTIDs with few allocations. The zero value is ready to use.
type Printer struct {
	texts strings.Builder

	last   []byte // the text of the last GTID
	origin SID    // the origin of the last MySQL GTID
	number int    // where its number begins; 0 where that is not known
}

// Text is id.String().
func (p *Printer) Text(id ID) string {
	g, ok := id.(*MySQL)
	if !ok {
		return id.String()
	}
	if p.number == 0 || g.SID != p.origin {
		p.last, p.origin = g.SID.appendPrefix(p.last[:0]), g.SID
		p.number = len(p.last)
	}
	p.last = digits.AppendUint(p.last[:p.number], g.GNO)
	if p.texts.Cap()-p.texts.Len() < len(p.last) {
		p.texts.Reset()
		p.texts.Grow(allocBatch * len(p.last))
	}
	start := p.texts.Len()
	p.texts.Write(p.last)
	return p.texts.String()[start:]
}
