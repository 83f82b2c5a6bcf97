package edit

import (
	"fmt"

	"cdcd/connector"
	"cdcd/connector/config"
	"cdcd/event"
	"cdcd/sink/target"
)

// Positions reports a connector's stored positions. It omits the progress of snapshots, which
// contains row keys.
type Positions struct {
	Connector string   `json:"connector"`
	Sink      string   `json:"sink,omitempty"` // empty for Kafka
	Raft      Position `json:"raft"`
	Kafka     Position `json:"kafka,omitzero"`
	Next      Position `json:"next"`
}

// Position is a binlog position. If there is none, Description contains the reason.
type Position struct {
	Description  string             `json:"description"`
	Commit       uint64             `json:"commit,omitempty"`
	File         string             `json:"file,omitempty"`
	Pos          uint64             `json:"pos,omitempty"`
	GTIDs        string             `json:"gtids,omitempty"`
	TableVersion event.TableVersion `json:"tableVersion,omitempty"`
}

func newPosition(description string, s event.State) Position {
	p := Position{Description: description, Commit: s.N, File: s.Position.File, Pos: s.Position.Offset, TableVersion: s.Schema}
	if s.Position.GTIDs != nil {
		p.GTIDs = s.Position.GTIDs.String()
	}
	return p
}

// ListPositions returns the positions in raft and Kafka, and the one at which the connector would resume.
func ListPositions(s connector.Offsets) Positions {
	p := Positions{Connector: s.Connector, Sink: s.SinkType, Raft: newPosition(describeRaftState(s), s.Raft.State), Next: findNextStart(s)}
	if s.Unread != nil && s.Delivery != config.Disabled {
		p.Next = Position{Description: "unknown while Kafka is unavailable"}
	}
	if s.SinkType == "" {
		var state event.State
		if s.Kafka.Last != nil {
			state = s.Kafka.Last.State
		}
		p.Kafka = newPosition(describeKafkaState(s), state)
	}
	return p
}

// findNextStart returns where the connector would resume. It treats an unreadable state topic as empty.
func findNextStart(s connector.Offsets) Position {
	state, err := s.Next()
	switch {
	case err != nil:
		return Position{Description: fmt.Sprintf("fails: %v", err)}
	case state.Position.IsZero():
		return Position{Description: "follows snapshot.mode, like a new connector"}
	}
	return newPosition("resumes after "+describePosition(state), state)
}

func describeRaftState(s connector.Offsets) string {
	known := s.Raft
	switch {
	case known.State.N == 0 && known.Writer > 0 && s.SinkType == "":
		return "cleared by cdcd offsets reset --to kafka"
	case known.State.N == 0:
		return "nothing"
	case s.SinkType != "":
		return fmt.Sprintf("%s, stored by session %d", describePosition(known.State), known.Writer)
	}
	how := "without Kafka transactions, or by cdcd offsets reset"
	if known.Fenced {
		how = "in Kafka transactions"
	}
	return fmt.Sprintf("%s, stored by session %d %s", describePosition(known.State), known.Writer, how)
}

func describeKafkaState(s connector.Offsets) string {
	topic := target.StateTopic(s.Connector)
	switch {
	case s.Unread != nil:
		return fmt.Sprintf("unknown: %v", s.Unread)
	case s.Kafka.Last == nil:
		return "nothing in " + topic
	}
	text := fmt.Sprintf("%s, written by session %d of cluster.name %s to %s", describePosition(s.Kafka.Last.State), s.Kafka.Last.Session, s.Kafka.Last.Cluster, topic)
	if s.Kafka.Open {
		text += "; a later Kafka transaction is still open, and the connector will end it at its next start"
	}
	return text
}

// describePosition formats a connector's stored position for display. A state written by cdcd
// offsets reset has no table definitions, and may have no position.
func describePosition(s event.State) string {
	switch {
	case s.Position.IsZero():
		return fmt.Sprintf("commit %d without a position, like a new connector", s.N)
	case s.Schema == 0:
		return fmt.Sprintf("commit %d at %s, with table definitions read from the server at startup", s.N, s.Position)
	}
	return fmt.Sprintf("commit %d at %s, table version %d", s.N, s.Position, s.Schema)
}
