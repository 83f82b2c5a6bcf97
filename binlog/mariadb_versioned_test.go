package binlog

import (
	"errors"
	"strings"
	"testing"
)

// TestReader_StatementOfNumberedTable: MariaDB logs no rows of a table that is versioned by
// transaction numbers, and binlog_format changes nothing about it.
func TestReader_StatementOfNumberedTable(t *testing.T) {
	p := of(mariaHistory().mariaGTID(0, 1, 0).query("INSERT INTO numbered (id) VALUES (1)"))
	p.tables = testTables(t)
	apply(t, p.tables, "CREATE TABLE numbered (id INT PRIMARY KEY, s BIGINT UNSIGNED GENERATED ALWAYS AS ROW START,"+
		" e BIGINT UNSIGNED GENERATED ALWAYS AS ROW END, PERIOD FOR SYSTEM_TIME (s, e)) WITH SYSTEM VERSIONING")
	_, err := p.run(t)
	if !errors.Is(err, ErrStatementDML) || !strings.Contains(err.Error(), "table d.numbered: the table is system-versioned by transaction id") ||
		strings.Contains(err.Error(), "binlog_format=ROW") {
		t.Error(err)
	}
}
