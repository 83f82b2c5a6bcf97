package sqlgen

import (
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"

	"github.com/go-sql-driver/mysql"
)

// These forms consist of several statements. Each drops the objects that it creates, except some
// tables, which later statements then alter.

// The files of LOAD DATA and LOAD XML.
const (
	csvFile = "Reader::rows.csv"
	xmlFile = "Reader::rows.xml"
)

// RegisterFiles lets the driver serve the files that [Generator.Workload] loads.
func RegisterFiles() {
	for name, text := range map[string]string{
		csvFile: "1,abc\n2,\\N\n3,\"a,b\"\n",
		xmlFile: "<rows>\n<row a=\"1\" b=\"abc\"/>\n<row><a>2</a></row>\n</rows>\n",
	} {
		mysql.RegisterReaderHandler(strings.TrimPrefix(name, "Reader::"), func() io.Reader { return strings.NewReader(text) })
	}
}

func (d *dml) statements(n int) (out []string) {
	for range 1 + d.Rand.IntN(n) {
		out = append(out, d.statement())
	}
	return out
}

func (d *dml) transaction() {
	begin := d.of("START TRANSACTION", "START TRANSACTION READ WRITE", "START TRANSACTION WITH CONSISTENT SNAPSHOT", "SET autocommit = 0")
	d.run(begin)
	for range 1 + d.Rand.IntN(3) {
		savepoint := d.quoted(d.fresh("sp"))
		d.run(d.Maybe(60, d.topLevel()), "SAVEPOINT "+savepoint)
		d.run(d.statements(2)...)
		d.run(d.of("", "RELEASE SAVEPOINT "+savepoint, "ROLLBACK TO "+savepoint, "ROLLBACK WORK TO SAVEPOINT "+savepoint, "SAVEPOINT "+savepoint, "COMMIT AND CHAIN", "ROLLBACK AND CHAIN"))
	}
	d.run(d.of("COMMIT", "COMMIT", "COMMIT WORK AND NO CHAIN", "ROLLBACK"))
	if strings.HasPrefix(begin, "SET") {
		d.run("SET autocommit = 1")
	}
}

func (d *dml) xa() {
	id := fmt.Sprintf(d.of("'x%d'", "'x%d', 'branch'", "'x%d', 0x00ff, 7"), d.Rand.Uint32())
	d.run(d.of("XA START ", "XA BEGIN ") + id)
	d.run(d.statements(3)...)
	d.run("XA END " + id)
	if d.Chance(25) {
		d.run(d.of("XA COMMIT "+id+" ONE PHASE", "XA ROLLBACK "+id))
		return
	}
	d.run("XA PREPARE "+id, d.of("XA COMMIT ", "XA COMMIT ", "XA ROLLBACK ")+id)
}

func (d *dml) locked() {
	tb := d.any()
	d.run("LOCK TABLES "+d.table(tb.Key())+" WRITE, "+d.table(tb.Key())+" AS a WRITE", d.insertValues(tb), d.updateOne(tb), "UNLOCK TABLES")
}

func (d *dml) prepared() {
	tb := d.any()
	columns := d.writable(tb)
	n := 0
	variable := func(*Column) string { n++; return fmt.Sprintf("@p%d", n) }
	d.run("SET " + d.list(columns, func(c *Column) string { return variable(c) + " = " + d.expression(c) }))
	n = 0
	text, using := d.statement(), ""
	if d.Chance(50) {
		text = words("INSERT IGNORE", d.table(tb.Key()), d.columnList(columns), "VALUES ("+d.list(columns, func(*Column) string { return "?" })+")")
		using = " USING " + d.list(columns, variable)
	}
	if d.maria && d.Chance(40) {
		d.run("EXECUTE IMMEDIATE " + d.str(text) + using)
		return
	}
	d.run("PREPARE p FROM "+d.str(text), "EXECUTE p"+using, "EXECUTE p"+using, "DEALLOCATE PREPARE p")
}

// Key returns a new name in the database of tb.
func (d *dml) object(tb *Table) Key { return Key{tb.DB, d.fresh("o")} }

