package schema

import (
	"errors"
	"iter"
	"maps"
	"slices"
	"strings"
)

// RunAll is like [Session.Run], but also runs the statements that EXECUTE, CALL or a compound
// statement contain literally. It yields the result of each one before it runs the next.
//
// Conditions are not evaluated. A branch with DDL is assumed to run if its first DDL statement fits
// the current definitions, and [Outcome.Assumption] reports that. If the DDL of several branches
// fits, the outcome is [Outcome.Hidden].
func (s *Session) RunAll(statement string) iter.Seq2[Outcome, error] {
	return func(yield func(Outcome, error) bool) {
		budget := maxSteps
		programRunner{Session: s, budget: &budget, yield: yield}.runStatement(statement)
	}
}

// maxSteps limits the statements that one call of [Session.RunAll] runs, including its trials.
const maxSteps = 10_000

// programRunner runs the statements that another statement contains. Its methods return false if
// the caller must stop.
type programRunner struct {
	*Session

	depth  int
	budget *int
	yield  func(Outcome, error) bool
}

func (r programRunner) runSteps(steps []step) bool {
	for _, s := range steps {
		inner := r
		if s.ignoresErrors {
			inner.yield = func(out Outcome, err error) bool {
				if isConflict(err) {
					out, err = skipped(err), nil
				}
				return r.yield(out, err)
			}
		}
		if (s.branches != nil && !r.choose(s.branches)) || (s.branches == nil && !inner.runStatement(s.text)) {
			return false
		}
	}
	return true
}

func isConflict(err error) bool { return errors.As(err, &conflictError{}) }

func skipped(conflict error) Outcome {
	return Outcome{Assumption: "conditional DDL is assumed not to run, because it would fail: " + conflict.Error()}
}

// countStep reports whether another step is within the limits.
func (r programRunner) countStep() bool {
	if *r.budget--; *r.budget < 0 || r.depth > maxNesting {
		clear(r.texts)
		r.yield(Outcome{Hidden: "a program that is too long or too deeply nested"}, nil)
		return false
	}
	return true
}

func (r programRunner) runStatement(statement string) bool {
	if !r.countStep() {
		return false
	}
	d, k, tokens, err := r.scan(statement)
	if err != nil {
		clear(r.texts)
		return r.yield(Outcome{}, err)
	}
	if len(tokens) == 0 {
		return true
	}
	r.assignTexts(tokens)
	if r.depth > 0 && tokens[0].isAny("DECLARE", "OPEN", "FETCH", "CLOSE", "RESIGNAL") {
		return true
	}
	out, err := r.runScanned(d, k, tokens)
	switch {
	case r.depth > 0 && k == changesRows && err != nil && !errors.Is(err, errNoDatabase): // it may use local variables and parameters
		out.Written, err = r.permanentTables(rowEffects(tokens, d.Database).Tables), nil
	case out.Hidden != "" && !(&lexer{rest: d.Statement}).next().is("SET"): // SET STATEMENT
		if run := r.nest().findContained(d, tokens); run != nil {
			return run()
		}
	}
	if out.Hidden != "" || tokens[0].is("CALL") {
		clear(r.texts)
	}
	return r.yield(out, err)
}

// nest returns the runner of the statements inside the current one.
func (r programRunner) nest() programRunner {
	return programRunner{Session: r.Session, depth: r.depth + 1, budget: r.budget, yield: func(out Outcome, err error) bool {
		out.Contained = true
		return r.yield(out, err)
	}}
}

// findContained returns a function that runs the statements inside another, or nil if they are
// unknown.
func (r programRunner) findContained(d DDL, tokens []token) func() bool {
	switch {
	case tokens[0].is("EXECUTE") && len(tokens) > 1:
		statements := r.findPrepared(tokens[1])
		if tokens[1].is("IMMEDIATE") {
			statements = r.evaluateText(cutAt(tokens[2:], "USING"))
		}
		var branches [][]step
		for _, text := range statements {
			branches = append(branches, []step{{text: text}})
		}
		if len(branches) > 0 {
			return func() bool { return r.choose(branches) }
		}
	case tokens[0].is("CALL"):
		p, known := r.findProcedure(lowerID(tableID(tokens[1:], r.database)))
		parameters, body := cutParameters(p.body)
		arguments, _ := cutParameters(tokens[1:])
		if steps, ok := parseProgram(p.source, body); known && ok && len(parameters) == len(arguments) {
			return func() bool {
				defer r.enter(p, parameters, arguments)()
				return r.runSteps(steps)
			}
		}
	case tokens[0].isAny("BEGIN", "IF"):
		if steps, ok := parseProgram(d.Statement, tokens); ok {
			return func() bool { return r.runSteps(steps) }
		}
	}
	return nil
}

