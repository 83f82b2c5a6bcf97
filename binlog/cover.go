package binlog

import (
	"cmp"
	"strconv"
	"strings"

	"cdcd/binlog/internal/gtid"
	"cdcd/event"
)

// Cover tells which transactions lie before a position. It may be used concurrently.
type Cover struct {
	flavor event.Flavor
	mysql  *gtid.MySQLSet  // nil without GTIDs
	maria  gtid.MariaDBSet // nil without GTIDs
	file   string
	offset uint64
}

// NewCover reads a position. The error is an ErrBadGTID.
func NewCover(p event.Position) (Cover, error) {
	c := Cover{flavor: p.Flavor, file: p.File, offset: p.Offset}
	if p.GTIDs == nil {
		return c, nil
	}
	var err error
	if p.Flavor == event.MariaDB {
		c.maria, err = gtid.ParseMariaDBSet(p.GTIDs.String())
	} else {
		c.mysql, err = gtid.ParseMySQLSet(p.GTIDs.String())
	}
	return c, err
}

// Has tells whether a transaction lies before the position, given its [event.Txn.ID].
// One that has no GTID is looked for by its place, which only the server knows that
// wrote both.
func (c Cover) Has(id string) (bool, error) {
	switch {
	case c.mysql == nil && c.maria == nil:
		return c.hasPlace(id)
	case c.flavor == event.MariaDB:
		g, ok := gtid.ParseMariaDB(id)
		if !ok {
			return false, gtid.Malformed(id, "is not domain-server-sequence")
		}
		return c.maria.Contains(g), nil
	}
	one, err := gtid.ParseMySQLSet(id)
	return err == nil && c.mysql.Includes(one), err
}

func (c Cover) hasPlace(id string) (bool, error) {
	i := strings.LastIndexByte(id, ':')
	offset, err := strconv.ParseUint(id[i+1:], 10, 64)
	if i < 0 || err != nil {
		return false, gtid.Malformed(id, "is not file:offset")
	}
	return ComparePlaces(id[:i], offset, c.file, c.offset) < 0, nil
}

// PassedBy tells whether everything before the cover's position lies before p too.
func (c Cover) PassedBy(p event.Position) (bool, error) {
	if p.GTIDs == nil || c.mysql == nil && c.maria == nil {
		return ComparePlaces(p.File, p.Offset, c.file, c.offset) >= 0, nil
	}
	o, err := NewCover(p)
	if err != nil {
		return false, err
	}
	if c.flavor != event.MariaDB {
		return o.mysql.Includes(c.mysql), nil
	}
	for _, g := range c.maria {
		if !o.maria.Contains(g) {
			return false, nil
		}
	}
	return true, nil
}

// ComparePlaces orders two places of one server's binlog: negative when the first one
// is before the other. The number in a file's name has six digits, and more after
// 999999.
func ComparePlaces(file string, offset uint64, otherFile string, otherOffset uint64) int {
	if file == otherFile {
		return cmp.Compare(offset, otherOffset)
	}
	return cmp.Or(cmp.Compare(len(file), len(otherFile)), cmp.Compare(file, otherFile))
}
