package audit

import (
	"cmp"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"cdcd/internal/test/env/sqlgen"
	"cdcd/internal/test/suite/audit/oracle"
	"cdcd/internal/test/suite/audit/scenario"
	"cdcd/internal/test/suite/audit/workload"
)

// familyPrefix and three digits form the name of a family's database.
const familyPrefix = "fam"

// family is a database whose steps and checks are independent of all others. It implements [workload.Family].
type family struct {
	checker

	run         *run
	name        string
	play        func(workload.Round) // calls Run
	history     scenario.Scenario
	tables      []*oracle.Table // nil if a step may have changed them
	definitions *sqlgen.State   // likewise
	// unreadable means that the server cannot read a table, which retires the family without a finding.
	unreadable bool

	// These fields hold the family's edits of the connector.
	hides, excluded bool
	keys            map[string][]string
}

func (f *family) isRetired() bool { return f.finding != nil || f.unreadable }

func (f *family) beginRound() {
	f.history.Rounds, f.previous = append(f.history.Rounds, nil), f.Tables()
}

func (f *family) record(steps ...scenario.Step) {
	last := len(f.history.Rounds) - 1
	f.history.Rounds[last] = append(f.history.Rounds[last], steps...)
}

var isDML = regexp.MustCompile(`^(INSERT|UPDATE|DELETE) `)

func (f *family) Run(steps ...scenario.Step) {
	f.record(steps...)
	f.tables = nil
	for _, step := range steps {
		if step.Verb == scenario.Percona || (step.Verb == scenario.SQL && !isDML.MatchString(step.Text)) {
			f.definitions = nil
		}
		if err := f.apply(step); err != nil {
			f.run.tally.count("steps refused", string(step.Verb))
		} else {
			f.run.tally.count("steps", string(step.Verb))
		}
	}
}

func (f *family) apply(step scenario.Step) error {
	r := f.run
	table, rest, _ := strings.Cut(step.Text, " ")
	switch step.Verb {
	case scenario.Session, scenario.SQL:
		return r.db.apply(r.db.writer, f.name, step)
	case scenario.Percona:
		return r.db.alterWithPercona(f.name, table, rest)
	case scenario.Expire:
		count, err := strconv.Atoi(rest)
		must(r.t, err)
		f.expire(table, count)
	case scenario.Snapshot:
		r.snapshots = append(r.snapshots, f.name+"."+table)
	case scenario.Hide:
		f.hides = step.Text == "true"
	case scenario.Capture:
		f.excluded = step.Text == "false"
	case scenario.Key:
		f.keys[table] = strings.Split(rest, ",")
	case scenario.Set, scenario.Kill, scenario.Pause, scenario.Repair:
		r.apply(step)
	}
	return nil
}

func (f *family) expire(table string, count int) {
	records := f.Topic(table).Records()
	slices.SortFunc(records, func(a, b *oracle.Record) int {
		return cmp.Or(cmp.Compare(a.Offset, b.Offset), cmp.Compare(a.Partition, b.Partition))
	})
	for _, r := range records[:min(count, len(records))] {
		f.run.topics.expire(tableID{f.name, table}, r, f.run.settings.Format == oracle.Init)
		f.Topic(table).Expire(r)
	}
}

func (f *family) Tables() []*oracle.Table {
	if f.tables == nil && !f.unreadable {
		if f.definitions == nil {
			f.definitions = f.run.db.inspect(f.name)
		}
		tables, err := f.run.db.readTables(f.definitions)
		f.tables, f.unreadable = f.addSettings(tables), err != nil
		if f.unreadable {
			f.run.t.Logf("the server cannot read %s: %v", f.name, err)
		}
	}
	return f.tables
}

func (f *family) Rehearse(t *oracle.Table, steps []scenario.Step) []*oracle.Table {
	return f.addSettings(f.run.db.rehearse(f.name, t, steps))
}

func (f *family) ShowCreate(table string) string { return f.run.db.showCreate(f.name, table) }

func (f *family) addSettings(tables []*oracle.Table) []*oracle.Table {
	for _, t := range tables {
		t.Format, t.CustomKey = f.run.settings.Format, f.keys[t.Name]
		if f.hides || f.run.settings.Hide {
			t.Hidden = scenario.SecretColumn
		}
	}
	return tables
}
