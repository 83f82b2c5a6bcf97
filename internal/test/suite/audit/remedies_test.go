package audit

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strings"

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
		if r.findActive(id.DB) == nil {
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

// runRemedies follows each printed remedy once, including those that appear only after another one.
func (r *run) runRemedies() {
	for done := map[string]bool{}; ; r.check(oneRemedy) {
		r.catchUp()
		open := slices.DeleteFunc(r.listProcedures(r.connector.readReports()), func(p *procedure) bool { return done[p.name] })
		if len(open) == 0 {
			return
		}
		r.follow(open[0])
		done[open[0].name] = true
	}
}

// follow runs the steps and the command. It adds no wait between them, because the mark prints none.
func (r *run) follow(p *procedure) {
	for _, step := range p.Steps {
		if step.Command != "" {
			r.connector.runCommand(step.Command)
		} else {
			r.deleteTopics(p.deleted)
		}
	}
	r.connector.runCommand(p.Command)
	if strings.HasPrefix(p.Command, "cdcd marks approve ") {
		r.connector.awaitRepairs()
	}
	verb, _, _ := strings.Cut(p.name, " "+r.connector.name)
	r.tally.add("remedies by first command", verb, len(p.tables))
}

func (r *run) deleteTopics(tables map[string]tableID) {
	r.topics.remove(slices.Collect(maps.Keys(tables))...)
	for _, id := range tables {
		if f := r.findActive(id.DB); f != nil {
			f.resetTopic(id.Name, f.Tables())
		}
	}
}
