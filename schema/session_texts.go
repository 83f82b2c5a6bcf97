package schema

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
)

// texts holds the possible values of the variables and prepared statements from which a script
// builds SQL. A key is a lower-case name, after @ for a user variable, ? for a prepared
// statement and ?? for its context. An unknown value has no entry.
type texts map[string][]string

// The limits of texts. A value beyond them is unknown.
const (
	maxTexts        = 256
	maxAlternatives = 8
	maxTextBytes    = 64 << 10
	maxTextTokens   = 4096
)

func preparedName(t token) string { return "?" + strings.ToLower(t.text) }

// parsingContext returns the default database and the SQL mode, which a prepared statement retains.
func (s *Session) parsingContext() []string {
	return []string{fmt.Sprintf("%d %s", s.sqlMode(), s.database)}
}

// findPrepared returns the possible texts of a prepared statement, or nil if they are unknown or
// were prepared in another context.
func (s *Session) findPrepared(name token) []string {
	if !slices.Equal(s.texts["?"+preparedName(name)], s.parsingContext()) {
		return nil
	}
	return s.texts[preparedName(name)]
}

func (t texts) set(name string, values []string) {
	delete(t, name)
	if len(values) == 0 {
		return
	}
	if len(t) >= maxTexts {
		clear(t)
	}
	t[name] = values
}

// replaceLocals replaces the local variables of t with those of other.
func (t texts) replaceLocals(other texts) {
	isLocal := func(name string) bool { return !strings.HasPrefix(name, "@") && !strings.HasPrefix(name, "?") }
	maps.DeleteFunc(t, func(name string, _ []string) bool { return isLocal(name) })
	for name, values := range other {
		if isLocal(name) {
			t[name] = values
		}
	}
}

// union returns the values of both lists, or nil if one is unknown.
func union(a, b []string) []string {
	all := slices.Compact(slices.Sorted(slices.Values(slices.Concat(a, b))))
	if len(a) == 0 || len(b) == 0 || len(all) > maxAlternatives {
		return nil
	}
	return all
}

// cutAt returns the tokens before the first of the keywords outside parentheses.
func cutAt(tokens []token, keywords ...string) []token {
	for _, keyword := range keywords {
		if i := indexKeywords(tokens, keyword); i >= 0 {
			tokens = tokens[:i]
		}
	}
	return tokens
}

// leadingVariable returns the name of the user variable or local variable that tokens begin with.
func leadingVariable(tokens []token) (name string, rest []token) {
	n := min(1, len(tokens))
	if startsWith(tokens, "@") {
		n = min(2, len(tokens))
	}
	return variableName(tokens[:n]), tokens[n:]
}

// assignTexts records the values that a statement assigns.
func (s *Session) assignTexts(tokens []token) {
	switch into := indexKeywords(tokens, "INTO"); {
	case tokens[0].is("SET"):
		s.assignItems(splitItems(tokens[1:]))
		return
	case tokens[0].is("PREPARE") && len(tokens) > 3:
		s.texts.set(preparedName(tokens[1]), s.evaluateText(tokens[3:]))
		s.texts.set("?"+preparedName(tokens[1]), s.parsingContext())
	case tokens[0].is("DECLARE"):
		value := s.evaluateText(tokens[min(len(cutAt(tokens, "DEFAULT"))+1, len(tokens)):])
		for _, item := range splitItems(tokens[1:]) {
			name, _ := leadingVariable(item)
			s.texts.set(name, value)
		}
	case tokens[0].isAny("SELECT", "FETCH") && into > 0:
		s.assignSelected(tokens, into)
	case tokens[0].isAny("GET", "LOAD"), into > 0 && tokens[0].isAny("WITH", "TABLE", "VALUES", "("):
		clear(s.texts)
	}
	if object, _ := cutObjectType(tokens); object.kind == tokenEnd && !tokens[0].isAny("BEGIN", "IF") { // a program assigns only when it runs
		s.forgetAssigned(tokens)
	}
}

// assignItems records the assignments of SET. A variable is unknown to the later ones, because only
// a stored program performs them one after another.
func (s *Session) assignItems(items [][]token) {
	assigned := texts{}
	for _, item := range items {
		if at := indexKeywords(item, "="); at > 0 {
			s.forgetAssigned(item[at:])
			name := strings.TrimSuffix(variableName(item[:at]), ":")
			assigned[name] = s.evaluateText(item[at+1:])
			delete(s.texts, name)
		}
	}
	for name, values := range assigned {
		s.texts.set(name, values)
	}
}

