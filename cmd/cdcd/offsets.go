package main

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"
	"go.uber.org/zap"

	"cdcd/connector"
	"cdcd/connector/config"
	"cdcd/daemon"
	"cdcd/event"
	"cdcd/sink/target"
)

func offsetsCommand() *cobra.Command {
	cmd := newCommandGroup("offsets", "Show or reset a connector's position", "  cdcd offsets show --connector shop")
	cmd.AddCommand(offsetsShowCommand(), offsetsResetCommand())
	return cmd
}

// offsetsFlags selects the connector for the offsets, schema and store commands.
type offsetsFlags struct {
	config    string
	connector string
}

func (f *offsetsFlags) register(cmd *cobra.Command) {
	addConfigFlag(cmd.Flags(), &f.config)
	cmd.Flags().StringVar(&f.connector, "connector", "", "name of the connector")
	markRequired(cmd, "connector")
}

// markRequired marks registered flags as required.
func markRequired(cmd *cobra.Command, names ...string) {
	for _, name := range names {
		if err := cmd.MarkFlagRequired(name); err != nil {
			panic(err)
		}
	}
}

// opener opens a connector's stored state: [daemon.Inspect] for reading, or [daemon.Edit] for
// writing.
type opener func(ctx context.Context, config, connector string, log *zap.Logger) (*daemon.StoredConnector, error)

// withStored opens the stored state of the connector named by --connector, passes it to the
// callback, and closes it.
func withStored(cmd *cobra.Command, f offsetsFlags, open opener, do func(*daemon.StoredConnector) error) error {
	stored, err := open(cmd.Context(), f.config, f.connector, newLogger(cmd.ErrOrStderr(), quiet))
	if err != nil {
		return err
	}
	return errors.Join(do(stored), stored.Close())
}

// describeOffsets describes the positions stored in raft and in Kafka.
func describeOffsets(s connector.Offsets) string {
	text := fmt.Sprintf("connector %s\n  raft:  %s\n", s.Connector, describeRaftState(s))
	if s.SinkType != "" {
		return text + "  sink:  " + s.SinkType + ", which stores no position\n"
	}
	return text + "  Kafka: " + describeKafkaState(s) + "\n"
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

// describeNextStart describes where the connector would resume.
func describeNextStart(s connector.Offsets) string {
	if s.Unread != nil && s.Delivery != config.Disabled {
		return "unknown while Kafka is unavailable"
	}
	return describeStartDecision(s)
}

// describeStartDecision describes where the connector would resume. Unlike describeNextStart,
// it treats an unreadable Kafka state topic as empty.
func describeStartDecision(s connector.Offsets) string {
	state, err := s.Next()
	switch {
	case err != nil:
		return fmt.Sprintf("fails: %v", err)
	case state.Position.IsZero():
		return "follows snapshot.mode, like a new connector"
	}
	return "resumes after " + describePosition(state)
}