var outerJoin = regexp.MustCompile(`(LEFT|RIGHT)( OUTER)? JOIN`)

// view writes through a view of one table, of a join or of another view.
func (d *dml) view() {
	d.useDefaultMode()
	tb, other := d.any(), d.any()
	view := *tb
	view.Name, view.Partitions = d.object(tb).Name, nil
	var columns []*Column
	for i := range tb.Columns {
		columns = append(columns, &tb.Columns[i])
	}
	query := "SELECT " + d.list(columns, func(c *Column) string { return "a." + d.quoted(c.Name) }) + " FROM " + d.of(d.table(tb.Key())+" a", d.table(tb.Key())+" a", d.join(tb, other))
	names := d.table(view.Key())
	if d.Chance(25) {
		inner := d.table(d.object(tb))
		d.run("CREATE VIEW " + inner + " AS " + query)
		query, names = "SELECT * FROM "+inner, names+", "+inner
	}
	d.run(words("CREATE", d.Maybe(30, "ALGORITHM=MERGE"), "VIEW", d.table(view.Key()), "AS", query, d.Maybe(15, "WITH CHECK OPTION")))
	for range 4 {
		// MySQL 9.7 can crash at an UPDATE with a view on the optional side of a join.
		if text := d.statementOn(&view); d.maria || !strings.HasPrefix(text, "UPDATE") || !outerJoin.MatchString(text) {
			d.run(text)
		}
	}
	d.run("DROP VIEW " + names)
}

func (d *dml) trigger() {
	d.useDefaultMode()
	tb := d.any()
	name, operation := d.table(d.object(tb)), d.of("INSERT", "UPDATE", "DELETE")
	when, body := d.of("BEFORE", "AFTER"), Pick(d.Generator, d.insertSet, d.updateOne, d.deleteOne, d.updateJoin)(d.any())
	c := d.writable(tb)[0]
	if when == "BEFORE" && operation != "DELETE" && d.Chance(50) {
		body = "SET NEW." + d.quoted(c.Name) + " = " + d.expression(c)
	}
	d.run(words("CREATE TRIGGER", name, when, operation, "ON", d.table(tb.Key()), "FOR EACH ROW", body),
		d.insertValues(tb), d.updateOne(tb), d.of(d.deleteOne(tb), d.deleteJoin(tb)), "DROP TRIGGER "+name)
}

// block returns the body of a stored program that continues after an error.
func (d *dml) block(statements ...string) string {
	return "DECLARE CONTINUE HANDLER FOR SQLEXCEPTION BEGIN END; " + strings.Join(statements, "; ") + "; END"
}

func (d *dml) procedure() {
	d.useDefaultMode()
	name, body := d.table(d.object(d.any())), d.statements(3)
	if d.Chance(30) {
		body = append(append([]string{"START TRANSACTION"}, body...), d.of("COMMIT", "ROLLBACK"))
	}
	d.run("CREATE PROCEDURE "+name+"() BEGIN "+d.block(body...), "CALL "+name+"()", "DROP PROCEDURE "+name)
}

func (d *dml) function() {
	d.useDefaultMode()
	tb := d.any()
	name := d.table(d.object(tb))
	d.run("CREATE FUNCTION "+name+"() RETURNS INT DETERMINISTIC BEGIN "+d.block(append(d.statements(2), "RETURN 1")...),
		d.of("SELECT ", "DO ", "SET @r = ", "DELETE FROM "+d.table(tb.Key())+" WHERE 0 = ")+name+"()", "DROP FUNCTION "+name)
}

