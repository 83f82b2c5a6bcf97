package checker

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
)

// parser reads the output of mysqlbinlog or mariadb-binlog with --base64-output=DECODE-ROWS
// -vv, one file at a time.
type parser struct {
	out   *source
	mysql bool
	names map[string]int16 // captured tables by "`db`.`name`"
	rows  rowReader

	file        string
	event       string // type of the current event
	at          int64  // binlog file offset where the current event starts
	end         int64  // binlog file offset where the current event ends
	atStatement bool   // the next line begins a statement
	open        *branch
	prepared    map[string]*branch // prepared XA branches, keyed by printed XID
}

// branch is a transaction that is not yet committed or rolled back.
type branch struct {
	id         txnID
	changes    []change
	savepoints []savepoint
}

// savepoint records how many changes a transaction had made at a SAVEPOINT statement.
type savepoint struct {
	name string
	at   int
}

func newParser(tables []Table, mysql bool, m *image) *parser {
	p := &parser{
		out: newSource(tables), mysql: mysql, names: map[string]int16{},
		rows: rowReader{mysql: mysql, image: m, layouts: map[string]int16{}, tables: tables}, prepared: map[string]*branch{},
	}
	for i, t := range tables {
		p.names[quoteNames(t.Database)+"."+quoteNames(t.Name)] = int16(i)
	}
	return p
}

// read parses the output of mysqlbinlog for one binlog file. A transaction that is still open
// at the end was interrupted by a server crash and did not commit.
func (p *parser) read(name string, r io.Reader) error {
	p.file, p.open, p.event = name, nil, ""
	lines := &lineReader{r: bufio.NewReaderSize(r, 1<<20)}
	for {
		line, err := lines.next()
		if errors.Is(err, io.EOF) {
			p.finishRow()
			return nil
		}
		if err == nil {
			err = p.parseLine(line)
		}
		if err != nil {
			return fmt.Errorf("binlog %s at %d: %w", p.file, p.at, err)
		}
	}
}

// lineReader reads lines of any length and strips the newline.
type lineReader struct {
	r    *bufio.Reader
	long []byte
}

// next returns a line, which is valid until the next call.
func (l *lineReader) next() ([]byte, error) {
	l.long = l.long[:0]
	for {
		part, err := l.r.ReadSlice('\n')
		switch {
		case errors.Is(err, bufio.ErrBufferFull):
			l.long = append(l.long, part...)
			continue
		case err != nil && (!errors.Is(err, io.EOF) || len(part)+len(l.long) == 0):
			return nil, err
		case len(l.long) > 0:
			part = append(l.long, part...)
			l.long = part
		}
		return bytes.TrimSuffix(part, []byte("\n")), nil
	}
}

func (p *parser) parseLine(line []byte) error {
	switch {
	case bytes.HasPrefix(line, []byte("### ")):
		return p.parseRowLine(line[4:])
	case bytes.HasPrefix(line, []byte("# at ")):
		p.finishRow()
		p.at, _ = strconv.ParseInt(string(line[5:]), 10, 64)
	case isHeader(line):
		return p.parseHeader(line)
	case bytes.HasPrefix(line, []byte("# ")): // a comment, or the original SQL of row events
	default:
		fresh := p.atStatement
		p.atStatement = bytes.HasSuffix(line, []byte("/*!*/;"))
		if fresh && p.hasStatements() {
			return p.parseStatement(string(bytes.TrimSuffix(line, []byte("/*!*/;"))))
		}
	}
	return nil
}

// isHeader reports whether line is an event header in the output of mysqlbinlog, such as
// "#261125 2:11:25 server id 1 end_log_pos 334 …".
func isHeader(line []byte) bool {
	return len(line) > 7 && line[0] == '#' && line[1] >= '0' && line[1] <= '9' && bytes.Contains(line, []byte(" server id "))
}

// parseHeader parses the header line of a new binlog event. The event type follows the first
// tab.
func (p *parser) parseHeader(line []byte) error {
	p.finishRow()
	before, event, _ := strings.Cut(string(line), "\t")
	p.event, p.atStatement = event, true
	if _, after, ok := strings.Cut(before, "end_log_pos "); ok {
		end, _, _ := strings.Cut(after, " ")
		p.end, _ = strconv.ParseInt(end, 10, 64)
	}
	switch {
	case strings.HasPrefix(event, "GTID ") && !p.mysql: // "GTID 0-1-7 cid=12 trans"
		id, _, _ := strings.Cut(event[len("GTID "):], " ")
		return p.beginGroup(id)
	case strings.HasPrefix(event, "Anonymous_GTID"):
		return p.beginGroup(p.eventPosition())
	}
	return nil
}

func (p *parser) eventPosition() string { return p.file + ":" + strconv.FormatInt(p.at, 10) }

// hasStatements reports whether the current event's lines are SQL.
func (p *parser) hasStatements() bool {
	for _, event := range []string{"Query", "GTID", "Xid", "XID", "XA"} {
		if strings.HasPrefix(p.event, event) {
			return true
		}
	}
	return false
}

