package unlogged

import (
	"database/sql"
	"fmt"
	"os"
	"strings"
	"testing"

	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/tier"
	"cdcd/schema"
)

func TestMain(m *testing.M) { mysqltest.Main(m) }

// Each line has the type of the column c, a value that is at risk, and clauses of ALTER TABLE. A clause
// that starts with ">" is a new type. "~" allows a finding although this value stays on some server.
const alterations = `INT | 70000 | ADD n INT | ADD n INT DEFAULT NULL | ADD n INT DEFAULT 5 | ADD n INT NOT NULL | ADD n INT AS (c + 1) | ADD n INT AUTO_INCREMENT UNIQUE
INT | 70000 | ADD n DATETIME DEFAULT NOW() | ADD INDEX (c) | ALTER c SET DEFAULT 3 | DROP c | DROP c, ADD c INT | CHANGE c n INT | FORCE
INT | -70000 | >INT FIRST | >BIGINT | >SMALLINT | >BIGINT UNSIGNED | CHANGE c other INT, CHANGE other c INT
INT UNSIGNED | 4000000000 | >INT | >BIGINT
INT | NULL | >INT NOT NULL | >INT AUTO_INCREMENT UNIQUE
INT AS (other + 1) | DEFAULT | >INT AS (other + 2) | ADD n INT
BOOL | 100 | >TINYINT
DECIMAL(10,3) | 1234.256 | >DECIMAL(10,1) | >DECIMAL(12,3) | >DECIMAL(5,3) | >DECIMAL | >INT
DOUBLE | 0.123456789012 | >FLOAT | >REAL | >FLOAT(40) | >DOUBLE(9,2)
FLOAT | 0.1 | >DOUBLE
BIT(8) | 255 | >BIT(4)
DATETIME(6) | '2020-01-02 03:04:05.678901' | >DATETIME(3) | >DATETIME | >DATE
TIMESTAMP NULL | NULL | ~>TIMESTAMP NOT NULL
DATETIME | NULL | >DATETIME NOT NULL
VARCHAR(9) | 'abcdef' | >VARCHAR(3) | >VARCHAR(300) | >TEXT | >TINYTEXT | >VARCHAR(9) COLLATE utf8mb4_bin
VARCHAR(9) | 'ab     ' | >CHAR(9) | >VARCHAR(3)
CHAR(9) | 'abcdef' | >CHAR(3) | >CHAR(20) | >VARCHAR(9)
TEXT | REPEAT('x', 300) | >TINYTEXT | >VARCHAR(9) | >LONGTEXT
TEXT | REPEAT(' ', 300) | ~>TINYTEXT | ~>VARCHAR(9)
TINYTEXT CHARSET latin1 | REPEAT('é', 255) | >TINYTEXT CHARSET utf8mb4 | CONVERT TO CHARACTER SET utf8mb4
VARCHAR(9) CHARSET latin1 | 'é€' | CONVERT TO CHARACTER SET utf8mb4 | CONVERT TO CHARACTER SET utf8 | CONVERT TO CHARACTER SET ascii
VARCHAR(9) | '😀' | CONVERT TO CHARACTER SET utf8 | CONVERT TO CHARACTER SET latin1 | CHARACTER SET latin1
BINARY(3) | 'abc' | >BINARY(5) | >VARBINARY(5) | >VARBINARY(2) | >BLOB
BLOB | REPEAT('x', 300) | >TINYBLOB | >VARBINARY(9)
ENUM('a','b') | 'b' | >ENUM('a','b','c') | >ENUM('b','a') | >ENUM('a') | >ENUM('a','B') | >VARCHAR(9)
ENUM('a','é') CHARSET latin1 | 'é' | >ENUM('a','é') CHARSET utf8mb4
SET('a','b') | 'a,b' | >SET('a','b','c') | >SET('b','a') | >SET('a') | >SET('c','a','b')`

// A statement must have a finding exactly if SELECT returns other values after it.
func TestDetector_AgreesWithServer(t *testing.T) {
	tier.Slow(t)
	all, kind := os.Getenv("CDCD_TEST_ALL") != "", "TEMPORARY TABLE" // its DDL is faster, but never in place
	if all {
		kind = "TABLE"
	}
	for _, v := range mysqltest.Versions() {
		t.Run(string(v), func(t *testing.T) {
			if v != mysqltest.MySQL97 && v != mysqltest.MariaDB1011 && !all {
				t.Skip("runs only with CDCD_TEST_ALL=1")
			}
			t.Parallel()
			server, flavor := mysqltest.Shared(t, v), schema.FlavorMySQL
			if server.Flavor == mysqltest.MariaDB {
				flavor = schema.FlavorMariaDB
			}
			db := server.Database(t)
			conn, err := server.DB(t).Conn(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			defer conn.Close()
			for line := range strings.SplitSeq(alterations, "\n") {
				parts := strings.Split(line, " | ")
				create := "CREATE TABLE t (id INT PRIMARY KEY, other INT, c " + parts[0] + ") CHARSET utf8mb4"
				if v == mysqltest.MySQL56 && strings.Contains(line, " AS ") {
					continue
				}
				for _, clause := range parts[2:] {
					alter := "ALTER TABLE t " + strings.NewReplacer(">", "MODIFY c ", "~", "").Replace(clause)
					for _, mode := range []uint64{0, strictMode} {
						for _, s := range []string{"USE " + db, fmt.Sprint("SET sql_mode = ", mode), "DROP TABLE IF EXISTS t", strings.Replace(create, "TABLE", kind, 1), "INSERT INTO t VALUES (1, 2, " + parts[1] + ")"} {
							if _, err := conn.ExecContext(t.Context(), s); err != nil {
								t.Fatalf("%s: %v", s, err)
							}
						}
						before, changed := selectRow(t, conn), false
						if _, err := conn.ExecContext(t.Context(), alter); err != nil {
							if mode == 0 {
								t.Errorf("%s: %v", alter, err)
							}
							continue
						}
						for name, value := range selectRow(t, conn) {
							changed = changed || value != before[name]
						}
						if got := detect(t, flavor, mode, create, alter); changed != (got != "") && (changed || clause[0] != '~') {
							t.Errorf("%s %s, %s, sql_mode %d: got %q, but changed is %v", parts[0], parts[1], alter, mode, got, changed)
						}
					}
				}
			}
		})
	}
}

func selectRow(t *testing.T, conn *sql.Conn) map[string]sql.NullString {
	t.Helper()
	columns, err := mysqltest.Query(t.Context(), conn, "SHOW COLUMNS FROM t")
	if err != nil {
		t.Fatal(err)
	}
	rows, err := mysqltest.Query(t.Context(), conn, "SELECT * FROM t")
	if err != nil {
		t.Fatal(err)
	}
	row := map[string]sql.NullString{}
	for i, c := range columns {
		row[c[0].String] = rows[0][i]
	}
	return row
}