// scheduledEvent runs statements in the event scheduler, and waits until the server has dropped the event.
// It keeps the event after some errors, so the wait also ends if the event's lock is free after a while.
func (d *dml) scheduledEvent() {
	d.useDefaultMode()
	name := Quote(d.any().DB) + ".scheduled"
	const pending = "(SELECT COUNT(*) FROM information_schema.EVENTS WHERE EVENT_NAME = 'scheduled' AND (STATUS = 'ENABLED' OR n > 0 OR NOT IS_FREE_LOCK('event'))) > 0"
	d.run("CREATE PROCEDURE "+name+"(n INT) WHILE "+pending+" DO COMMIT; DO SLEEP(0.005); SET n = n - 1; END WHILE",
		"CREATE EVENT "+name+" ON SCHEDULE AT NOW() DO BEGIN "+d.block(append([]string{"DO GET_LOCK('event', 9)", "SET foreign_key_checks = 0"}, d.statements(3)...)...),
		"CALL "+name+"(300)", "DROP EVENT IF EXISTS "+name, "DROP PROCEDURE "+name)
}

// binlogStatement inserts a row with BINLOG statements, as the output of mysqlbinlog does.
func (d *dml) binlogStatement() {
	const formatDescription, tableMap, writeRows = 15, 19, 30
	d.useDefaultMode()
	tb, _ := d.ownTable("(id TINYINT NOT NULL PRIMARY KEY, n INT)")
	encode := func(kind byte, fields ...[]byte) []byte {
		body := slices.Concat(fields...)
		header := binary.LittleEndian.AppendUint32([]byte{0, 0, 0, 0x60, kind, 1, 0, 0, 0}, uint32(19+len(body)))
		return slices.Concat(header, make([]byte, 6), body)
	}
	statement := func(events ...[]byte) string {
		return "BINLOG '" + base64.StdEncoding.EncodeToString(slices.Concat(events...)) + "'"
	}
	name := func(s string) []byte { return append([]byte{byte(len(s))}, s+"\x00"...) }
	version := [50]byte{'5', '.', '6', '.', '9'}
	postHeaders := [35]byte{formatDescription - 1: 92, tableMap - 1: 8, writeRows - 1: 10}
	noChecksum, idAndFlags := make([]byte, 5), []byte{9, 0, 0, 0, 0, 0, 1, 0}
	row := binary.LittleEndian.AppendUint32([]byte{0, byte(d.Rand.IntN(100))}, d.Rand.Uint32())
	d.run(statement(encode(formatDescription, []byte{4, 0}, version[:], []byte{0, 0, 0, 0, 19}, postHeaders[:], noChecksum)),
		d.either("SET gtid_next = AUTOMATIC", ""), "BEGIN",
		statement(encode(tableMap, idAndFlags, name(tb.DB), name(tb.Name), []byte{2, 1, 3, 0, 2}), encode(writeRows, idAndFlags, []byte{2, 0, 2, 3}, row)),
		"COMMIT", "SET timestamp = DEFAULT, foreign_key_checks = 0")
}

func (d *dml) compound() {
	d.useDefaultMode()
	d.run(d.of("BEGIN NOT ATOMIC "+d.block(d.statements(3)...), "FOR i IN 1..2 DO "+d.statement()+"; END FOR", "IF TRUE THEN "+d.statement()+"; END IF"))
}

// temporaryTable uses a temporary table, which may shadow a base table, alone and with base tables.
func (d *dml) temporaryTable() {
	d.useDefaultMode()
	tb := d.any()
	temporary := &Table{DB: tb.DB, Name: d.of(tb.Name, d.object(tb).Name), Columns: []Column{{Name: "n", DataType: "int"}, {Name: "s", DataType: "varchar", Nullable: true}}}
	name, other := d.table(temporary.Key()), d.any()
	d.run("CREATE TEMPORARY TABLE "+name+" "+d.of("(n INT, s VARCHAR(9))", "(n INT, s VARCHAR(9)) ENGINE=MyISAM", "AS SELECT 1 AS n, 'abc' AS s"),
		d.insertValues(temporary), d.of("", "TRUNCATE "+name, "ALTER TABLE "+name+" MODIFY s TEXT FIRST"),
		"UPDATE IGNORE "+d.join(temporary, other)+" SET a.n = 7, "+d.assignments("b.", other), d.statement(), d.deleteJoin(temporary),
		"DROP TEMPORARY TABLE "+name)
}

