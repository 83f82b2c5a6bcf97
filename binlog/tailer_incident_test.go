package binlog

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"cdcd/event"
	"cdcd/internal/archive"
)

func TestTailer_ArchivedIncident(t *testing.T) {
	t.Parallel()
	h := mariaHistory().mariaGTID(0, 1, 0).xid().add(typeIncident, 0, le(3, 1)).mariaGTID(0, 2, 0).xid().mariaGTID(0, 3, 0).xid()
	const incident = 3
	before := func(i, seq int) event.Position {
		return event.Position{Flavor: h.flavor, Server: "srv", File: testFile, Offset: h.starts[i].pos, GTIDs: event.GTIDText(fmt.Sprint("0-7-", seq))}
	}
	starts := map[int]event.Position{1: before(1, 0), incident: before(incident, 1), incident + 1: before(incident+1, 1)}
	for _, chains := range [][]int{{1}, {1, incident}, {1, incident + 1}, {1, incident, incident + 1}} {
		for _, segmentBytes := range []int{1, 4096} {
			cfg := h.recordConfig()
			cfg.Archive, cfg.ServerID = openRecordArchive(t, segmentBytes), 1
			for i, first := range chains {
				end := len(h.raws)
				if i+1 < len(chains) {
					end = chains[i+1]
				}
				cfg.Start = starts[first]
				w := cfg.Archive.NewWriter(t.Context(), archive.WriterConfig{Number: uint64(i + 1), Start: cfg.Start})
				if err := errors.Join(recordEvents(t, cfg, append(h.raws[:1:1], h.raws[first:end]...), w), w.Flush(), w.Close()); err != nil {
					t.Fatal(err)
				}
			}
			catalog, err := cfg.Archive.List(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			for _, c := range []struct {
				name  string
				at    event.Position
				stops bool
			}{
				{"before the incident", before(incident, 1), true},
				{"only GTIDs", event.Position{Flavor: h.flavor, GTIDs: event.GTIDText("0-7-1")}, true},
				{"another server's offset", before(incident+3, 1), true},
				{"after the incident", before(incident+1, 1), false},
				{"after the next transaction", before(incident+3, 2), false},
			} {
				cfg.Start, cfg.Fallback.Stored = event.Position{Flavor: h.flavor, GTIDs: c.at.GTIDs}, c.at
				tailer := newTailer(cfg.withDefaults())
				tailer.detour = &detour{catalog: catalog, from: cfg.Start}
				if err := tailer.openChain(t.Context()); err != nil {
					t.Fatal(err)
				}
				_, err := tailer.Next(t.Context())
				named := errors.Is(err, ErrIncident) && strings.Contains(err.Error(), fmt.Sprint(testFile, ":", h.starts[incident].pos))
				if (c.stops && !named) || (!c.stops && err != nil) {
					t.Errorf("chains from %v, segments of %d bytes, %s: got %v", chains, segmentBytes, c.name, err)
				}
				_ = tailer.Close()
				dump := tailerOn(t, cfg, &fakeStream{err: io.EOF})
				if err = dump.checkIncident(t.Context(), dump.reader); err == nil {
					_, err = dump.reader.next(t.Context())
				}
				if errors.Is(err, ErrIncident) != c.stops {
					t.Errorf("chains from %v, segments of %d bytes, %s: got %v from a dump", chains, segmentBytes, c.name, err)
				}
			}
		}
	}
}

// cutAfterRotate ends a segment at each rotate event.
type cutAfterRotate struct{ *archive.Writer }

func (w cutAfterRotate) Append(e archive.Event) error {
	if err := w.Writer.Append(e); err != nil || eventType(e.Data[4]) != typeRotate {
		return err
	}
	return w.Flush()
}

func TestTailer_IncidentAfterRotation(t *testing.T) {
	t.Parallel()
	h := mariaHistory().rotate("binlog.000002").format().mariaGTID(0, 1, 0).xid()
	at := event.Position{Flavor: h.flavor, Server: "srv", File: h.file, Offset: h.pos, GTIDs: event.GTIDText("0-7-1")}
	h.add(typeIncident, 0, le(3, 1))

	dir, cfg := t.TempDir(), h.recordConfig()
	cfg.Archive, cfg.ServerID = openArchiveIn(t, dir, 4096), 1
	var last archive.Name
	for number := range uint64(2) {
		w := cfg.Archive.NewWriter(t.Context(), archive.WriterConfig{
			Number: number + 1, Start: cfg.Start, Stored: func(h archive.Header, _ int64) { last = h.Name },
		})
		if err := errors.Join(recordEvents(t, cfg, h.raws, cutAfterRotate{w}), w.Flush(), w.Close()); err != nil {
			t.Fatal(err)
		}
	}
	cfg.Start = at
	expectIncident := func(when string) {
		dump := tailerOn(t, cfg, &fakeStream{err: io.EOF})
		dump.cfg.Fallback.Stored = at
		err := dump.findIncident(t.Context(), dump.reader)
		if !errors.Is(err, ErrIncident) || !strings.Contains(err.Error(), fmt.Sprint(at.File, ":", at.Offset)) {
			t.Errorf("%s: got %v, want an incident at %s", when, err, at)
		}
	}
	expectIncident("intact")

	path := filepath.Join(dir, "a", last.String())
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.Truncate(path, int64(len(data)-1)); err != nil {
		t.Fatal(err)
	}
	expectIncident("the newer chain is damaged")
}

// A dump by GTIDs also sends the incidents between the transactions that it skips.
func TestRecord_IncidentAmongSkippedGTIDs(t *testing.T) {
	h := mariaHistory().add(typeIncident, 0, le(3, 1))
	cfg, chain := h.recordConfig(), &memoryChain{}
	cfg.Start = event.Position{Flavor: h.flavor, GTIDs: event.GTIDText("0-7-5")}
	c := newRecorder(tailerOn(t, cfg, dumpedEvents(h.recordConfig().Start, h.raws)), chain, nil)
	err := c.run(t.Context())
	if len(chain.events) != 3 || c.tailer.last.File != "" {
		t.Errorf("got %d events, boundary %s and %v, want 3 events and no offset", len(chain.events), c.tailer.last, err)
	}
}
