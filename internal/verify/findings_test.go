package verify

import (
	"maps"
	"path/filepath"
	"testing"

	"cdcd/internal/verify/rows"
	"cdcd/internal/verify/spill"
)

// storeAll stores the findings of a comparison, with a write for each that has a row.
func storeAll(t *testing.T, c *comparison) (state findingsState) {
	t.Helper()
	candidates, err := c.findCandidates(t.Context())
	check(t, err)
	findings := entryWriter{}
	findings.Sorter, _, err = c.openSorter(findingsSuffix, &state)
	check(t, err)
	defer findings.Close()
	state.End = c.scanned.Topic.Position
	check(t, c.recheck(t.Context(), candidates, &state.End, func(o *observation) error {
		if o.row != nil {
			o.before.write = (&write{lookup: o.lookup}).append(nil)
		}
		return findings.write(o.before.append(nil))
	}))
	check(t, findings.Checkpoint(state))
	return state
}

type recheckFunc = func(*spill.Sorter) error

// runLaterPass returns the outcomes of the findings that narrow leaves.
func runLaterPass(t *testing.T, c comparison, narrow func(*comparison, *spill.Sorter, findingsState, recheckFunc) error) map[int]Outcome {
	t.Helper()
	candidates, err := c.findCandidates(t.Context())
	check(t, err)
	candidates.Close()
	findings, state, err := c.openFindings(true)
	check(t, err)
	defer findings.Close()
	found := map[int]Outcome{}
	check(t, narrow(&c, findings, state, func(remaining *spill.Sorter) error {
		return c.recheck(t.Context(), remaining, &c.scanned.Topic.Position, func(o *observation) error {
			found[int(o.lookup[0])] = new(circumstances).classify(o).outcome
			return nil
		})
	}))
	return found
}

func TestFindings_RepairRereadsOnlyUndecidedKeys(t *testing.T) {
	const extra, superseded, fixed, lost, damaged = 0, 1, 2, 3, 4
	m := newIdleModel()
	for id := range modelKeys {
		m.produce(modelRecord(id, m.newValue()))
		m.table[id] = m.newValue()
	}
	m.table[extra] = 0
	c := comparison{table: m, topic: m, barrier: m.barrier, meter: &meter{}, path: filepath.Join(t.TempDir(), "t"), bufferBytes: 1 << 10}
	storeAll(t, new(c))
	if want := 2 * (modelKeys - 1); m.rowsRead != want {
		t.Errorf("the plan read %d rows, want %d", m.rowsRead, want)
	}

	m.produce(modelRecord(superseded, m.newValue()), modelRecord(fixed, m.table[fixed]))
	m.rowsRead = 0
	var sent []rows.Key
	found := runLaterPass(t, c, func(c *comparison, findings *spill.Sorter, _ findingsState, recheck recheckFunc) error {
		return c.sendWrites(t.Context(), findings, recheck, func(_ *candidate, w *write) error {
			if m.rowsRead == 0 {
				t.Error("a write precedes the recheck, which finds the deletes")
			}
			sent = append(sent, w.lookup) // as the queue does
			return nil
		})
	})
	if want := (map[int]Outcome{extra: Extra, superseded: Different}); !maps.Equal(found, want) || len(sent) != modelKeys-3 || m.rowsRead > 3 {
		t.Errorf("sent %d keys, read %d rows and found %v, want %v", len(sent), m.rowsRead, found, want)
	}

	for _, key := range sent {
		if id := int(key[0]); id != lost {
			m.produce(modelRecord(id, m.table[id]+uint64(boolByte(id == damaged))))
		}
	}
	m.rowsRead = 0
	found = runLaterPass(t, c, func(c *comparison, findings *spill.Sorter, state findingsState, recheck recheckFunc) error {
		return c.dropRepaired(t.Context(), findings, state, &c.scanned.Topic.Position, recheck)
	})
	if want := (map[int]Outcome{extra: Extra, superseded: Different, lost: Different, damaged: Different}); !maps.Equal(found, want) || m.rowsRead > 2*3 {
		t.Errorf("the proof read %d rows and found %v, want %v", m.rowsRead, found, want)
	}
}