// keep drops a new table, unless the sequence has few.
func (d *dml) keep(name string) {
	if len(d.st.Tables) > 5 || d.Chance(60) {
		d.drops = append(d.drops, Statement{Use: d.use, Settings: d.settings, Text: "DROP TABLE IF EXISTS " + name})
	}
}

func (d *dml) createAndFill() {
	d.useDefaultMode()
	a, b := d.any(), d.any()
	name := d.table(Key{a.DB, d.newKey().Name})
	query := d.of(
		"SELECT a.*, b."+d.ref(d.column(b).Name)+" AS joined FROM "+d.join(a, b)+" LIMIT 5",
		"WITH w AS (SELECT * FROM "+d.table(a.Key())+" LIMIT 5) SELECT * FROM w",
		"(SELECT * FROM "+d.table(a.Key())+" LIMIT 2) UNION ALL (SELECT * FROM "+d.table(a.Key())+" LIMIT 2)",
		"SELECT COUNT(*) AS n, AVG("+d.hash("", a, 9)+") AS mean FROM "+d.table(a.Key()),
		d.either(d.of("TABLE "+d.table(a.Key())+" LIMIT 5", "VALUES ROW(1, 'a'), ROW(2, NULL)"), "VALUES (1, 'a'), (2, NULL)"),
	)
	verb := "CREATE TABLE"
	if d.maria && d.Chance(30) {
		d.run("CREATE TABLE " + name + " (replaced INT)")
		verb = "CREATE OR REPLACE TABLE"
	}
	d.run(words(verb, name, d.Maybe(30, "(serial_no SERIAL)"), d.Maybe(20, "ENGINE=MyISAM"), d.of("", "", "IGNORE", "REPLACE"), "AS", query))
	d.keep(name)
}

func (d *dml) load() {
	tb := d.any()
	set := "SET " + d.list(d.writable(tb), func(c *Column) string {
		if strings.HasSuffix(c.DataType, "int") {
			return d.ref(c.Name) + " = @a"
		}
		return d.ref(c.Name) + " = " + d.expression(c)
	})
	into := words(d.of("", "IGNORE", "REPLACE"), "INTO TABLE", d.table(tb.Key()), "CHARACTER SET utf8mb4")
	priority := d.Maybe(20, d.of("LOW_PRIORITY", "CONCURRENT"))
	if d.Chance(30) {
		d.run(words("LOAD XML", priority, "LOCAL INFILE '"+xmlFile+"'", into, "(@a, @b)", set))
		return
	}
	d.run(words("LOAD DATA", priority, "LOCAL INFILE '"+csvFile+"'", into, `FIELDS TERMINATED BY ',' OPTIONALLY ENCLOSED BY '"'`, d.Maybe(30, "IGNORE 1 LINES"), "(@a, @b)", set))
}

func (d *dml) truncateTable() {
	tb := d.any()
	d.run(d.of("TRUNCATE ", "TRUNCATE TABLE ", "DELETE FROM ")+d.table(tb.Key()), d.insertValues(tb))
}

func (d *dml) partialJSON() {
	tb := d.any()
	for i, c := range tb.Columns {
		name := d.ref(c.Name)
		if c.DataType == "json" && !tb.Generated(i) {
			d.run(words("UPDATE IGNORE", d.table(tb.Key()), "SET", name, "=", fmt.Sprintf(d.of(
				"JSON_SET(%s, '$.k', 'x')", "JSON_REPLACE(%s, '$[0]', 2)", "JSON_REMOVE(%s, '$.b.c[0]', '$[1]')", "JSON_SET(%s, '$.d', 0.000000000000000000000000000000000000001)"), name)))
		}
	}
}

// ownTable creates a table with the given definition, and returns it with its integer columns id
// and n.
func (d *dml) ownTable(definition string) (tb *Table, name string) {
	tb = &Table{DB: d.any().DB, Name: d.newKey().Name, Columns: []Column{{Name: "id", DataType: "tinyint"}, {Name: "n", DataType: "int", Nullable: true}}}
	name = d.table(tb.Key())
	d.run("CREATE TABLE " + name + " " + definition)
	d.keep(name)
	return tb, name
}

