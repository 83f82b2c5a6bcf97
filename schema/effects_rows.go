package schema

import (
	"slices"
	"strings"
)

// maxSparse limits the tokens kept from a DML statement, which may contain a million rows.
const maxSparse = 1 << 14

// sparseTokens tokenizes a DML statement. To save memory it omits literals and the commas
// between them, and keeps names and function calls. The second result is false if it stopped at
// maxSparse tokens.
func (l *lexer) sparseTokens() (tokens []token, complete bool) {
	for t := l.next(); t.kind != tokenEnd; t = l.next() {
		last := len(tokens) - 1
		if t.kind == tokenWord && last >= 0 && tokens[last].is(".") && tokens[last].to == t.from {
			t.kind = tokenName // a keyword directly after a dot is a name
		}
		switch {
		case t.kind == tokenString, t.kind == tokenNumber, t.isAny("NULL", "DEFAULT"), t.kind == tokenOp && !t.isAny("(", ")", ",", ".", "=", "{", ";"):
			continue
		case t.is(",") && last >= 0 && tokens[last].isAny(",", "("):
			continue
		case t.is(")") && last > 0 && tokens[last].is("(") && !tokens[last-1].isName():
			tokens = tokens[:last]
			continue
		case len(tokens) == maxSparse:
			return tokens, false
		}
		tokens = append(tokens, t)
	}
	return tokens, true
}

// rowEffects returns the tables that a DML statement may change, which include all joined
// tables of a multi-table statement. A table whose name cannot be determined appears as an
// empty ID.
func rowEffects(tokens []token, database string) Effects {
	e := Effects{Rows: true}
	cteNames := map[string]bool{} // the names of common table expressions
	// Skip MariaDB's ANALYZE [FORMAT=JSON] prefix, which runs the DML statement that follows.
	if startsWith(tokens, "ANALYZE") {
		tokens = tokens[max(slices.IndexFunc(tokens, func(t token) bool { return verbs[strings.ToUpper(t.text)] == changesRows }), 0):]
	}
	tokens = skipAny(tokens, "(")
	if startsWith(tokens, "WITH") {
		tokens = afterWith(tokens, cteNames, &e)
	}
	if len(tokens) == 0 || tokens[0].isAny("SELECT", "DO", "CALL", "WITH") {
		// A statement such as SELECT or DO is in the binlog only if a stored function that it
		// called changed rows.
		e.Calls = true
		return e
	}
	verb, rest := tokens[0], tokens[1:]
	rest = skipAny(rest, "LOW_PRIORITY", "HIGH_PRIORITY", "DELAYED", "QUICK", "IGNORE")
	switch {
	case verb.isAny("INSERT", "REPLACE"):
		rest = skipAny(rest, "INTO", ".")
		id, n := nameAt(rest, database)
		e.Tables, rest = []ID{id}, rest[n:]
		if startsWith(rest, "(") && !startsWith(rest[1:], "SELECT") { // the column list of the INSERT, not a function call
			rest = rest[1:]
		}
	case verb.is("LOAD"):
		i := indexAny(rest, "TABLE")
		id, n := nameAt(rest[i+1:], database)
		e.Tables, rest = []ID{id}, rest[i+1+n:]
		if startsWith(rest, "(") {
			rest = rest[1:]
		}
	case verb.is("DELETE"):
		e.Tables = tableReferences(deletedFrom(rest), database, cteNames)
	default:
		e.Tables = tableReferences(rest, database, cteNames)
	}
	if len(e.Tables) == 0 {
		e.Tables = []ID{{}}
	}
	e.Calls = e.Calls || mayCallStoredFunction(rest)
	return e
}

// afterWith returns the tokens after a WITH clause, and adds the clause's common table
// expression names to the names map.
func afterWith(tokens []token, names map[string]bool, e *Effects) []token {
	name := ""
	for i := 1; i < len(tokens); i++ {
		switch t := tokens[i]; {
		case t.is("("): // a column list or a subquery
			end := min(i+closingParen(tokens[i:]), len(tokens))
			e.Calls = e.Calls || (tokens[i-1].is("AS") && mayCallStoredFunction(tokens[i:end]))
			i = end
		case t.is("AS"):
			names[strings.ToLower(name)] = true
		case t.isAny("UPDATE", "DELETE", "INSERT", "REPLACE", "SELECT"):
			return tokens[i:]
		case t.isName():
			name = t.text
		}
	}
	return nil
}