func (p *parser) beginGroup(id string) error {
	if p.open != nil && len(p.open.changes) > 0 {
		return fmt.Errorf("transaction %s did not end before the next one started", p.out.ids.formatID(p.open.id))
	}
	parsed, err := p.out.ids.parseID(id)
	p.open = &branch{id: parsed}
	return err
}

// parseStatement handles the first line of a statement.
func (p *parser) parseStatement(s string) error {
	verb, rest, _ := strings.Cut(s, " ")
	switch {
	case strings.HasPrefix(s, "SET @@SESSION.GTID_NEXT= '") && strings.HasPrefix(p.event, "GTID\t"):
		return p.beginGroup(strings.TrimSuffix(s[len("SET @@SESSION.GTID_NEXT= '"):], "'"))
	case s == "BEGIN", s == "START TRANSACTION":
		return p.ensureGroup()
	case verb == "XA":
		return p.parseXA(rest)
	case p.open == nil:
	case s == "COMMIT":
		p.commit(p.open, p.open.id)
	case s == "ROLLBACK":
		p.rollback(p.open, p.open.id)
	case strings.HasPrefix(s, "ROLLBACK TO "):
		return p.open.rollbackTo(rest[len("TO "):])
	case verb == "SAVEPOINT":
		p.open.addSavepoint(rest)
	}
	return nil
}

// ensureGroup opens a transaction if no GTID event has done so, as on MySQL before 5.7.
func (p *parser) ensureGroup() error {
	if p.open != nil {
		return nil
	}
	return p.beginGroup(p.eventPosition())
}

// parseXA handles an XA statement, given its text without the "XA " prefix.
func (p *parser) parseXA(rest string) error {
	verb, xid, _ := strings.Cut(rest, " ")
	if err := p.ensureGroup(); err != nil {
		return err
	}
	one, isOne := strings.CutSuffix(xid, " ONE PHASE")
	switch {
	case verb == "PREPARE":
		p.prepared[xid], p.open = p.open, nil
	case verb == "COMMIT" && isOne && p.prepared[one] == nil:
		p.commit(p.open, p.open.id)
	case verb == "COMMIT" || verb == "ROLLBACK":
		return p.finishXA(verb, one)
	}
	return nil
}

// finishXA commits or rolls back an XA branch, which has usually been prepared.
func (p *parser) finishXA(verb, xid string) error {
	b, end := p.prepared[xid], p.open.id
	if len(p.open.changes) > 0 { // the branch was never prepared
		b = p.open
	}
	delete(p.prepared, xid)
	p.open = nil
	switch {
	case b == nil: // prepared before the first binlog file that was read
	case verb == "COMMIT":
		p.commit(b, end)
	default:
		p.rollback(b, end)
	}
	return nil
}

func (p *parser) commit(b *branch, end txnID) {
	p.out.addGroup(b.id, end, filePosition{p.file, p.end}, b.changes)
	p.open = nil
}

// rollback ends a transaction and keeps only its changes to non-transactional tables.
func (p *parser) rollback(b *branch, end txnID) {
	had := len(b.changes)
	b.changes = slices.DeleteFunc(b.changes, func(c change) bool { return !p.out.tables[c.table].nonTransactional })
	if len(b.changes) < had {
		p.out.rolledBack[b.id] = true
	}
	p.commit(b, end)
}

func (b *branch) addSavepoint(name string) {
	b.savepoints = append(b.savepoints, savepoint{name, len(b.changes)})
}

// rollbackTo discards all changes made after a savepoint. Non-transactional tables need no
// special case, because a row-format binlog logs their changes outside the transaction.
func (b *branch) rollbackTo(name string) error {
	for i, m := range slices.Backward(b.savepoints) {
		if strings.EqualFold(m.name, name) {
			b.changes, b.savepoints = b.changes[:m.at], b.savepoints[:i+1]
			return nil
		}
	}
	return fmt.Errorf("unknown savepoint %s", name)
}

// parseRowLine handles a line of a row that mysqlbinlog has decoded, without its "### " prefix.
func (p *parser) parseRowLine(line []byte) error {
	if table, op, ok := parseRowStart(line); ok {
		p.finishRow()
		number, captured := p.names[table]
		p.rows.beginRow(number, op, captured)
		return nil
	}
	return p.rows.parseLine(line)
}

// parseRowStart recognises the first line of a row, such as "INSERT INTO `d`.`t`".
func parseRowStart(line []byte) (table string, op operation, ok bool) {
	for _, verb := range []struct {
		text string
		op   operation
	}{{"INSERT INTO ", insert}, {"UPDATE ", update}, {"DELETE FROM ", remove}} {
		if rest, found := bytes.CutPrefix(line, []byte(verb.text)); found {
			return string(rest), verb.op, true
		}
	}
	return "", 0, false
}

// finishRow adds the row change that was just parsed to the open transaction.
func (p *parser) finishRow() {
	c, l, ok := p.rows.finishRow()
	if !ok || p.open == nil {
		return
	}
	c.layout = p.rows.layoutIndex(l, p.out)
	p.open.changes = append(p.open.changes, c)
}
