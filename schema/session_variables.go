package schema

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"cdcd/internal/base/sqlscan"
)

// The system variables that affect a [Session].
const (
	modeVariable        = "sql_mode"
	logBinVariable      = "sql_log_bin"
	formatVariable      = "binlog_format"
	imageVariable       = "binlog_row_image"
	foreignKeysVariable = "foreign_key_checks"
	timestampsVariable  = "explicit_defaults_for_timestamp"
)

func (t *Tracker) defaultVariables() map[string]string {
	v := map[string]string{modeVariable: "", logBinVariable: "1", formatVariable: "ROW", imageVariable: "FULL", foreignKeysVariable: "1", timestampsVariable: "1"}
	if t.serverOlderThan(8, 0, 2) || (t.flavor == FlavorMariaDB && t.serverOlderThan(10, 10, 0)) {
		v[timestampsVariable] = "0"
	}
	return v
}

func (s *Session) isOff(variable string) bool { return s.hasValue(variable, "0", "OFF", "FALSE") }

func (s *Session) hasValue(variable string, values ...string) bool {
	return slices.Contains(values, strings.ToUpper(s.variables[variable]))
}

// sessionSettings holds the effects of the system variables on DDL and the binlog.
type sessionSettings struct {
	mode                                                            uint64
	binlogOff, statementFormat, partialRowImage, implicitTimestamps bool
}

func (s *Session) settings() sessionSettings {
	return sessionSettings{
		mode: s.sqlMode(), binlogOff: s.isOff(logBinVariable), implicitTimestamps: s.isOff(timestampsVariable),
		statementFormat: !s.hasValue(formatVariable, "ROW", "2"), partialRowImage: !s.hasValue(imageVariable, "FULL", "2"),
	}
}

// sqlMode returns the bits of sql_mode that affect DDL.
func (s *Session) sqlMode() uint64 {
	if bits, err := strconv.ParseUint(s.variables[modeVariable], 10, 64); err == nil {
		return bits
	}
	return parseModeNames(s.variables[modeVariable])
}

func parseModeNames(names string) (bits uint64) {
	for name := range strings.SplitSeq(strings.ToUpper(names), ",") {
		switch strings.TrimSpace(name) {
		case "ANSI_QUOTES", "ANSI", "DB2", "MSSQL", "POSTGRESQL":
			bits |= modeAnsiQuotes
		case "NO_BACKSLASH_ESCAPES":
			bits |= modeNoBackslashEscapes
		case "ORACLE":
			bits |= modeAnsiQuotes | modeOracle
		case "MAXDB":
			bits |= modeAnsiQuotes | modeMaxDB
		}
	}
	return bits
}

// setVariables applies the assignments of a SET statement.
func (s *Session) setVariables(tokens []token) error {
	defaults, global := s.tracker.defaultVariables(), false
	for _, item := range splitItems(tokens) {
		if len(item) > 0 && item[0].isAny("GLOBAL", "PERSIST", "PERSIST_ONLY", "SESSION", "LOCAL") {
			global, item = !item[0].isAny("SESSION", "LOCAL"), item[1:] // a scope also applies to the later assignments
		}
		at := indexKeywords(item, "=")
		if at < 1 || (global && !item[0].is("@")) {
			continue
		}
		name := strings.TrimSuffix(variableName(item[:at]), ":")
		value, known := s.evaluate(item[at+1:])
		switch initial, affectsSession := defaults[name]; {
		case startsWith(item[at+1:], "DEFAULT"):
			s.variables[name] = initial
		case known:
			s.variables[name] = value
		case name == foreignKeysVariable:
			s.variables[name] = "0" // this only skips a validation
		case name == modeVariable && s.sqlMode() == 0 && !slices.ContainsFunc(item, func(t token) bool { return parseModeNames(t.text) != 0 }):
			// Neither the old value nor the expression names a mode that affects DDL.
		case affectsSession:
			return fmt.Errorf("cannot evaluate the new value of %s; assign a constant", name)
		default:
			delete(s.variables, name)
		}
	}
	return nil
}