// deletedFrom returns the rest of a DELETE statement, starting at its table list. The list
// normally follows FROM. In "DELETE FROM t USING ...", it follows USING.
func deletedFrom(tokens []token) []token {
	i := indexAny(tokens, "FROM")
	from := tokens[i+1:]
	if i > 0 {
		return from
	}
	for j, t := range from {
		if t.isAny("WHERE", "JOIN", "ORDER", "LIMIT", "RETURNING") {
			break
		}
		if t.is("USING") {
			return from[j+1:]
		}
	}
	return from
}

// tableReferences parses the table references of an UPDATE or DELETE. It returns an empty ID
// for a reference that it cannot parse.
func tableReferences(tokens []token, database string, cteNames map[string]bool) (tables []ID) {
	expected := true
	for i := 0; i < len(tokens); i++ {
		t := tokens[i]
		switch {
		case t.isAny("SET", "WHERE", "ORDER", "LIMIT", "RETURNING", ";"):
			return tables
		case t.isAny(",", "JOIN", "STRAIGHT_JOIN"):
			expected = true
		case t.is("(") && (!expected || (i+1 < len(tokens) && tokens[i+1].isAny("SELECT", "WITH", "VALUES", "TABLE"))):
			i += closingParen(tokens[i:]) // skip a condition, a name list or a subquery
			expected = false
		case expected && !t.isAny("(", ")", "LATERAL"):
			if t.is(".") { // .t is in the current database, and t may be a keyword
				i++
			}
			id, n := nameAt(tokens[i:], database)
			if n != 1 || !cteNames[strings.ToLower(id.Name)] {
				tables = append(tables, id)
			}
			i += max(n, 1) - 1
			expected = false
		}
	}
	return tables
}

// closingParen returns the index of the parenthesis that closes tokens[0].
func closingParen(tokens []token) int {
	depth := 0
	for i, t := range tokens {
		if depth += depthDelta(t); depth == 0 {
			return i
		}
	}
	return len(tokens)
}

// mayCallStoredFunction reports whether tokens contain a name that is followed by a parenthesis
// and is not a built-in.
func mayCallStoredFunction(tokens []token) bool {
	for i := 1; i < len(tokens); i++ {
		if !tokens[i].is("(") || !tokens[i-1].isName() {
			continue
		}
		if tokens[i-1].kind == tokenName || (i > 1 && tokens[i-2].is(".")) || !isBuiltin(tokens[i-1].text) {
			return true
		}
	}
	return false
}

// isBuiltin reports whether word is an SQL keyword or a built-in function that changes no
// table.
func isBuiltin(word string) bool {
	_, found := slices.BinarySearch(builtinWords, strings.ToUpper(word))
	return found
}

