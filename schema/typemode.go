package schema

import "strings"

// The sql_mode bits that change the meaning of type names. They are the same in MariaDB and
// MySQL 5.7. Later MySQL versions have neither mode. Source: MariaDB sql/sql_class.h.
const (
	modeOracle = 1 << 9
	modeMaxDB  = 1 << 12
)

// standardType returns the upper-case name of the column type that the tokens start with. It
// translates the type names of sql_mode=ORACLE and MAXDB. MariaDB may qualify a type with its
// dialect, as in oracle_schema.DATE, so the second result is the number of tokens before the
// name. Source: MariaDB sql/sql_schema.cc, and sql/sql_yacc.yy, rule "field_type_all".
func (r *rewriter) standardType(tokens []token) (name string, before int) {
	oracle, maxDB := r.oracle, r.mode&modeMaxDB != 0
	if nameLen(tokens) == 3 {
		qualifier := strings.ToUpper(tokens[0].text)
		if qualifier != "MARIADB_SCHEMA" && qualifier != "ORACLE_SCHEMA" && qualifier != "MAXDB_SCHEMA" {
			return "", 0
		}
		oracle, maxDB, before = qualifier == "ORACLE_SCHEMA", qualifier == "MAXDB_SCHEMA", 2
	}
	if len(tokens) == before || !tokens[before].isName() {
		return "", 0
	}
	name = strings.ToUpper(tokens[before].text)
	if name == "SQL_TSI_YEAR" {
		name = "YEAR"
	}
	if (name == "DATE" && oracle) || (name == "TIMESTAMP" && maxDB && !oracle) {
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
