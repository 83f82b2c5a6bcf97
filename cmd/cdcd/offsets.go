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
	cmd := newCommandGroup("offsets", "Show where a connector goes on at the next start, or decide it")
	cmd.AddCommand(offsetsShowCommand(), offsetsResetCommand())
	return cmd
}

// offsetsFlags are the flags of whatever looks at one connector.
type offsetsFlags struct {
	config    string
	connector string
}

func (f *offsetsFlags) register(cmd *cobra.Command) {
	cmd.Flags().StringVar(&f.config, "config", "cdcd.yaml", "the daemon's configuration")
	cmd.Flags().StringVar(&f.connector, "connector", "", "name of the connector")
	require(cmd, "connector")
}

// require makes flags that were registered required.
func require(cmd *cobra.Command, names ...string) {
	for _, name := range names {
		if err := cmd.MarkFlagRequired(name); err != nil {
			panic(err)
		}
	}
}

// opener is [daemon.Inspect] or [daemon.Edit].
type opener func(ctx context.Context, config, connector string, log *zap.Logger) (*daemon.StoredConnector, error)

// withStored calls do with what is stored of the connector that the flags name.
func withStored(cmd *cobra.Command, f offsetsFlags, open opener, do func(*daemon.StoredConnector) error) error {
	stored, err := open(cmd.Context(), f.config, f.connector, newLogger(cmd.ErrOrStderr(), quiet))
	if err != nil {
		return err
	}
	return errors.Join(do(stored), stored.Close())
}

// describe says what raft and Kafka know.
func describe(s connector.Offsets) string {
	return fmt.Sprintf("connector %s\n  raft:  %s\n  Kafka: %s\n", s.Connector, inRaft(s.Raft), inKafka(s))
}

func inRaft(known connector.Stored) string {
	switch {
	case known.State.N == 0 && known.Writer > 0:
		return "forgotten by cdcd offsets reset --to kafka"
	case known.State.N == 0:
		return "nothing"
	}
	how := "without Kafka transactions, or by cdcd offsets reset"
	if known.Fenced {
		how = "in Kafka transactions"
	}
	return fmt.Sprintf("%s, stored by session %d %s", place(known.State), known.Writer, how)
}

func inKafka(s connector.Offsets) string {
	topic := target.StateTopic(s.Connector)
	switch {
	case s.Unread != nil:
		return fmt.Sprintf("not known: %v", s.Unread)
	case s.Kafka.Last == nil:
		return "nothing in " + topic
	}
	text := fmt.Sprintf("%s, written by session %d of cluster.name %s to %s", place(s.Kafka.Last.State), s.Kafka.Last.Session, s.Kafka.Last.Cluster, topic)
	if s.Kafka.Open {
		text += "; a transaction is open after it, which the next start ends"
	}
	return text
}

// place says where a state is. An operator's may be nowhere yet, and knows no
// tables.
func place(s event.State) string {
	switch {
	case s.Position.IsZero():
		return fmt.Sprintf("commit %d, at no position: as at a first start", s.N)
	case s.Schema == 0:
		return fmt.Sprintf("commit %d at %s, with the tables as they are when the connector starts", s.N, s.Position)
	}
	return fmt.Sprintf("commit %d at %s, table version %d", s.N, s.Position, s.Schema)
}

// next says what the next start does.
func next(s connector.Offsets) string {
	if s.Unread != nil && s.Delivery != config.Disabled {
		return "not known without Kafka"
	}
	return verdict(s)
}

// verdict is next where Kafka is taken to hold nothing while it is not known.
func verdict(s connector.Offsets) string {
	state, err := s.Next()
	switch {
	case err != nil:
		return fmt.Sprintf("stops: %v", err)
	case state.Position.IsZero():
		return "begins as at a first start, by snapshot.mode"
	}
	return "goes on after " + place(state)
}
