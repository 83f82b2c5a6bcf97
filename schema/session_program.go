package schema

import (
	"slices"
	"strings"
)

// procedure is a stored procedure, or a statement that may call one.
type procedure struct {
	database string  // the database in which it resolves names
	body     []token // for a stored procedure, the tokens from its name on
	source   string  // the statement that contains body
	mode     string  // the sql_mode of source
	head     lexer   // at the start of source
}

// findProcedure returns a stored procedure with its body. The catalog omits that, because tokens need
// ten times the memory of their source.
func (s *Session) findProcedure(id ID) (p procedure, known bool) {
	if p, known = s.procedures[id]; known {
		_, p.body = cutObjectType(p.head.allTokens())
	}
	return p, known
}

func lowerID(id ID) ID {
	return ID{Database: strings.ToLower(id.Database), Name: strings.ToLower(id.Name)}
}

// defineProgram handles CREATE or ALTER of a stored program.
func (s *Session) defineProgram(d DDL, statement []token) error {
	object, tokens := cutObjectType(statement)
	if statement[0].is("CREATE") && object.isAny("PROCEDURE", "PACKAGE") {
		id := tableID(tokens, s.database)
		ifNotExists := statement[len(statement)-len(tokens)-1].is("EXISTS")
		if _, exists := s.procedures[lowerID(id)]; !exists || !ifNotExists {
			head, _ := leadingTokens(d, s.tracker.flavor)
			s.procedures[lowerID(id)] = procedure{id.Database, nil, d.Statement, s.variables[modeVariable], head}
		}
		if indexKeywords(tokens, "BEGIN") < 0 {
			return nil
		}
		for i := range slices.Backward(tokens) { // DDL is valid up to the last END
			if tokens[i].is("END") {
				tokens = tokens[i:]
				break
			}
		}
	}
	for i := range tokens {
		if startsDDL(tokens[i:]) {
			return errRunOn
		}
	}
	// An ANSI dump puts the table's name in double quotes, even if the trigger's sql_mode lacks ANSI_QUOTES.
	if on := indexKeywords(tokens, "ON"); object.is("TRIGGER") && on >= 0 && !s.loading {
		return s.checkTable(tableID(tokens[on+1:], s.database))
	}
	return nil
}

const sourceCommand = "SOURCE"

// findHiddenDDL returns the value of Outcome.Hidden.
func (s *Session) findHiddenDDL(tokens []token, out *Outcome) string {
	switch object, _ := cutObjectType(tokens); {
	case tokens[0].is(sourceCommand):
		return sourceCommand
	case tokens[0].isAny("EXECUTE", "BINLOG"):
		return strings.ToUpper(tokens[0].text)
	case tokens[0].is("CALL") && s.mayRunDDL(procedure{database: s.database, body: tokens}, map[ID]bool{}, out):
		return "CALL " + tableID(tokens[1:], s.database).String()
	case object.is("EVENT") && s.mayRunDDL(procedure{database: s.database, body: tokens}, map[ID]bool{}, &Outcome{}):
		return "the event"
	case startsWith(tokens, "BEGIN", "NOT", "ATOMIC"), tokens[0].isAny("IF", "CASE", "WHILE", "REPEAT", "LOOP", "FOR"):
		return "the compound statement"
	}
	return ""
}

// mayRunDDL reports whether p, or a procedure that it calls, is unknown or contains DDL or dynamic SQL.
// It adds the tables that they write to out.
func (s *Session) mayRunDDL(p procedure, visited map[ID]bool, out *Outcome) bool {
	for i, t := range p.body {
		if t.is("EXECUTE") || startsDDL(p.body[i:]) {
			return true
		}
		out.Written = append(out.Written, s.permanentTables(p.findWritten(i))...)
		if !t.is("CALL") {
			continue
		}
		if id := lowerID(tableID(p.body[i+1:], p.database)); !visited[id] {
			visited[id] = true
			if callee, known := s.findProcedure(id); !known || s.mayRunDDL(callee, visited, out) {
				return true
			}
		}
	}
	return false
}

// findWritten returns the tables of the DML statement that starts at token i, if one does.
func (p procedure) findWritten(i int) []ID {
	statement := p.body[i:]
	// These words also name functions, and occur in clauses such as FOR UPDATE.
	if i == 0 || !statement[0].isAny("INSERT", "REPLACE", "UPDATE", "DELETE") || p.body[i-1].isAny("FOR", "KEY", "ON", "OR") || startsWith(statement[1:], "(") {
		return nil
	}
	return rowEffects(cutAt(statement, ";"), p.database).Tables
}

// step is a statement of a stored program: a simple statement, or a choice between branches.
type step struct {
	text          string
	ignoresErrors bool // a CONTINUE handler applies to the statement
	branches      [][]step
}

// maxNesting limits the depth of blocks, conditions and calls in a program.
const maxNesting = 32

// programParser parses the blocks and IF statements of a stored program. It fails at any other
// control flow, such as a loop.
type programParser struct {
	source        string
	rest          []token
	depth         int
	ignoresErrors bool
	failed        bool
}

