package simulation

import (
	"context"
	"encoding/json"
	"fmt"
	"sync"
	"time"

	"cdcd/connector"
	"cdcd/internal/test/env/virtual"
	"cdcd/offsets"
	"cdcd/schema"
)

const (
	connectorName = "shop"
	clusterName   = "simulation"
	raftLatency   = 500 * time.Microsecond
)

// raft stands in for the raft log: it applies commands to the real state machine, and checks what
// they contain. It is safe for concurrent use.
type raft struct {
	trace *trace

	mu        sync.Mutex
	state     *offsets.State
	downUntil time.Time
}

func newRaft(t *trace, level offsets.Level) *raft {
	r := &raft{trace: t, state: offsets.New()}
	if level > offsets.Level1 {
		check(r.apply(offsets.SetLevel{Level: level}))
	}
	return r
}

// read returns the result of a function of the current state.
func read[T any](r *raft, get func(*offsets.State) T) T {
	r.mu.Lock()
	defer r.mu.Unlock()
	return get(r.state)
}

func (r *raft) level() offsets.Level { return read(r, (*offsets.State).Level) }

func (r *raft) clone() *raft { return &raft{trace: r.trace, state: read(r, (*offsets.State).Clone)} }

func (r *raft) apply(c offsets.Command) error {
	frame, err := offsets.Encode(c)
	if err != nil {
		return err
	}
	c = must(offsets.Decode(frame))
	r.inspect(c)
	return read(r, func(s *offsets.State) error { return s.Apply(s.Index()+1, c) })
}

func (r *raft) inspect(c offsets.Command) {
	if _, ok := c.(offsets.SetLevel); ok {
		return
	}
	text := string(must(json.Marshal(c)))
	if needs := offsets.Needs(c); needs > r.level() {
		r.trace.violate("field above the level", "a cluster at level %d received a command of level %d: %s", r.level(), needs, text)
	}
	r.trace.checkNoRowValues("raft", text)
}

// inspectTable checks an entry of the schema history, which the state machine does not interpret.
func (r *raft) inspectTable(t *schema.Table, definition []byte) {
	if (r.level() < offsets.Level3 && (t.Lists != "" || t.Contracts != "")) || (r.level() < offsets.Level5 && t.Lineage != "") {
		r.trace.violate("field above the level", "a cluster at level %d received the history entry %s", r.level(), definition)
	}
	r.trace.checkNoRowValues("raft", string(definition))
}

func (r *raft) loseQuorum(d time.Duration) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.downUntil = time.Now().Add(d)
}

// travel takes the time of a message to or from the leader, and fails if there is none.
func (r *raft) travel(ctx context.Context) error {
	virtual.Sleep(raftLatency)
	r.mu.Lock()
	defer r.mu.Unlock()
	switch {
	case ctx.Err() != nil:
		return fmt.Errorf("%w: %w", connector.ErrUnavailable, ctx.Err())
	case time.Now().Before(r.downUntil):
		return connector.ErrUnavailable
	}
	return nil
}

func (r *raft) stored() connector.Stored {
	return read(r, func(s *offsets.State) connector.Stored {
		writer := s.Writer(connectorName)
		return connector.Stored{
			State: s.Offset(connectorName), Writer: uint64(writer.ID), Fenced: writer.ID > 0 && !writer.Producer.IsZero(),
			Session: uint64(s.Session(connectorName).ID), Tables: schema.Version(s.NewestTable(connectorName)),
		}
	})
}

func (r *raft) generation() offsets.Generation {
	return read(r, func(s *offsets.State) offsets.Generation { return s.Generation(connectorName) })
}

func (r *raft) revision() uint64 {
	return read(r, func(s *offsets.State) uint64 { return s.Revision(connectorName) })
}

func (r *raft) history() (tables []*schema.Table) {
	for _, t := range read(r, func(s *offsets.State) []offsets.Table { return s.Tables(connectorName, s.NewestTable(connectorName)) }) {
		tables = append(tables, must(connector.DecodeTable(schema.Version(t.Version), t.Definition)))
	}
	return tables
}
