package binlog

import (
	"errors"
	"strings"

	"cdcd/binlog/internal/column"
	"cdcd/event"
	"cdcd/schema"
)

// statement returns what the tables have to know of a statement.
func (r *reader) statement(q queryEvent) (schema.DDL, error) {
	text, err := q.utf8()
	charset, _ := schema.CollationCharset(uint64(q.vars.serverCollation))
	return schema.DDL{
		Database: q.database, Statement: text, SQLMode: q.vars.sqlMode, ServerCharset: charset,
		Literals:           column.Literals{Client: q.vars.clientCharset, Connection: q.vars.connection},
		ImplicitTimestamps: r.implicitTimestamps(q.vars), Failed: q.failed,
	}, err
}

// onDDL folds the statement. Outside of a transaction it is a group of its own
// and commits; CREATE TABLE ... SELECT is inside of one.
func (r *reader) onDDL(h *header, start uint64, d schema.DDL, about aim) error {
	if r.how == readAgain {
		return errNotPrepared
	}
	if r.txn == nil {
		r.txn = &event.Txn{File: r.file, Pos: start}
	}
	d.Group = r.txn.ID()
	var changes []schema.Change
	if about != aimTemporary {
		clear(r.named)
		var err error
		if changes, err = r.cfg.tables.Follow(d); err != nil {
			return r.unread(schema.ID{}, nil, err)
		}
	}
	if len(changes) > 0 && r.hold.current != nil {
		return errors.New("DDL inside of an XA branch")
	}
	if parts := r.parts(d); len(changes)+len(parts) > 0 {
		r.emit(event.DDL{Meta: r.meta(h, start), Database: d.Database, Text: d.Statement, Changes: changes, Parts: parts})
	}
	return r.endStatement()
}

// endStatement ends the group of a statement that stands alone.
func (r *reader) endStatement() error {
	if r.open || r.hold.current != nil {
		return nil
	}
	return r.commit()
}

// parts is what is published of a statement.
func (r *reader) parts(d schema.DDL) []schema.Part {
	if !r.cfg.parts {
		return nil
	}
	return schema.Outline(d, r.cfg.flavor.Dialect())
}

// implicitTimestamps tells that explicit_defaults_for_timestamp was off. MySQL
// logs it since 8.0; before, off was the default. MariaDB logs it among the
// session's flags since it is a session variable (10.8.4); before, off was the
// default there too.
func (r *reader) implicitTimestamps(v statusVars) bool {
	const mariaExplicit = 1 << 24 // OPTION_EXPLICIT_DEF_TIMESTAMP
	switch {
	case r.cfg.flavor == event.MariaDB:
		return v.flags2&mariaExplicit == 0
	case v.timestamps == timestampsUnknown:
		return strings.HasPrefix(r.format.serverVersion, "5.")
	default:
		return v.timestamps == timestampsImplicit
	}
}
