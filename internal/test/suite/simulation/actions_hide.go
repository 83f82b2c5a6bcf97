package simulation

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"

	"cdcd/connector/property"
)

// With the option hide, one table has a column whose values no record may contain.
const (
	secretTable = contractTable
	secretText  = "classified"

	exposedError = "hidden data could be published"
	// secretRenamed is the effect of a step that gives the hidden column or its table another name.
	secretRenamed = "secret-renamed"
)

// exemptions is the key of the settings that holds the names that the column rule omits, as lookaheads.
const exemptions = "exemptions"

var secretColumn = regexp.MustCompile(`secret\d`)

func hideActions() []action {
	readers := []string{"bulk", "snapshot", "busy-repair", "crash", "lose-data-dir", "rewind", "reset", "prune"}
	return []action{
		{name: "rename-secret", weight: 1, args: []argument{oneOf("in-place", "in-place", "in-place", "atomic", "two-renames", "drop-and-rename")}, then: readers, needs: settings.hides, run: inApplication(renameSecret)},
	}
}

// renameSecret gives the hidden column the next of three names, in its table or in the copy of a swap.
func renameSecret(w *world, args arguments) {
	table := secretTable
	if !w.app.exists(table) {
		table = movedName(table)
	}
	name := secretColumn.FindString(w.app.definitions[table])
	next := map[string]string{"secret0": "secret1", "secret1": "secret2", "secret2": "secret0"}
	clause := fmt.Sprintf("RENAME COLUMN %s TO %s", name, next[name])
	w.ledger.touch("renamed-column", secretTable)
	w.ledger.declareRisks("rename-secret", outdatesRecords, secretTable)
	if args[0] == "in-place" || table != secretTable {
		runDDL(w, table, "ALTER TABLE "+table+" "+clause)
		return
	}
	w.trace.count("action", "swap")
	w.ledger.touch("swap", table)
	w.ledger.declareRisks("swap", endsSnapshots, table)
	swapTable(w, arguments{table, args[0], clause})
}

// noteRename precedes each step. A connector cannot follow a rename that precedes its first position.
func noteRename(w *world, s step) {
	movesTable := subjectOf(s) == secretTable && slices.Contains([]string{"rename", "replace", "swap"}, s.action)
	if !w.cluster.settings.hides() || (s.action != "rename-secret" && !movesTable) {
		return
	}
	w.trace.count("effect", secretRenamed)
	stored := w.cluster.raft.stored()
	if stored.Tables == 0 || (stored.State.Position.IsZero() && (!w.trace.occurred("effect", startedOver) || w.ledger.progress.lastBeforeStream() == forever)) {
		w.operator.coverNames()
	}
}

// mayExpose reports whether a rename justifies an exposedError. A column rule must normally follow it.
func mayExpose(t *trace, message string) bool {
	cannotFollow := strings.Contains(message, "transforms.") || strings.Contains(message, overridesProperty) || strings.Contains(message, property.Contracts)
	// A table that returns unseen may be a copy of another, because all have the same columns.
	reappeared := t.occurred("action", "drop") && t.occurred("effect", startedOver, "reloaded")
	switch {
	case !reappeared && !t.occurred("action", "rename-secret", "rename", "replace", "swap"):
		return false
	case strings.Contains(message, "whose unknown columns cannot be followed"):
		return t.beganBelowLevel4() || t.occurred("option", "level=4")
	case !cannotFollow && !t.occurred("effect", secretRenamed):
		return false
	case strings.Contains(message, "before the cluster is finalized"):
		return t.beganBelowLevel4() || t.occurred("option", "level=4")
	case strings.Contains(message, "a change that cdcd could not follow"):
		return t.occurred("effect", startedOver, "reloaded", "undo", "tracking-edited", doubtfulRename+" of "+secretTable) ||
			t.occurred("action", "hidden-alter", "seek", "rewind") || t.occurred("option", "snapshot=always", "snapshot=recovery")
	}
	return cannotFollow && (reappeared || t.occurred("action", "rename", "replace"))
}

// coverNames makes the column rule and the filters match every name.
func (o *operator) coverNames() {
	if c := o.cluster; !c.settings.isOn("all-names") {
		o.print("added all names to the rule")
		c.settings = must(c.settings.with("all-names=on"))
		c.reconcile(o.ctx)
	}
}

// remedyExposure makes the property that an exposedError names cover both names, or neither.
func (o *operator) remedyExposure(message string) {
	_, former, mayExempt := strings.Cut(message, "exempt only ")
	switch c := o.cluster; {
	case strings.Contains(message, "Run cdcd cluster finalize and restart"), strings.Contains(message, "or run cdcd cluster finalize") && c.settings.isOn("all-names"):
		o.finalize()
		c.reconcile(o.ctx)
	case strings.Contains(message, property.Contracts):
		o.edit("contract=off")
	case mayExempt && c.settings.isOn("all-names"):
		c.settings = maps.Clone(c.settings)
		c.settings[exemptions] += "(?!" + former + ")"
		c.reconcile(o.ctx)
	case strings.Contains(message, overridesProperty):
		o.edit("override=off")
	case strings.Contains(message, "transforms.") && c.settings.isOn("all-names") && strings.Contains(message, keylessTable): // the filter cannot cover it
		o.edit("drops=truncates")
	default:
		o.coverNames()
	}
}

// watchSecrets checks each record on arrival, because a fault may abort or delete it. No excuse applies.
func watchSecrets(w *world) {
	if !w.app.hasSecret {
		return
	}
	w.broker.watch(func(r *kgo.Record) {
		if text := fmt.Sprintf("%s %s %s", r.Key, r.Headers, r.Value); strings.Contains(text, secretText) {
			w.trace.violate("hidden value", "%.800s", text)
		}
	})
}
