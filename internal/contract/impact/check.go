package impact

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"cdcd/connector/config"
	"cdcd/internal/base/panics"
	"cdcd/internal/contract/sqlfiles"
	"cdcd/schema"
	"cdcd/sink/registry"
)

// Options configures [Check].
type Options struct {
	Database      string // the default database
	Compatibility registry.Level
}

// Check applies statements to tracker. It returns the problems that precede the migration, and then
// the findings of each statement. An error means that the check could not run.
func Check(ctx context.Context, connectors []config.Config, tracker *schema.Tracker, statements []sqlfiles.Statement, o Options) (_ []Finding, err error) {
	defer panics.RecoverAbort(&err) // a regular expression may time out
	c := checker{session: schema.NewSession(tracker, o.Database)}
	initial := c.history.start(tracker.Tables())
	for _, cfg := range connectors {
		conn, err := newConnector(ctx, cfg, tracker, initial, o.Compatibility)
		if err != nil {
			return nil, fmt.Errorf("connector %s: %w", cfg.Name, err)
		}
		c.connectors = append(c.connectors, conn)
	}
	var existing, caused []Finding
	for _, s := range statements {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		caused = append(caused, finish(c.checkStatement(s), s)...)
	}
	for _, conn := range c.connectors {
		existing = append(existing, conn.existingFindings()...)
	}
	return append(finish(existing, sqlfiles.Statement{}), caused...), nil
}

// LoadDump applies the statements of a schema dump to tracker.
func LoadDump(tracker *schema.Tracker, statements []sqlfiles.Statement, database string) error {
	session := schema.NewSession(tracker, database)
	for _, s := range statements {
		if err := session.Load(s.SQL); err != nil {
			return fmt.Errorf("%s:%d:%d: %w", s.File, s.Line, s.Column, err)
		}
	}
	return nil
}

type checker struct {
	session    *schema.Session
	history    history
	connectors []*connector
	skipped    string // the position of the last statement with hidden DDL
}

func (c *checker) checkStatement(s sqlfiles.Statement) (found []Finding) {
	for _, code := range s.Accepted {
		if _, known := codes[code]; !known {
			found = append(found, Finding{Code: unknownCode, Message: fmt.Sprintf("cdcd:accept names the unknown code %q; use a code from the check's report", code)})
		}
	}
	if s.ResetsDatabase {
		c.session.ResetDatabase()
	}
	for out, err := range c.session.RunAll(s.SQL) {
		for _, f := range c.checkOutcome(s, out, err) {
			f.Accepted = out.Contained && slices.Contains(s.Accepted, hiddenDDL)
			found = append(found, f)
		}
	}
	return found
}

func (c *checker) checkOutcome(s sqlfiles.Statement, out schema.Outcome, err error) (found []Finding) {
	switch {
	case errors.Is(err, schema.ErrTooComplex):
		return []Finding{{Code: invalidStatement, Message: err.Error(), Fix: "split or simplify the statement"}}
	case err != nil && c.skipped != "":
		return []Finding{{
			Code: invalidStatement, Message: fmt.Sprintf("%v; the cause may be DDL at %s that could not be checked", err, c.skipped),
			Fix: "write that DDL as plain statements, or add -- cdcd:accept invalid-statement if it explains the error",
		}}
	case err != nil:
		return []Finding{{Code: invalidStatement, Message: err.Error()}}
	case out.Hidden != "":
		c.skipped = fmt.Sprintf("%s:%d", s.File, s.Line)
		return []Finding{{Code: hiddenDDL, Message: out.Hidden + " may run DDL that cannot be checked"}}
	case out.Assumption != "":
		return []Finding{{Code: conditionalDDL, Message: out.Assumption}}
	}
	changes := c.history.apply(out)
	for _, conn := range c.connectors {
		found = append(found, conn.checkStatement(out, changes)...)
	}
	return found
}

// finish adds the position and the defaults to findings, applies cdcd:accept and removes duplicates.
func finish(found []Finding, s sqlfiles.Statement) (finished []Finding) {
	seen := map[Finding]bool{}
	for _, f := range found {
		f.File, f.Line, f.Column = s.File, s.Line, s.Column
		f.Severity, f.Fix = cmp.Or(f.Severity, codes[f.Code].severity), cmp.Or(f.Fix, codes[f.Code].fix)
		if f.Accepted || slices.Contains(s.Accepted, f.Code) {
			f.Severity, f.Accepted = Note, true
		}
		if !seen[f] {
			seen[f], finished = true, append(finished, f)
		}
	}
	return finished
}