var builtinWords = slices.Sorted(strings.FieldsSeq(`
	ALL AND ANY AS BETWEEN BY CASE CHECK DISTINCT DIV DUPLICATE ELSE END ESCAPE EXCEPT EXISTS FOR FROM HAVING IN INDEX
	INTERSECT INTERVAL INTO IS JOIN KEY LIKE LIMIT MINUS MOD NOT OFFSET ON OR ORDER OVER PARTITION REGEXP RETURNING RLIKE ROW
	SELECT SET SOME SOUNDS STRAIGHT_JOIN TABLE THEN UNION UPDATE USING VALUE VALUES WHEN WHERE WITH XOR
	BIGINT BINARY BIT CHAR CHARACTER DATE DATETIME DEC DECIMAL DOUBLE FLOAT INT INTEGER NCHAR NUMERIC SIGNED TIME TIMESTAMP
	UNSIGNED VARCHAR YEAR
	ABS ACOS ADDDATE ADDTIME AES_DECRYPT AES_ENCRYPT ANY_VALUE ASCII ASIN ATAN ATAN2 AVG BENCHMARK BIN BIN_TO_UUID BIT_AND
	BIT_COUNT BIT_LENGTH BIT_OR BIT_XOR CAST CEIL CEILING CHAR_LENGTH CHARACTER_LENGTH CHARSET CHR COALESCE COERCIBILITY COLLATION
	COMPRESS CONCAT CONCAT_WS CONNECTION_ID CONV CONVERT CONVERT_TZ COS COT COUNT CRC32 CRC32C CUME_DIST CURDATE CURRENT_DATE
	CURRENT_ROLE CURRENT_TIME CURRENT_TIMESTAMP CURRENT_USER CURTIME DATABASE DATE_ADD DATE_FORMAT DATE_SUB DATEDIFF DAY DAYNAME
	DAYOFMONTH DAYOFWEEK DAYOFYEAR DECODE DEFAULT DEGREES DENSE_RANK ELT EXP EXPORT_SET EXTRACT EXTRACTVALUE FIELD FIND_IN_SET
	FIRST_VALUE FLOOR FORMAT FORMAT_BYTES FOUND_ROWS FROM_BASE64 FROM_DAYS FROM_UNIXTIME GET_FORMAT GET_LOCK GREATEST GROUP_CONCAT
	GROUPING HEX HOUR IF IFNULL INET6_ATON INET6_NTOA INET_ATON INET_NTOA INSERT INSTR IS_FREE_LOCK IS_IPV4 IS_IPV6 IS_USED_LOCK
	IS_UUID ISNULL JSON_ARRAY JSON_ARRAY_APPEND JSON_ARRAY_INSERT JSON_ARRAYAGG JSON_COMPACT JSON_CONTAINS JSON_CONTAINS_PATH
	JSON_DEPTH JSON_EXISTS JSON_EXTRACT JSON_INSERT JSON_KEYS JSON_LENGTH JSON_MERGE JSON_MERGE_PATCH JSON_MERGE_PRESERVE
	JSON_OBJECT JSON_OBJECTAGG JSON_OVERLAPS JSON_PRETTY JSON_QUERY JSON_QUOTE JSON_REMOVE JSON_REPLACE JSON_SEARCH JSON_SET
	JSON_TABLE JSON_TYPE JSON_UNQUOTE JSON_VALID JSON_VALUE LAG LAST_DAY LAST_INSERT_ID LAST_VALUE LASTVAL LCASE LEAD LEAST LEFT
	LENGTH LN LOCALTIME LOCALTIMESTAMP LOCATE LOG LOG10 LOG2 LOWER LPAD LTRIM MAKE_SET MAKEDATE MAKETIME MAX MD5 MICROSECOND MID MIN
	MINUTE MONTH MONTHNAME NAME_CONST NEXTVAL NOW NTH_VALUE NTILE NULLIF NVL NVL2 OCT OCTET_LENGTH ORD PERCENT_RANK PERIOD_ADD
	PERIOD_DIFF PI POSITION POW POWER QUARTER QUOTE RADIANS RAND RANDOM_BYTES RANK REGEXP_INSTR REGEXP_LIKE REGEXP_REPLACE
	REGEXP_SUBSTR RELEASE_ALL_LOCKS RELEASE_LOCK REPEAT REPLACE REVERSE RIGHT ROUND ROW_COUNT ROW_NUMBER RPAD RTRIM SCHEMA
	SEC_TO_TIME SECOND SESSION_USER SHA SHA1 SHA2 SIGN SIN SLEEP SOUNDEX SPACE SQRT STD STDDEV STDDEV_POP STDDEV_SAMP STR_TO_DATE
	STRCMP SUBDATE SUBSTR SUBSTRING SUBSTRING_INDEX SUBTIME SUM SYSDATE SYSTEM_USER TAN TIME_FORMAT TIME_TO_SEC TIMEDIFF
	TIMESTAMPADD TIMESTAMPDIFF TO_BASE64 TO_CHAR TO_DAYS TO_SECONDS TRIM TRUNCATE UCASE UNCOMPRESS UNCOMPRESSED_LENGTH UNHEX
	UNIX_TIMESTAMP UPDATEXML UPPER USER UTC_DATE UTC_TIME UTC_TIMESTAMP UUID UUID_SHORT UUID_TO_BIN VAR_POP VAR_SAMP VARIANCE
	VERSION WEEK WEEKDAY WEEKOFYEAR WEIGHT_STRING YEARWEEK`))