// parseProgram parses one statement, which is usually compound.
func parseProgram(source string, tokens []token) (steps []step, ok bool) {
	p := programParser{source: source, rest: tokens}
	steps = p.parseList()
	return steps, !p.failed && len(p.rest) == 0
}

// accept consumes the keywords if they are next.
func (p *programParser) accept(keywords ...string) bool {
	found := startsWith(p.rest, keywords...)
	if found {
		p.rest = p.rest[len(keywords):]
	}
	return found
}

func (p *programParser) expect(keywords ...string) { p.failed = !p.accept(keywords...) || p.failed }

// cutBefore consumes and returns the tokens before the first keyword outside parentheses.
func (p *programParser) cutBefore(keyword string) (tokens []token) {
	tokens = cutAt(p.rest, keyword)
	p.rest = p.rest[len(tokens):]
	return tokens
}

// parseList parses the statements before the end of a block or branch.
func (p *programParser) parseList() (steps []step) {
	defer func(depth int, ignoresErrors bool) { p.depth, p.ignoresErrors = depth, ignoresErrors }(p.depth, p.ignoresErrors)
	p.depth++
	p.failed = p.failed || p.depth > maxNesting
	var leave []step // makes the block's variables unknown, because they may hide outer ones
	for !p.failed && len(p.rest) > 0 && !p.rest[0].isAny("END", "ELSE", "ELSEIF") {
		switch {
		case p.accept(";"):
		case p.accept("DECLARE", "CONTINUE", "HANDLER"):
			p.skipHandler()
			p.ignoresErrors = true
		case p.accept("DECLARE", "EXIT", "HANDLER"):
			p.skipHandler()
			steps = append(steps, step{branches: [][]step{p.parseList(), nil}})
		case p.rest[0].is("DECLARE"):
			leave = append(leave, step{text: p.sourceOf(cutAt(p.rest, ";", "DEFAULT"))})
			fallthrough
		default:
			steps = append(steps, p.parseStatement()...)
		}
	}
	return append(steps, leave...)
}

// sourceOf returns the text from the first to the last of the tokens.
func (p *programParser) sourceOf(tokens []token) string {
	return p.source[len(p.source)-tokens[0].from : len(p.source)-tokens[len(tokens)-1].to]
}

// skipHandler skips the conditions and the statement of a handler. It fails if the handler may
// affect a table, or assigns anything but a flag.
func (p *programParser) skipHandler() {
	before := p.rest
	if begin := indexKeywords(p.cutBefore(";"), "BEGIN"); begin >= 0 {
		p.rest = before[begin:]
		p.parseStatement()
	}
	handler := before[:len(before)-len(p.rest)]
	for i, t := range handler {
		assignsText := i > 0 && handler[i-1].is("=") && t.kind != tokenNumber && !t.isAny("TRUE", "FALSE")
		p.failed = p.failed || assignsText || t.isAny("CALL", "EXECUTE", "PREPARE", "INTO", "UPDATE", "DELETE") || startsDDL(handler[i:])
	}
}

func (p *programParser) parseStatement() []step {
	if startsWith(p.rest[1:], ":", "BEGIN") { // a label
		p.rest = p.rest[2:]
	}
	switch {
	case p.accept("BEGIN"):
		p.accept("NOT", "ATOMIC")
		steps := p.parseList()
		p.expect("END")
		p.failed = len(p.cutBefore(";")) > 1 || p.failed // at most a label
		return steps
	case p.accept("IF"):
		return []step{p.parseIf()}
	case p.rest[0].isAny("CASE", "WHILE", "REPEAT", "LOOP", "FOR", "LEAVE", "RETURN", "GOTO", "EXCEPTION"), startsWith(p.rest[1:], ":"):
		p.failed = true
		return nil
	}
	tokens := p.cutBefore(";")
	if len(tokens) == 0 {
		return nil
	}
	return []step{{text: p.sourceOf(tokens), ignoresErrors: p.ignoresErrors}}
}

func (p *programParser) parseIf() (choice step) {
	for more := true; more; more = !p.failed && p.accept("ELSEIF") {
		p.cutBefore("THEN")
		p.expect("THEN")
		choice.branches = append(choice.branches, p.parseList())
	}
	p.accept("ELSE")
	choice.branches = append(choice.branches, p.parseList())
	p.expect("END", "IF")
	return choice
}

// cutParameters splits the definition or call of a procedure, which starts with its name. It returns
// the items in parentheses, and the statement that the procedure runs.
func cutParameters(tokens []token) (parameters [][]token, statement []token) {
	statement = tokens[nameLen(tokens):]
	n := parenLen(statement)
	if n > 2 {
		parameters = splitItems(statement[1 : n-1])
	}
	statement = statement[n:]
	for len(statement) > 0 && (statement[0].kind == tokenString || statement[0].isAny(characteristics...)) {
		statement = statement[1:]
	}
	return parameters, statement
}

// characteristics holds the keywords that can precede the body of a stored procedure.
var characteristics = []string{
	"COMMENT", "LANGUAGE", "SQL", "NOT", "DETERMINISTIC", "CONTAINS", "NO", "READS", "MODIFIES", "DATA", "SECURITY", "DEFINER", "INVOKER",
}
