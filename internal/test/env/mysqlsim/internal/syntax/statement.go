package syntax

import (
	"strings"

	"github.com/go-mysql-org/go-mysql/mysql"

	"cdcd/internal/test/env/mysqlsim/internal/catalog"
	"cdcd/internal/test/env/mysqlsim/internal/sqlerr"
)

// Parse parses statements that are separated by semicolons. It aborts as package sqlerr describes.
func Parse(d catalog.Dialect, input string) (statements []Statement) {
	p := &parser{dialect: d, input: input}
	p.next()
	if p.kind == endToken {
		sqlerr.Raise(mysql.ER_EMPTY_QUERY)
	}
	for start := 0; p.kind != endToken; {
		node := p.statement()
		statements = append(statements, Statement{Text: strings.TrimSpace(input[start:p.start]), Node: node})
		start = p.end
		if p.kind != endToken {
			p.expect(";")
		}
	}
	return statements
}

func (p *parser) statement() any {
	switch {
	case p.peek("SELECT", "("):
		return p.query()
	case p.accept("WITH RECURSIVE labels"):
		return p.labels()
	case p.accept("SHOW"):
		return p.show()
	case p.accept("SET"):
		return p.set()
	case p.accept("INSERT INTO"):
		return p.insert()
	case p.accept("UPDATE"):
		return p.update()
	case p.accept("DELETE FROM"):
		return &Update{Table: p.tableName(), Filter: p.filter()}
	case p.acceptAny("EXPLAIN FORMAT = TRADITIONAL", "EXPLAIN") != "":
		return Explain{p.query()}
	case p.acceptAny("BEGIN", "START TRANSACTION") != "":
		return p.begin()
	case p.accept("CREATE DATABASE"):
		return CreateDatabase{IfNotExists: p.accept("IF NOT EXISTS"), Name: p.identifier(), Charset: p.charset()}
	case p.accept("DROP DATABASE"):
		return DropDatabase{IfExists: p.accept("IF EXISTS"), Name: p.identifier()}
	case p.accept("CREATE TABLE"):
		return p.createTable()
	case p.accept("ALTER TABLE"):
		return p.alterTable()
	case p.accept("DROP TABLE"):
		return DropTables{IfExists: p.accept("IF EXISTS"), Tables: commaList(p, p.tableName)}
	case p.accept("RENAME TABLE"):
		return p.renameTables()
	case p.acceptAny("TRUNCATE TABLE", "TRUNCATE") != "":
		return Truncate{p.tableName()}
	}
	return p.command()
}

func (p *parser) command() any {
	if keywords := p.acceptAny("USE", "SAVEPOINT", "ROLLBACK TO SAVEPOINT", "ROLLBACK TO", "RELEASE SAVEPOINT",
		"KILL QUERY", "KILL CONNECTION", "KILL", "PURGE BINARY LOGS TO"); keywords != "" {
		return Command{keywords, p.expectKind(wordToken, quotedToken, stringToken, numberToken)}
	}
	if keywords := p.acceptAny("COMMIT", "ROLLBACK", "FLUSH BINARY LOGS", "FLUSH LOGS", "FLUSH TABLES WITH READ LOCK",
		"UNLOCK TABLES", "LOCK TABLES FOR BACKUP", "XA RECOVER"); keywords != "" {
		return Command{Keywords: keywords}
	}
	var locks LockTables
	switch p.expect("XA", "FLUSH TABLES", "LOCK TABLES", "LOCK TABLE") {
	case "XA":
		return p.xa()
	case "FLUSH TABLES":
		locks.Read = commaList(p, p.tableName)
		p.expect("WITH READ LOCK")
	default:
		for more := true; more; more = p.accept(",") {
			name := p.tableName()
			if p.expect("READ", "WRITE") == "READ" {
				locks.Read = append(locks.Read, name)
			} else {
				locks.Write = append(locks.Write, name)
			}
		}
	}
	return locks
}

func (p *parser) begin() (s Begin) {
	for more := true; more; more = p.accept(",") {
		if p.accept("WITH CONSISTENT SNAPSHOT") {
			s.Snapshot = true
		} else {
			s.Access = p.acceptAny("READ ONLY", "READ WRITE")
		}
	}
	return s
}

func (p *parser) xa() XA {
	s := XA{Verb: p.expect("START", "END", "PREPARE", "COMMIT", "ROLLBACK"), XID: XID{Global: p.expectKind(stringToken), Format: 1}}
	if p.accept(",") {
		s.XID.Branch = p.expectKind(stringToken)
	}
	if p.accept(",") {
		s.XID.Format = p.integer()
	}
	s.OnePhase = s.Verb == "COMMIT" && p.accept("ONE PHASE")
	return s
}

func (p *parser) set() any {
	scope := p.acceptAny("SESSION TRANSACTION", "TRANSACTION")
	if scope == "" {
		return Set(commaList(p, p.setting))
	}
	s := SetTransaction{Session: scope != "TRANSACTION"}
	for more := true; more; more = p.accept(",") {
		if p.accept("ISOLATION LEVEL") {
			s.Isolation = p.expect("REPEATABLE READ", "READ COMMITTED", "READ UNCOMMITTED")
		} else {
			s.Access = p.expect("READ ONLY", "READ WRITE")
		}
	}
	return s
}

// setting parses an assignment of SET. Its expression is nil for DEFAULT.
func (p *parser) setting() (a Assignment) {
	switch {
	case p.accept("NAMES"):
		return Assignment{Name: "character_set_client", Expr: &Expr{Value: catalog.Text(p.expect("utf8mb4"))}}
	case p.accept("@"):
		v := p.variable()
		a.Name, a.Global = v.Name, v.Global
	default:
		a.Global = p.acceptAny("GLOBAL", "SESSION") == "GLOBAL"
		a.Name = strings.ToLower(p.identifier())
	}
	p.expect("=")
	if p.accept("DEFAULT") {
		return a
	}
	if a.Expr = p.expr(); a.Expr.Kind == Column {
		a.Expr = &Expr{Value: catalog.Text(a.Expr.Name)}
	}
	return a
}

func (p *parser) show() *Show {
	s := &Show{Global: p.acceptAny("GLOBAL", "SESSION") == "GLOBAL"}
	s.Subject = p.expect("VARIABLES", "STATUS", "CREATE TABLE", "COLUMNS FROM", "TABLES", "DATABASES", "GRANTS", "WARNINGS",
		"PROCESSLIST", "FULL PROCESSLIST", "BINARY LOGS", "BINARY LOG STATUS", "MASTER STATUS", "BINLOG EVENTS",
		"REPLICAS", "SLAVE HOSTS", "REPLICA STATUS", "SLAVE STATUS", "ALL SLAVES STATUS")
	switch s.Subject {
	case "CREATE TABLE", "COLUMNS FROM":
		s.Table = p.tableName()
	case "TABLES":
		if p.acceptAny("FROM", "IN") != "" {
			s.Table.Database = p.identifier()
		}
	case "BINLOG EVENTS":
		if p.accept("IN") {
			s.File = p.expectKind(stringToken)
		}
		if p.accept("FROM") {
			s.Position = p.integer()
		}
	}
	if p.accept("LIKE") {
		s.Like = p.operand()
	}
	s.Filter = p.filter()
	return s
}
