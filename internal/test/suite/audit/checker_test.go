package audit

import (
	"cmp"
	"slices"

	"cdcd/internal/test/suite/audit/oracle"
)

// phase is a part of a round, after which the topics are checked.
type phase struct {
	name    string
	repairs bool // the tables do not change, so repairs write all records
	check   func(oracle.Comparison, oracle.Report) *oracle.Finding
}

var (
	streaming = phase{"streaming", false, oracle.CheckReported}
	automatic = phase{"automatic repair", true, oracle.CheckRepaired}
	// oneRemedy follows each remedy, because a later one could hide its harm.
	oneRemedy = phase{"a remedy", true, func(oracle.Comparison, oracle.Report) *oracle.Finding { return nil }}
	// oneSnapshot is like oneRemedy for a snapshot, which repeats equal rows by design.
	oneSnapshot = phase{"a snapshot as a remedy", true, oneRemedy.check}
	remedies    = phase{"remedies", true, oracle.CheckRemedied}
)

// observation is the state of a family after a phase.
type observation struct {
	phase

	tables  []*oracle.Table
	records []*oracle.Record // those of the phase
	report  func(table string) oracle.Report
}

// checker applies the oracle's checks to one family, and keeps the first finding.
type checker struct {
	finding  *oracle.Finding
	topics   map[string]*oracle.Topic
	compared map[string]oracle.Comparison // after the last phase
	previous []*oracle.Table              // at the start of the round
}

func newChecker() checker {
	return checker{topics: map[string]*oracle.Topic{}, compared: map[string]oracle.Comparison{}}
}

func (c *checker) Topic(table string) *oracle.Topic {
	if c.topics[table] == nil {
		c.topics[table] = &oracle.Topic{FollowsMoves: ignoresHarmfulDDL()}
	}
	return c.topics[table]
}

func (c *checker) fail(p phase, table string, f *oracle.Finding) {
	if f != nil && c.finding == nil {
		c.finding = f.Check.Failf("%s, %s: %s", p.name, table, f.Text)
	}
}

func selectNamed(name string, tables ...*oracle.Table) []*oracle.Table {
	return slices.DeleteFunc(slices.Clone(tables), func(t *oracle.Table) bool { return t.Name != name })
}

// checkRecords adds the records to the topics.
func (c *checker) checkRecords(o observation) {
	versions := o.tables
	if !o.repairs {
		versions = slices.Concat(o.tables, c.previous)
	}
	for _, r := range o.records {
		r.Definitions = selectNamed(r.Table, versions...)
		c.Topic(r.Table).Apply(r)
		c.fail(o.phase, r.Table, cmp.Or(oracle.CheckHidden(r, versions), oracle.CheckValues(r, !o.repairs)))
	}
}

// checkTopics follows checkRecords.
func (c *checker) checkTopics(o observation) {
	for _, t := range o.tables {
		before, after := c.compared[t.Name], c.Topic(t.Name).Compare(t)
		c.compared[t.Name] = after
		if o.repairs {
			written := slices.DeleteFunc(slices.Clone(o.records), func(r *oracle.Record) bool { return r.Table != t.Name })
			c.fail(o.phase, t.Name, oracle.CheckHarmless(before, after))
			if o.name != oneSnapshot.name {
				c.fail(o.phase, t.Name, oracle.CheckNeeded(before, written))
			}
		}
		c.fail(o.phase, t.Name, o.check(after, o.report(t.Name)))
	}
	for _, t := range c.previous {
		if len(selectNamed(t.Name, o.tables...)) == 0 {
			c.checkFormerTable(o, *t)
		}
	}
}

// checkUndoubted follows a round with only harmless steps. The previous one has left every topic clean.
func (c *checker) checkUndoubted(o observation) {
	for _, t := range o.tables {
		c.fail(o.phase, t.Name, oracle.CheckUndoubted(o.report(t.Name)))
	}
}

// resetTopic follows the deletion of a topic.
func (c *checker) resetTopic(table string, tables []*oracle.Table) {
	delete(c.topics, table)
	for _, t := range selectNamed(table, tables...) {
		c.compared[table] = c.Topic(table).Compare(t)
	}
}

// checkFormerTable checks the topic of a dropped or renamed table. Nothing can repair it, so its
// remedy is a dismissal.
func (c *checker) checkFormerTable(o observation, t oracle.Table) {
	t.Rows = nil
	if o.repairs {
		delete(c.topics, t.Name)
	}
	c.fail(o.phase, t.Name, o.check(c.Topic(t.Name).Compare(&t), o.report(t.Name)))
}
