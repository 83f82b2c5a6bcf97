package audit

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strings"

	"cdcd/internal/test/env/wait"
	"cdcd/internal/test/suite/audit/oracle"
)

// procedure is a remedy that one or more marks print. Their steps may name different topics, which are
// then deleted together.
type procedure struct {
	oracle.Remedy

	name    string // equal for the remedies of one procedure
	tables  map[tableID]bool
	deleted map[string]tableID // by topic
}

// deletesTopic matches the only step that has no command.
var deletesTopic = regexp.MustCompile(`^Delete topic (\S+) and the consumers' state$`)

// listProcedures returns the remedies that cdcd prints for the active families. Those with steps come last,
// so that the other commands also meet the topics that need a rebuild.
func (r *run) listProcedures(reports map[tableID]oracle.Report) []*procedure {
	all := map[string]*procedure{}
	for id, report := range reports {
		if r.findActive(id.DB) == nil || report.AwaitsKey {
			continue
		}
		for _, remedy := range report.Remedies {
			name, deleted := "", map[string]tableID{}
			for _, step := range remedy.Steps {
				if match := deletesTopic.FindStringSubmatch(step.Text); match != nil {
					deleted[match[1]] = id
				} else if step.Command == "" {
					r.t.Fatalf("cannot follow the step %q for %s", step.Text, id)
				}
				name += cmp.Or(step.Command, "delete the topic") + "; "
			}
			name += remedy.Command
			p := cmp.Or(all[name], &procedure{remedy, name, map[tableID]bool{}, map[string]tableID{}})
			all[name], p.tables[id] = p, true
			maps.Copy(p.deleted, deleted)
		}
	}
	return slices.SortedFunc(maps.Values(all), func(a, b *procedure) int {
		return cmp.Or(cmp.Compare(len(a.Steps), len(b.Steps)), cmp.Compare(a.name, b.name))
	})
}

// findActive returns nil unless an active family has that database.
func (r *run) findActive(database string) *family {
	for _, f := range r.listActive() {
		if f.name == database {
			return f
		}
	}
	return nil
}

// runRemedies follows the printed remedies, including those that appear only after another one.
func (r *run) runRemedies() {
	r.catchUp()
	first := r.listProcedures(r.connector.readReports())
	for open, done := first, map[tableID][]string{}; len(open) > 0; {
		p := open[0]
		r.follow(p)
		verb, _, _ := strings.Cut(p.name, " "+r.connector.name)
		for id := range p.tables {
			done[id] = append(done[id], p.name)
			if slices.ContainsFunc(first, func(q *procedure) bool { return q.name == p.name && q.tables[id] }) {
				r.tally.count("remedies", verb)
			} else {
				r.tally.count("remedies after another one", verb)
			}
		}
		reports := r.connector.readReports()
		r.checkEnded(reports, done)
		open = r.listProcedures(reports)
	}
}

// checkEnded requires that no topic still needs a procedure that has run for it.
func (r *run) checkEnded(reports map[tableID]oracle.Report, done map[tableID][]string) {
	for _, p := range r.listProcedures(reports) {
		for id := range p.tables {
			if f, report := r.findActive(id.DB), reports[id]; f != nil && slices.Contains(done[id], p.name) {
				f.fail(remedies, id.Name, oracle.FailedRemedy.Failf("%q remains after %q; %s", report.Doubts, done[id], report.LastResult))
			}
		}
	}
}

// follow runs the steps and the command, and checks their records.
func (r *run) follow(p *procedure) {
	for _, step := range p.Steps {
		if step.Command != "" {
			r.connector.runCommand(step.Command)
		} else {
			r.deleteTopics(p.deleted)
		}
	}
	r.awaitDeletions(p.deleted)
	r.connector.runCommand(p.Command)
	if strings.HasPrefix(p.Command, "cdcd marks approve ") {
		r.connector.awaitRepairs()
	}
	switch isSnapshot := func(step oracle.Step) bool { return strings.HasPrefix(step.Command, "cdcd snapshot ") }; {
	case isSnapshot(oracle.Step{Command: p.Command}), slices.ContainsFunc(p.Steps, isSnapshot):
		r.check(oneSnapshot)
	case strings.Contains(p.Command, " --repair"), strings.HasPrefix(p.Command, "cdcd marks approve "):
		r.check(oneRemedy)
	}
}

// awaitDeletions waits until cdcd has marked the deleted topics, as the last step of a rebuild requires.
func (r *run) awaitDeletions(tables map[string]tableID) {
	isDeletion := func(doubt string) bool { return strings.HasPrefix(doubt, "target: ") }
	pending := slices.Collect(maps.Values(tables))
	wait.Within(stallTimeout, func() bool {
		reports := r.connector.readReports()
		pending = slices.DeleteFunc(pending, func(id tableID) bool {
			return reports[id].IsClean() || slices.ContainsFunc(reports[id].Doubts, isDeletion) // an automatic repair may come first
		})
		return len(pending) == 0
	})
	for _, id := range pending {
		if f := r.findActive(id.DB); f != nil {
			f.fail(remedies, id.Name, oracle.FailedRemedy.Failf("cdcd does not report the deletion of the topic"))
		}
	}
}

func (r *run) deleteTopics(tables map[string]tableID) {
	r.topics.remove(slices.Collect(maps.Keys(tables))...)
	for _, id := range tables {
		if f := r.findActive(id.DB); f != nil {
			f.resetTopic(id.Name, f.Tables())
		}
	}
}
