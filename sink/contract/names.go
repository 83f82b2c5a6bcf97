package contract

import (
	"regexp"
	"strings"

	"cdcd/schema"
)

// tableNamePart matches a database or table name, with or without backticks.
const tableNamePart = "(`(?:[^`]|``){1,64}`|[^`.,*\\s]{1,64})"

var (
	// namePattern matches the names that Avro, Protobuf, JSON Schema and Groovy all accept.
	namePattern      = regexp.MustCompile(`^[A-Za-z]\w{0,127}$`)
	eventTypePattern = regexp.MustCompile(`^[A-Za-z][\w.:/-]{0,254}$`)
	tableNamePattern = regexp.MustCompile(`^` + tableNamePart + `\.` + tableNamePart + `$`)
)

// nameSet holds the field names of one struct, by the result of foldName.
type nameSet map[string]string

// foldName returns the same string for names that collide in Protobuf or in generated code.
func foldName(name string) string { return strings.ToLower(strings.ReplaceAll(name, "_", "")) }

// isLiteral reports whether a condition would read the name as a value.
func isLiteral(name string) bool { return name == "null" || name == "true" || name == "false" }

// parse validates a name and adds it to the set.
func (s nameSet) parse(n *node) string {
	name := n.scalar()
	switch other := s[foldName(name)]; {
	case !namePattern.MatchString(name):
		n.fail("invalid name; start with a letter, and use up to 128 ASCII letters, digits and underscores (from accepts any column name)")
	case isLiteral(name):
		n.fail("the name %s is reserved; choose another (from accepts any column name)", name)
	case other == name:
		n.fail("duplicate name %s; rename or remove one", name)
	case other != "":
		n.fail("the names %s and %s collide in Protobuf, which ignores case and underscores; rename one", other, name)
	}
	s[foldName(name)] = name
	return name
}

// ParseTableName parses DATABASE.TABLE. Either name may be in backticks.
func ParseTableName(text string) (id schema.ID, ok bool) {
	m := tableNamePattern.FindStringSubmatch(text)
	if m == nil {
		return id, false
	}
	return schema.ID{Database: unquoteName(m[1]), Name: unquoteName(m[2])}, true
}

func parseTableName(n *node) schema.ID {
	id, ok := ParseTableName(n.scalar())
	if !ok {
		n.fail("invalid table name; write DATABASE.TABLE, with backticks around a name that contains a dot or space, as in \"shop.`a.b`\"")
	}
	if id.IsSystem() {
		n.fail("cannot publish %s, which is a system table; choose a table in another database", id)
	}
	return id
}

func unquoteName(name string) string {
	if name[0] != '`' {
		return name
	}
	return strings.ReplaceAll(name[1:len(name)-1], "``", "`")
}