// forgetAssigned forgets the user variables that expressions assign with :=.
func (s *Session) forgetAssigned(tokens []token) {
	for i, t := range tokens {
		if t.is(":") && i >= 2 && tokens[i-2].is("@") {
			delete(s.texts, variableName(tokens[i-2:i]))
		}
	}
}

// assignSelected records the values of SELECT ... INTO.
func (s *Session) assignSelected(tokens []token, into int) {
	selected := splitItems(cutAt(tokens[1:], "INTO", "FROM"))
	aggregates := containsAny(cutAt(tokens, "FROM"), "COUNT")
	oneRow := aggregates || len(cutAt(tokens, "FROM", "WHERE")) == len(tokens)
	assigned := texts{}
	for i, item := range splitItems(cutAt(tokens[into+1:], "FROM")) {
		name, _ := leadingVariable(item)
		assigned[name] = nil
		if i < len(selected) && tokens[0].is("SELECT") {
			assigned[name] = s.evaluateText(selected[i])
		}
		if !oneRow { // without a row, the variable keeps its value
			assigned[name] = union(assigned[name], s.texts[name])
		}
	}
	for name, values := range assigned {
		s.texts.set(name, values)
	}
}

// evaluateText returns the possible values of a string expression, or nil if they are unknown.
func (s *Session) evaluateText(tokens []token) []string {
	if len(tokens) == 0 || len(tokens) > maxTextTokens {
		return nil
	}
	switch name, rest := leadingVariable(tokens); {
	case !slices.ContainsFunc(tokens, func(t token) bool { return t.kind != tokenString }):
		var text strings.Builder
		for _, t := range tokens {
			text.WriteString(t.stringValue(s.sqlMode()))
		}
		return []string{text.String()}
	case len(tokens) == 1 && isPlainInteger(tokens[0]):
		return []string{tokens[0].text}
	case len(rest) == 0:
		return s.texts[name]
	case parenLen(tokens) == len(tokens):
		return s.evaluateText(tokens[1 : len(tokens)-1])
	case tokens[0].is("SELECT") && indexKeywords(tokens, "UNION") < 0:
		return s.evaluateText(cutAt(tokens[1:], "FROM"))
	case tokens[0].is("CASE") && tokens[len(tokens)-1].is("END"):
		return s.evaluateCase(tokens[1 : len(tokens)-1])
	case parenLen(tokens[1:]) == len(tokens)-1:
		return s.evaluateCall(tokens[0], splitItems(tokens[2:len(tokens)-1]))
	}
	return nil
}

// isPlainInteger reports whether t is a number that converts to a string unchanged.
func isPlainInteger(t token) bool {
	n, err := strconv.Atoi(t.text)
	return t.kind == tokenNumber && err == nil && strconv.Itoa(n) == t.text
}

// evaluateCase evaluates the tokens between CASE and END.
func (s *Session) evaluateCase(tokens []token) []string {
	last := indexKeywords(tokens, "ELSE")
	if last < 0 || indexKeywords(tokens, "CASE") >= 0 {
		return nil
	}
	values := s.evaluateText(tokens[last+1:])
	for tokens = tokens[:last]; values != nil && indexKeywords(tokens, "THEN") >= 0; {
		tokens = tokens[indexKeywords(tokens, "THEN")+1:]
		values = union(values, s.evaluateText(cutAt(tokens, "WHEN")))
	}
	return values
}

func (s *Session) evaluateCall(function token, arguments [][]token) []string {
	switch {
	case function.is("IF") && len(arguments) == 3:
		return union(s.evaluateText(arguments[1]), s.evaluateText(arguments[2]))
	case function.isAny("DATABASE", "SCHEMA") && s.database != "":
		return []string{s.database}
	case !function.is("CONCAT"):
		return nil
	}
	values := []string{""}
	for _, argument := range arguments {
		var longer []string
		for _, suffix := range s.evaluateText(argument) {
			for _, prefix := range values {
				if len(longer) == maxAlternatives || len(prefix)+len(suffix) > maxTextBytes {
					return nil
				}
				longer = append(longer, prefix+suffix)
			}
		}
		values = longer
	}
	return values
}
