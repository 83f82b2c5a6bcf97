package impact

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"cdcd/schema"
	"cdcd/sink/contract"
	"cdcd/sink/format"
)

// binding holds the column of each field of a contract's source.
type binding struct {
	*version

	indexes []int
}

// startContracts checks the contracts before the migration.
func (c *connector) startContracts(tables []*version) {
	var created []schema.Change // a change topic may collide with a contract that names another table
	for _, v := range tables {
		created = append(created, schema.Change{Kind: schema.Created, ID: v.ID, Table: v.Table})
		c.rebind(v)
	}
	c.unread = maps.Clone(c.tracker.Unread())
	c.initialViolations = slices.Concat(c.findViolations(nil), c.findViolations(created))
	for _, v := range c.initialViolations {
		c.violations[v] = true
	}
}

// findViolations returns the verdict of the connector's own check.
func (c *connector) findViolations(changes []schema.Change) (violations []contract.Violation) {
	for _, err := range contract.SplitErrors(c.describer.Encoder.CheckContracts(changes, c.tracker.Table)) {
		v, ok := errors.AsType[*contract.Violation](err)
		if !ok {
			v = &contract.Violation{Code: encodingFails, Message: err.Error()}
		}
		violations = append(violations, *v)
	}
	return violations
}

func violationFinding(v contract.Violation) Finding {
	f := Finding{Severity: Error, Code: v.Code, Topic: v.Topic, Message: v.Message, Fix: v.Fix, Stops: true}
	if v.Field != "" {
		f.Message = "field " + v.Field + ": " + f.Message
	}
	return f
}

// checkContracts reports the violations that a statement causes, and the values that it changes.
func (c *connector) checkContracts(out schema.Outcome, changes []*tableChange) (found []Finding) {
	if len(out.Changes) == 0 {
		return nil
	}
	if len(c.violations) > 0 && slices.ContainsFunc(changes, func(ch *tableChange) bool { return c.cfg.Filter.HasContract(ch.id) }) {
		remaining := c.findViolations(nil)
		maps.DeleteFunc(c.violations, func(v contract.Violation, _ bool) bool {
			return v.Code != format.CodeTopicCollision && !slices.Contains(remaining, v)
		})
	}
	for _, v := range c.findViolations(out.Changes) {
		if !c.violations[v] {
			c.violations[v], found = true, append(found, c.describeViolation(v, changes))
		}
	}
	for _, ch := range changes {
		if ch.after != nil {
			found = append(found, c.rebind(ch.after)...)
		}
	}
	return found
}

// describeViolation returns a finding with the table, and the field's column before and after.
func (c *connector) describeViolation(v contract.Violation, changes []*tableChange) Finding {
	f := violationFinding(v)
	for _, ch := range changes {
		c.visitSources(ch.id, func(ct *contract.Contract, s *contract.Source) {
			i := slices.IndexFunc(s.Fields, func(field contract.Field) bool { return field.Name == v.Field })
			if ct.Topic != v.Topic || (i < 0 && v.Field != "") {
				return
			}
			f.Table = ch.id.String()
			if old, bound := c.bindings[s]; bound && i >= 0 && ch.after != nil {
				indexes, _ := ct.Bind(s, ch.after.Table) // the error is the violation
				f.Before, f.After = old.describeColumn(old.indexes[i]), ch.after.describeColumn(indexes[i])
			}
		})
	}
	return f
}

// rebind binds the contracts of a table to a new version, and reports the values that change.
func (c *connector) rebind(v *version) (found []Finding) {
	c.visitSources(v.ID, func(ct *contract.Contract, s *contract.Source) {
		indexes, err := ct.Bind(s, v.Table)
		if err != nil {
			return // reported as a violation
		}
		old := c.bindings[s]
		for i, index := range old.indexes {
			found = append(found, forTopics(v.ID, []string{ct.Topic}, compareSources(s.Fields[i].Name, old.version, index, v, indexes[i])...)...)
			if j := indexes[i]; j >= 0 && !s.Fields[i].Hidden && v.successor(j, old.version) >= 0 {
				found = append(found, c.checkFieldExposure(ct, old.Table, v.successor(j, old.version), v.Table, j)...)
			}
		}
		c.bindings[s] = binding{v, indexes}
	})
	return found
}

