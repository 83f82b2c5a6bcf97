package syntax

import (
	"github.com/go-mysql-org/go-mysql/mysql"

	"cdcd/internal/test/env/mysqlsim/internal/catalog"
	"cdcd/internal/test/env/mysqlsim/internal/sqlerr"
)

func (p *parser) charset() string {
	if p.acceptAny("DEFAULT CHARACTER SET", "DEFAULT CHARSET", "CHARACTER SET", "CHARSET") == "" {
		return ""
	}
	p.accept("=")
	name := p.identifier()
	if p.acceptAny("COLLATE =", "COLLATE") != "" {
		p.expect(p.dialect.Charset(name).Collation)
	}
	return name
}

func (p *parser) createTable() *CreateTable {
	s := &CreateTable{IfNotExists: p.accept("IF NOT EXISTS"), Table: p.tableName()}
	if p.accept("LIKE") {
		s.Like = p.tableName()
		return s
	}
	p.expect("(")
	for more := true; more; more = p.accept(",") {
		p.tableElement(&s.Changes)
	}
	p.expect(")")
	for {
		if name := p.charset(); name != "" {
			s.Charset = name
		} else if !p.tableOption(&s.Changes) {
			return s
		}
	}
}

func (p *parser) tableOption(c *catalog.Changes) bool {
	switch {
	case p.acceptAny("COMMENT =", "COMMENT") != "":
		c.Comment = catalog.Text(p.expectKind(stringToken))
	case p.acceptAny("ENGINE = InnoDB", "ENGINE InnoDB", "FORCE") != "":
		c.Rebuild = true
	default:
		return false
	}
	return true
}

func (p *parser) tableElement(c *catalog.Changes) {
	var name string
	switch {
	case p.peek("CONSTRAINT", "FOREIGN KEY"):
		c.AddForeignKeys = append(c.AddForeignKeys, p.foreignKey())
		return
	case p.accept("PRIMARY KEY"):
		name = catalog.Primary
	case p.acceptAny("KEY", "INDEX") == "":
		p.column(c, "", p.identifier())
		return
	case !p.peek("("):
		name = p.identifier()
	}
	c.AddIndexes = append(c.AddIndexes, catalog.Index{Name: name, Columns: parenthesized(p, p.identifier)})
}

func (p *parser) foreignKey() (k catalog.ForeignKey) {
	if p.accept("CONSTRAINT") && !p.peek("FOREIGN KEY") {
		k.Name = p.identifier()
	}
	p.expect("FOREIGN KEY")
	k.Columns = parenthesized(p, p.identifier)
	p.expect("REFERENCES")
	k.Parent, k.Referenced = p.tableName(), parenthesized(p, p.identifier)
	k.CascadesDelete, k.CascadesUpdate = p.accept("ON DELETE CASCADE"), p.accept("ON UPDATE CASCADE")
	return k
}

func (p *parser) column(c *catalog.Changes, old, name string) {
	change := catalog.ColumnChange{Old: old, New: catalog.Column{Name: name, Type: p.columnType()}}
	for {
		switch {
		case p.accept("NULL"):
		case p.accept("NOT NULL"):
			change.New.NotNull = true
		case p.accept("COMMENT"):
			change.New.Comment = p.expectKind(stringToken)
		case p.accept("DEFAULT CURRENT_TIMESTAMP"):
			change.New.DefaultNow = "CURRENT_TIMESTAMP(" + parenthesized(p, p.next)[0] + ")"
		case p.accept("DEFAULT"):
			var ok bool
			if change.New.Default, ok = p.literal(); !ok {
				panic(p.unexpected())
			}
			if !p.dialect.MariaDB && change.New.Type.Code == mysql.MYSQL_TYPE_BLOB && !change.New.Default.IsNull() {
				sqlerr.Raise(mysql.ER_BLOB_CANT_HAVE_DEFAULT, name)
			}
		case p.accept("PRIMARY KEY"):
			c.AddIndexes = append(c.AddIndexes, catalog.Index{Name: catalog.Primary, Columns: []string{name}})
		case p.accept("FIRST"):
			change.First = true
		case p.accept("AFTER"):
			change.After = p.identifier()
		default:
			c.Columns = append(c.Columns, change)
			return
		}
	}
}

func (p *parser) columnType() catalog.Type {
	if p.accept("VARCHAR") {
		return catalog.Type{Name: "varchar", Code: mysql.MYSQL_TYPE_VARCHAR, Size: parenthesized(p, p.integer)[0]}
	}
	for _, t := range []catalog.Type{
		{Name: "int", Code: mysql.MYSQL_TYPE_LONG, Size: 4},
		{Name: "bigint", Code: mysql.MYSQL_TYPE_LONGLONG, Size: 8},
		{Name: "text", Code: mysql.MYSQL_TYPE_BLOB, Size: 2},
		{Name: "mediumtext", Code: mysql.MYSQL_TYPE_BLOB, Size: 3},
		{Name: "longtext", Code: mysql.MYSQL_TYPE_BLOB, Size: 4},
	} {
		if !p.peek(t.Name+" UNSIGNED") && p.accept(t.Name) {
			return t
		}
	}
	return p.codecType()
}

func (p *parser) alterTable() *AlterTable {
	s := &AlterTable{Table: p.tableName()}
	c := &s.Changes
	for more := true; more; more = p.accept(",") {
		switch {
		case p.acceptAny("ADD COLUMN", "ADD") != "":
			p.tableElement(c)
		case p.accept("DROP FOREIGN KEY"):
			c.DropForeignKeys = append(c.DropForeignKeys, p.identifier())
		case p.accept("DROP PRIMARY KEY"):
			c.DropIndexes = append(c.DropIndexes, catalog.Primary)
		case p.acceptAny("DROP INDEX", "DROP KEY") != "":
			c.DropIndexes = append(c.DropIndexes, p.identifier())
		case p.acceptAny("DROP COLUMN", "DROP") != "":
			c.DropColumns = append(c.DropColumns, p.identifier())
		case p.acceptAny("MODIFY COLUMN", "MODIFY") != "":
			name := p.identifier()
			p.column(c, name, name)
		case p.acceptAny("CHANGE COLUMN", "CHANGE") != "":
			p.column(c, p.identifier(), p.identifier())
		case p.accept("RENAME COLUMN"):
			old := p.identifier()
			p.expect("TO")
			c.Columns = append(c.Columns, catalog.ColumnChange{Old: old, New: catalog.Column{Name: p.identifier()}})
		case p.acceptAny("RENAME TO", "RENAME AS", "RENAME") != "":
			s.RenameTo = p.tableName()
		case !p.tableOption(c):
			panic(p.unexpected())
		}
	}
	return s
}

func (p *parser) renameTables() (names RenameTables) {
	for more := true; more; more = p.accept(",") {
		old := p.tableName()
		p.expect("TO")
		names = append(names, old, p.tableName())
	}
	return names
}
