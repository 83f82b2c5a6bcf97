package binlog

import (
	"slices"
	"strings"
	"testing"

	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"

	"cdcd/binlog/sqlcommenter"
	"cdcd/event"
)

// TestReader_Tags: rows have the tags of their own statement.
func TestReader_Tags(t *testing.T) {
	f := func(what string, h *history, want ...string) {
		t.Helper()
		p := of(h)
		p.tags = []string{"id", "user"}
		r := p.open(t)
		var got []string
		for {
			item, err := r.next(t.Context())
			if err != nil {
				break
			}
			if d, ok := item.(event.DDL); ok {
				got = append(got, "ddl "+told(d.Meta))
			}
			if rows, ok := item.(*event.Rows); ok {
				got = append(got, told(rows.Meta))
				if rows.Meta.Query != "" {
					t.Errorf("%s: has the statement %s", what, rows.Meta.Query)
				}
			}
		}
		same(t, what, got, want...)
	}
	said := func(h *history, text string) *history {
		if h.flavor == event.MariaDB {
			return h.add(typeMariaAnnotateRows, 0, []byte(text))
		}
		return h.add(typeRowsQuery, flagIgnorable, append([]byte{byte(len(text))}, text...))
	}
	f("MySQL", said(said(mysqlHistory().gtid(1).begin(), "/*id='1',x='y'*/").insert("t", 1), "/*user='a',id='2'*/").insert("t", 2).insert("t", 3).xid().
		gtid(2).begin().insert("t", 4).xid(), "1|", "2|a", "", "")
	f("MariaDB", said(said(mariaHistory().mariaGTID(0, 1, 0), "/*id='1'*/").insert("t", 1), "/**/").insert("t", 2).xid(), "1|", "")
	f("XA branch", said(mysqlHistory().gtid(1).query("XA START X'67',X'62',1"), "/*user='a'*/").insert("t", 1).insert("t", 2).xaPrepare(0).
		gtid(2).query("XA COMMIT X'67',X'62',1"), "|a", "")
	f("TRUNCATE", mysqlHistory().gtid(1).query("TRUNCATE t /*id='1'*/").gtid(2).query("TRUNCATE t"), "ddl 1|", "ddl ")
	f("compressed transaction", mysqlHistory().gtid(1).payload(compressionZstd, said(group().begin(), "/*id='1'*/").insert("t", 1).xid()), "1|")

	// What a backslash means is told by the last QUERY event of the group, and so is gbk.
	escapes := func(mode uint64, charset byte) []byte {
		return slices.Concat([]byte{varSQLMode}, le(8, mode), []byte{varCharset, charset, 0, charset, 0, charset, 0})
	}
	const utf8mb4, gbk, noEscapes = 45, 28, 1 << 20
	text := `VALUES ("\", "/*id='1'*/, '"' /* ' */)` // of which one reading has a comment, and one a string
	f("not known", said(mysqlHistory().gtid(1).begin(), text).insert("t", 1).xid(), "")
	f("escapes", said(mysqlHistory().gtid(1).query("BEGIN", escapes(0, utf8mb4)...), text).insert("t", 1).xid(), "1|")
	f("no escapes", said(mysqlHistory().gtid(1).query("BEGIN", escapes(noEscapes, utf8mb4)...), text).insert("t", 1).xid(), "")
	f("changed", said(mysqlHistory().gtid(1).query("BEGIN", escapes(noEscapes, utf8mb4)...).query("SAVEPOINT `a`", escapes(0, utf8mb4)...), text).insert("t", 1).xid(), "1|")
	f("of the group before", said(mysqlHistory().gtid(1).query("BEGIN", escapes(0, utf8mb4)...).xid().gtid(2).begin(), text).insert("t", 1).xid(), "")
	f("gbk", said(mysqlHistory().gtid(1).query("BEGIN", escapes(0, gbk)...), "VALUES ('\xe4\\')/*id='1'*/").insert("t", 1).xid(), "1|")
}

// TestTagger_Long: one line tells of values that are too long, and has none of them.
func TestTagger_Long(t *testing.T) {
	core, logs := observer.New(zap.WarnLevel)
	tags := newTagger([]string{"id"}, zap.New(core))
	for range 3 {
		if got := tags.extractTags("/*id='"+strings.Repeat("x", sqlcommenter.MaxValue+1)+"'*/", sqlcommenter.Session{}); got != nil {
			t.Error("the value passes")
		}
	}
	if all := logs.All(); len(all) != 1 || len(all[0].Context) != 2 || all[0].ContextMap()["name"] != "id" {
		t.Errorf("logged %v", all)
	}
}

// told are the tags of an event, with bars between.
func told(m event.Meta) string {
	if m.Tags == nil {
		return ""
	}
	return strings.Join(*m.Tags, "|")
}