// checkContractCopies reports a hidden column that is copied to the column of a published field.
func (c *connector) checkContractCopies(copies []schema.ColumnCopy) (found []Finding) {
	for _, cp := range copies {
		c.visitSources(cp.To.Table, func(ct *contract.Contract, s *contract.Source) {
			b := c.bindings[s]
			for i, j := range b.indexes {
				if j == cp.To.Index && !s.Fields[i].Hidden && b.Table == c.tracker.Table(cp.To.Table) {
					found = append(found, c.checkFieldExposure(ct, c.tracker.Table(cp.From.Table), cp.From.Index, b.Table, j)...)
				}
			}
		})
	}
	return found
}

// checkFieldExposure checks the published column to.Columns[j] after it receives the values of
// from.Columns[i].
func (c *connector) checkFieldExposure(ct *contract.Contract, from *schema.Table, i int, to *schema.Table, j int) []Finding {
	if !c.hidesColumn(from, i) || c.hidesColumn(to, j) {
		return nil
	}
	return forTopics(to.ID, []string{ct.Topic}, Finding{
		Code: columnExposed, Fix: "mask the target column first, or use one that the contract does not read",
		Message: fmt.Sprintf("column %s.%s is masked or excluded, but the contract publishes its values from %s.%s", from.ID, from.Columns[i].Name, to.ID, to.Columns[j].Name),
	})
}

// hidesColumn reports whether a column list or a mask hides column i.
func (c *connector) hidesColumn(t *schema.Table, i int) bool {
	name, matching := t.Columns[i].Name, c.cfg.Format
	matching.Mappers = slices.DeleteFunc(slices.Clone(matching.Mappers), func(m format.Mapper) bool { return !m.Matches(t.ID, name, "") })
	return !c.cfg.Filter.Column(t.ID, name) || matching.Masks()
}

// existingViolations returns the problems of contracts that precede the migration. A violation is
// only a warning if the migration resolves it.
func (c *connector) existingViolations() (found []Finding) {
	for _, v := range c.initialViolations {
		f := violationFinding(v)
		if !c.violations[v] {
			f.Severity, f.Fix = Warning, "deploy the contract after the migration"
		}
		found = append(found, f)
	}
	for _, ct := range c.cfg.Format.Contracts {
		for _, s := range ct.Sources {
			if _, bound := c.bindings[s]; bound || slices.ContainsFunc(s.Tables, func(id schema.ID) bool { return c.tracker.Table(id) != nil }) {
				continue
			}
			f := c.describeUnbound(s)
			f.Topic, f.Message = ct.Topic, fmt.Sprintf("table %s %s, so its fields were not checked", f.Table, f.Message)
			found = append(found, f)
		}
	}
	return found
}

// describeUnbound returns the reason why a source has no table. The message lacks its subject.
func (c *connector) describeUnbound(s *contract.Source) Finding {
	for _, id := range s.Tables {
		if c.unread[id] != "" {
			return Finding{Code: unknownDefinition, Table: id.String(), Message: "has an unknown definition"}
		}
		for _, t := range c.tracker.Tables() {
			if strings.EqualFold(t.ID.String(), id.String()) {
				return Finding{Code: contract.CodeTableCase, Table: id.String(), Message: "exists only in another letter case", Fix: "write " + t.ID.String()}
			}
		}
	}
	return Finding{Code: tableAbsent, Table: s.Tables[0].String(), Message: "does not exist"}
}

// visitSources calls visit for each source of a contract that reads a table.
func (c *connector) visitSources(id schema.ID, visit func(*contract.Contract, *contract.Source)) {
	for _, ct := range c.cfg.Format.Contracts {
		for _, s := range ct.Sources {
			if s.Matches(id) {
				visit(ct, s)
			}
		}
	}
}

func (c *connector) contractTopics(id schema.ID) (topics []string) {
	c.visitSources(id, func(ct *contract.Contract, _ *contract.Source) { topics = append(topics, ct.Topic) })
	return topics
}
