package binlog

import (
	"slices"
	"testing"

	"cdcd/schema"
)

// TestReader_BinaryDefault: a binary column gets the bytes that a literal has in the
// character set of the connection, whatever the statement was sent in.
func TestReader_BinaryDefault(t *testing.T) {
	const utf8mb4, latin1, sjis, gb18030, binary, unknown = 45, 8, 13, 248, 63, 9999
	f := func(client, connection uint64, what, want string) {
		t.Helper()
		vars := slices.Concat([]byte{4}, le(2, client), le(2, connection), le(2, latin1))
		for _, statements := range [][]string{
			{"CREATE TABLE n (id INT, b VARBINARY(9) DEFAULT " + what + ")"},
			{"CREATE TABLE n (id INT, b VARBINARY(9))", "ALTER TABLE n ALTER b SET DEFAULT " + what},
			{"CREATE TABLE n (id INT, b INT)", "ALTER TABLE n MODIFY b VARCHAR(9) CHARACTER SET binary DEFAULT " + what},
		} {
			h := mysqlHistory()
			for i, s := range statements {
				h = h.gtid(uint64(i+1)).query(s, vars...)
			}
			p := of(h)
			if _, err := p.run(t); err != nil {
				t.Fatal(err)
			}
			d := p.tables.Table(schema.ID{Database: "d", Name: "n"}).Columns[1].Default
			got := d.Text
			if d.Quoted {
				got = "'" + got + "'"
			}
			if got != want {
				t.Errorf("%s, client %d, connection %d: got %s, want %s", statements, client, connection, got, want)
			}
		}
	}
	f(utf8mb4, utf8mb4, "'é'", "'é'")
	f(utf8mb4, latin1, "'é'", "0xE9")
	f(utf8mb4, latin1, `'a\'é'`, "0x6127E9")
	f(utf8mb4, latin1, "'plain'", "'plain'")
	f(utf8mb4, latin1, "_latin1 'é'", "'é'") // as it was sent
	f(utf8mb4, sjis, "'日'", "0x93FA")
	f(latin1, utf8mb4, "'\xe9'", "'é'")
	f(latin1, latin1, "'\xe9'", "0xE9")
	f(latin1, utf8mb4, "_binary '\xe9'", "0xE9")
	f(latin1, binary, "'\xe9'", "0xE9")
	f(binary, latin1, "'\xe9'", "0xE9")
	f(utf8mb4, gb18030, "'é中'", "0xA8A6D6D0")
	f(utf8mb4, gb18030, "'\u0080'", "") // of four bytes
	f(utf8mb4, unknown, "'plain'", "'plain'")
	f(utf8mb4, unknown, "'é'", "")
}
