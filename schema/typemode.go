package schema

import "strings"

// The sql_mode bits that change the meaning of type names. MySQL 5.7 has the same bits, and
// later versions have neither. Source: MariaDB sql/sql_class.h.
const (
	modeOracle = 1 << 9
	modeMaxDB  = 1 << 12
)

// standardType returns the leading column type's upper-case name, translated from
// sql_mode=ORACLE or MAXDB if necessary. It also returns the number of tokens before the name,
// because MariaDB accepts and may print a qualifier that selects the dialect, as in
// oracle_schema.DATE. Source: MariaDB sql/sql_schema.cc, and sql/sql_yacc.yy, rule
// "field_type_all".
func (r *rewriter) standardType(tokens []token) (name string, before int) {
	oracle, maxDB := r.oracle, r.mode&modeMaxDB != 0
	if nameLen(tokens) == 3 {
		qualifier := strings.ToUpper(tokens[0].text)
		if qualifier != "MARIADB_SCHEMA" && qualifier != "ORACLE_SCHEMA" && qualifier != "MAXDB_SCHEMA" {
			return "", 0
		}
		oracle, maxDB, before = qualifier == "ORACLE_SCHEMA", qualifier == "MAXDB_SCHEMA", 2
	}
	if len(tokens) == before || tokens[before].kind != tokenWord {
		return "", 0
	}
	name = strings.ToUpper(tokens[before].text)
	if name == "DATE" && oracle || name == "TIMESTAMP" && maxDB {
		return "DATETIME", before
	}
	if r.oracle {
		name = oracleType(name, len(tokens) > before+1 && tokens[before+1].is("("))
	}
	return name, before
}

// oracleType maps a type name in sql_mode=ORACLE to its standard name. For some types, the
// result depends on whether a size is given.
func oracleType(name string, sized bool) string {
	switch {
	case name == "VARCHAR2":
		return "VARCHAR"
	case name == "RAW":
		return "VARBINARY"
	case name == "CLOB":
		return "LONGTEXT"
	case name == "BLOB" && !sized:
		return "LONGBLOB"
	case name == "NUMBER" && sized:
		return "DECIMAL"
	case name == "NUMBER":
		return "DOUBLE"
	}
	return name
}