// otherEngine changes a non-transactional table in a transaction that may be rolled back.
func (d *dml) otherEngine() {
	engine := d.of("MyISAM", "MEMORY", d.either("MyISAM", "Aria"), d.either("MEMORY", "Aria TRANSACTIONAL=0"))
	tb, _ := d.ownTable("(id TINYINT NOT NULL PRIMARY KEY, n INT) ENGINE=" + engine)
	d.run(d.insertValues(tb), d.insertValues(tb), "START TRANSACTION", d.statement(), "SAVEPOINT s", d.statementOn(tb), d.statement(),
		d.Maybe(50, "ROLLBACK TO s"), d.statementOn(tb), d.of("COMMIT", "ROLLBACK"))
}

func (d *dml) compressed() {
	d.run("SET binlog_transaction_compression = ON")
	Pick(d.Generator, d.transaction, d.xa, d.createAndFill)()
	d.run("SET binlog_transaction_compression = OFF")
}

func (d *dml) dualityView() {
	d.useDefaultMode()
	tb, name := d.ownTable("(id TINYINT NOT NULL PRIMARY KEY, n INT)")
	view := d.table(d.object(tb))
	d.run("CREATE JSON DUALITY VIEW "+view+" AS SELECT JSON_DUALITY_OBJECT(WITH (INSERT, UPDATE, DELETE) '_id': id, 'n': n) FROM "+name,
		"INSERT INTO "+view+` VALUES ('{"_id": 1, "n": 2}')`, "INSERT INTO "+view+` VALUES ('{"_id": 2, "n": 3}')`,
		"UPDATE "+view+` SET data = JSON_SET(data, '$.n', 5) WHERE data->'$._id' = 1`, "DELETE FROM "+view+" WHERE data->'$._id' = 2", "DROP VIEW "+view)
}

func (d *dml) portion() {
	d.useDefaultMode()
	tb, name := d.ownTable("(id TINYINT NOT NULL, n INT, s DATE DEFAULT '2020-01-01', e DATE DEFAULT '2030-01-01', PERIOD FOR p (s, e)" +
		d.of("", ", PRIMARY KEY (id, s)", ", PRIMARY KEY (id, p WITHOUT OVERLAPS)", ", UNIQUE (id, p WITHOUT OVERLAPS)") + ")" + d.Maybe(30, " WITH SYSTEM VERSIONING"))
	d.run(d.insertValues(tb), d.insertValues(tb))
	for range 3 {
		from := 2018 + d.Rand.IntN(10)
		portion := fmt.Sprintf("%s FOR PORTION OF p FROM '%d-01-01' TO '%d-01-01'", name, from, from+1+d.Rand.IntN(8))
		d.run(d.of("UPDATE "+portion+" SET "+d.assignments("", tb), "DELETE FROM "+portion+d.Maybe(50, " LIMIT 1")+d.Maybe(30, " RETURNING id")))
	}
}

func (d *dml) versioned() {
	d.useDefaultMode()
	period := d.Maybe(40, ", s TIMESTAMP(6) AS ROW START"+d.Maybe(50, " INVISIBLE")+", e TIMESTAMP(6) AS ROW END, PERIOD FOR SYSTEM_TIME (s, e)")
	definition := "(id TINYINT NOT NULL" + d.Maybe(70, " PRIMARY KEY") + ", n INT" + d.Maybe(20, " WITHOUT SYSTEM VERSIONING") + period + ") WITH SYSTEM VERSIONING"
	if d.Chance(25) {
		d.automaticPartitions(definition)
		return
	}
	tb, name := d.ownTable(definition + d.Maybe(30, " PARTITION BY SYSTEM_TIME LIMIT 3 PARTITIONS 3"))
	d.run(d.insertValues(tb), d.insertValues(tb), d.statementOn(tb), "REPLACE "+name+" (id, n) SELECT id, 1 FROM "+name+" FOR SYSTEM_TIME ALL LIMIT 2", d.statementOn(tb),
		"DELETE HISTORY FROM "+name+d.Maybe(50, " BEFORE SYSTEM_TIME NOW(6)"), d.statementOn(tb))
}

