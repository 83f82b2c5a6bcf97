package syntax

import (
	"fmt"
	"strings"

	"github.com/go-mysql-org/go-mysql/mysql"

	"cdcd/internal/test/env/mysqlsim/internal/catalog"
	"cdcd/internal/test/env/mysqlsim/internal/codec"
)

// codecType parses a type of package codec.
func (p *parser) codecType() catalog.Type {
	name := strings.ToLower(p.expectKind(wordToken))
	var args []string
	start := p.start
	if p.peek("(") {
		args = parenthesized(p, p.next)
	}
	text, unsigned := name+strings.TrimSpace(p.input[start:p.start]), p.peek("UNSIGNED")
	if p.accept("UNSIGNED") {
		text += " unsigned"
	}
	switch {
	case p.dialect.MariaDB && name == "json":
		return catalog.Type{Name: "longtext", Code: mysql.MYSQL_TYPE_BLOB, Size: 4}
	case p.dialect.MariaDB && name == "vector": // as in MariaDB 11.8
		name, args = "varbinary", []string{fmt.Sprint(4 * catalog.Text(args[0]).Int())}
	}
	return catalog.Type{Name: text, Codec: codec.New(name, args, unsigned)}
}

// Labels is the recursive query with which cdcd lists the labels of an ENUM or SET column.
type Labels struct {
	Table  catalog.Name
	Column string
}

// labels reads only the first column and table that the query selects from.
func (p *parser) labels() (n Labels) {
	for p.kind != endToken && !p.accept("FROM") {
		n.Column = p.next()
	}
	n.Table = p.tableName()
	for p.kind != endToken && !p.peek(";") {
		p.next()
	}
	return n
}