// enter sets the context of a procedure, and returns a function that restores the caller's.
func (s *Session) enter(p procedure, parameters, arguments [][]token) (leave func()) {
	database, mode, caller, locals := s.database, s.variables[modeVariable], maps.Clone(s.texts), texts{}
	var results []string
	for i, parameter := range parameters {
		if len(parameter) > 0 && parameter[0].isAny("OUT", "INOUT") {
			results = append(results, variableName(arguments[i]))
		} else if name := slices.IndexFunc(parameter, func(t token) bool { return !t.is("IN") }); name >= 0 {
			locals.set(variableName(parameter[name:name+1]), s.evaluateText(arguments[i]))
		}
	}
	s.texts.replaceLocals(locals)
	s.database, s.variables[modeVariable] = p.database, p.mode
	return func() {
		s.database, s.variables[modeVariable] = database, mode
		s.texts.replaceLocals(caller)
		for _, name := range results {
			delete(s.texts, name)
		}
	}
}

// choose runs each branch without DDL, and then the only branch whose DDL fits the definitions.
func (r programRunner) choose(branches [][]step) bool {
	if len(branches) == 1 {
		return r.runSteps(branches[0])
	}
	var fitting, plain [][]step
	var conflict error
	for _, branch := range branches {
		switch hasDDL, err := r.try(branch); {
		case !r.countStep():
			return false
		case isConflict(err):
			conflict = err
		case hasDDL:
			fitting = append(fitting, branch)
		default:
			plain = append(plain, branch)
		}
	}
	switch {
	case len(fitting) > 1:
		clear(r.texts)
		return r.yield(Outcome{Hidden: "a condition with several possible branches"}, nil)
	case len(fitting) == 1:
		return r.yield(Outcome{Assumption: "conditional DDL is checked as if it ran"}, nil) && r.runEach(append(plain, fitting[0]))
	case len(plain) == 0:
		return r.yield(Outcome{}, conflict)
	}
	return (conflict == nil || r.yield(skipped(conflict), nil)) && r.runEach(plain)
}

// try runs a branch on a copy of the session, up to its first DDL statement. It returns the error
// of that statement.
func (r programRunner) try(branch []step) (hasDDL bool, ddlErr error) {
	if *r.budget < 0 {
		return false, nil
	}
	r.Session = r.clone()
	r.yield = func(out Outcome, err error) bool {
		hasDDL, ddlErr = out.isDDL || out.Hidden != "" || err != nil, err
		return !hasDDL
	}
	r.runSteps(branch)
	return hasDDL, ddlErr
}

// runEach runs all branches. Afterwards, a variable can have its value from any of them.
func (r programRunner) runEach(branches [][]step) bool {
	before := *r.Session
	var previous Session
	settingsDiffer := false
	for i, branch := range branches {
		r.texts, r.variables = maps.Clone(before.texts), maps.Clone(before.variables)
		if !r.runSteps(branch) {
			return false
		}
		if i > 0 {
			settingsDiffer = settingsDiffer || r.settings() != previous.settings()
			r.mergeVariables(&previous)
		}
		previous = *r.Session
	}
	return !settingsDiffer || r.yield(Outcome{Hidden: "a condition that changes a binlog setting or the SQL mode"}, nil)
}

// mergeVariables adds the possible values of another branch to the variables of s.
func (s *Session) mergeVariables(other *Session) {
	for name, values := range s.texts {
		if s.texts[name] = union(values, other.texts[name]); s.texts[name] == nil {
			delete(s.texts, name)
		}
	}
	maps.DeleteFunc(s.variables, func(name, value string) bool {
		otherValue, known := other.variables[name]
		return strings.HasPrefix(name, "@") && (!known || value != otherValue)
	})
}