// automaticPartitions adds history partitions with statements that may change no row.
//
// Limit: such a statement stops the connector in a larger transaction, as a multi-table UPDATE, or
// if it matches a row. The table is therefore not kept for other forms.
func (d *dml) automaticPartitions(definition string) {
	d.run("SET timestamp = UNIX_TIMESTAMP() - 86400")
	tb, name := d.ownTable(definition + " PARTITION BY SYSTEM_TIME INTERVAL 1 HOUR AUTO")
	d.drops = append(d.drops, Statement{Use: d.use, Settings: d.settings, Text: "DROP TABLE IF EXISTS " + name})
	d.run(d.insertValues(tb))
	for i := range 3 {
		where := d.of(" WHERE id = 101", " LIMIT 1")
		d.run("SET timestamp = @@timestamp + 3601", d.of(fmt.Sprintf("UPDATE %s SET n = %d%s", name, 40000+i, where), "DELETE FROM "+name+where))
	}
	d.run("SET timestamp = DEFAULT")
}

func (d *dml) sequence() {
	d.useDefaultMode()
	tb := d.any()
	name := d.table(d.object(tb))
	d.run("CREATE SEQUENCE "+name+d.of("", " NOCACHE", " CACHE 2 MAXVALUE 5 CYCLE", " ENGINE=MyISAM"),
		"UPDATE IGNORE "+d.table(tb.Key())+" SET "+d.assignments("", tb)+" WHERE MOD(NEXTVAL("+name+"), 2) = 0",
		d.of("SELECT SETVAL("+name+", 4)", "ALTER SEQUENCE "+name+" RESTART", "INSERT INTO "+name+" VALUES (2, 1, 100, 1, 1, 0, 0, 0)"),
		"DELETE FROM "+d.table(tb.Key())+" WHERE MOD(NEXT VALUE FOR "+name+", 4) = 0", d.of("DROP SEQUENCE ", "DROP TABLE ")+name)
}

// delayed uses INSERT DELAYED. FLUSH TABLES waits until the server has written the rows.
func (d *dml) delayed() {
	_, name := d.ownTable("(id TINYINT NOT NULL PRIMARY KEY, n INT) ENGINE=MyISAM")
	d.run("INSERT DELAYED "+name+" VALUES (1, 2), (2, 3)", "REPLACE DELAYED "+name+" VALUES (1, 4)", "FLUSH TABLES "+name)
}

// Reload replaces a table with a refilled copy, as batch jobs do.
func (g *Generator) Reload(st *State) []Batch {
	g.st, g.out = st, nil
	d := &dml{Generator: g}
	d.useDefaultMode()
	tb := g.any()
	copied := *tb
	copied.Name = g.newKey().Name
	live, staging, old := g.table(tb.Key()), g.table(copied.Key()), g.table(Key{tb.DB, g.newKey().Name})
	d.run("CREATE TABLE " + staging + " (replaced INT)")
	procedure := g.table(d.object(tb))
	if !g.maria || g.Chance(50) {
		d.run("CREATE PROCEDURE "+procedure+"() BEGIN DROP TABLE "+staging+"; CREATE TABLE "+staging+" LIKE "+live+"; TRUNCATE "+staging+"; END", "CALL "+procedure+"()")
	} else {
		d.run("CREATE OR REPLACE TABLE " + staging + " LIKE " + live)
	}
	create := len(g.out)
	d.run(d.insertValues(&copied), d.insertValues(&copied))
	fill := len(g.out)
	d.run("RENAME TABLE "+live+" TO "+old+", "+staging+" TO "+live+", "+old+" TO "+staging, "DROP TABLE "+staging)
	return []Batch{{Stmts: g.out[:create]}, {Rows: true, Stmts: g.out[create:fill]}, {Stmts: g.out[fill:]}}
}