// splitItems splits tokens at their top-level commas.
func splitItems(tokens []token) (items [][]token) {
	for {
		item, rest := cutItem(tokens)
		items = append(items, item)
		if len(rest) == 0 {
			return items
		}
		tokens = rest[1:]
	}
}

// variableName returns the key of a variable in Session.variables.
func variableName(tokens []token) string {
	var text strings.Builder
	for _, t := range tokens {
		text.WriteString(strings.ToLower(t.text))
	}
	return strings.TrimPrefix(strings.TrimPrefix(strings.TrimPrefix(text.String(), "@@"), "session."), "local.")
}

// maxVariableBytes limits the inputs of a function, so that repeated calls cannot exhaust memory.
const maxVariableBytes = 1024

// evaluate computes the expressions with which scripts save, edit and restore a variable.
func (s *Session) evaluate(tokens []token) (value string, known bool) {
	switch {
	case len(tokens) == 0 || len(tokens) > maxVariableBytes:
		return "", false
	case len(tokens) == 1:
		return tokens[0].text, true
	case tokens[0].is("@"):
		name, global := strings.CutPrefix(variableName(tokens), "global.")
		value, known = s.variables[name]
		if global {
			value, known = s.tracker.defaultVariables()[name]
		}
		return value, known
	case tokens[0].is("SELECT"):
		return s.evaluate(tokens[1:])
	case parenLen(tokens) == len(tokens):
		return s.evaluate(tokens[1 : len(tokens)-1])
	case parenLen(tokens[1:]) != len(tokens)-1:
		return "", false
	}
	var args []string
	for _, item := range splitItems(tokens[2 : len(tokens)-1]) {
		if value, known = s.evaluate(item); !known || len(value) > maxVariableBytes {
			return "", false
		}
		args = append(args, value)
	}
	switch {
	case tokens[0].is("CONCAT_WS"):
		return strings.Join(args[1:], args[0]), true
	case tokens[0].is("REPLACE") && len(args) == 3:
		return strings.ReplaceAll(args[0], args[1], args[2]), true
	case tokens[0].isAny("IFNULL", "COALESCE"):
		return args[0], true
	}
	return strings.Join(args, ""), tokens[0].is("CONCAT")
}

// describeLogging stores the binlog settings of a statement in out. They include those of MariaDB's
// SET STATEMENT ... FOR.
func (s *Session) describeLogging(d DDL, out *Outcome) error {
	l, scoped := lexer{rest: d.Statement, mode: d.SQLMode}, *s
	l.rest = l.rest[:len(l.rest)-len(afterSetStatement(l).rest)]
	prefix, err := l.readTokens(true)
	if len(prefix) > 2 {
		scoped.variables = maps.Clone(s.variables)
		err = scoped.setVariables(prefix[2 : len(prefix)-1])
	}
	settings := scoped.settings()
	out.BinlogOff, out.StatementFormat, out.PartialRowImage = settings.binlogOff, settings.statementFormat, settings.partialRowImage
	return err
}

// disableNewerComments turns the executable comments that the server would skip into ordinary
// ones, as the server does before it logs a statement.
func (t *Tracker) disableNewerComments(statement string, mode uint64) string {
	if !strings.Contains(statement, "/*") {
		return statement
	}
	text := []byte(statement)
	for l := (lexer{rest: statement, mode: mode, flavor: t.flavor}); l.rest != ""; {
		if opener, digits := sqlscan.Versioned(l.rest); len(digits) >= 5 {
			v, _ := strconv.Atoi(digits[:min(len(digits), 6)])
			onlyMySQL := opener == "/*!" && v >= 50700 && v <= 99999
			if v == 99999 || v == 999999 || (onlyMySQL && t.flavor == FlavorMariaDB) || t.serverOlderThan(v/10000, v/100%100, v%100) {
				text[len(text)-len(l.rest)+len("/*")] = ' '
				_, l.rest, _ = strings.Cut(l.rest, "*/")
				continue
			}
		}
		if !l.skipSpace() && !l.skipComment() {
			l.scan()
		}
	}
	return string(text)
}
