package migrate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"cdcd/sink/kafka"
)

// exportOrigin is a connector that the move knows from an [Export] and from Kafka Connect's topics.
// The user must stop it.
type exportOrigin struct {
	*move

	connector, task storedStatus
	committed       time.Time // the time of the offset that readOffset has returned
	offsetsTopic    string    // the topic of that offset
}

func (m *exportOrigin) workerTopic(setting string) connectTopic {
	return connectTopic{m.Kafka, m.ConnectWorker[setting], m.Timeout}
}

func (m *exportOrigin) refresh(ctx context.Context) error {
	c, ok := m.Export.connectors[m.source.name]
	if !ok {
		return fmt.Errorf("%s has no connector with this name; check the spelling", m.Export.Path)
	}
	topic := m.workerTopic(workerStatusTopic)
	connector, task, err := topic.readStatus(ctx, c.Name)
	if err != nil {
		return err
	}
	if connector == (storedStatus{}) && !m.Export.Deleted {
		return fmt.Errorf("cannot determine whether Debezium has stopped, because topic %s has no status for this connector; check both names, or pass --confirm-deleted if you have deleted it", topic.name)
	}
	restarted := m.source.observed && task.started != 0 && task.started != m.task.started
	m.connector, m.task = connector, task
	m.source.config, m.source.observed, m.source.status.Connector.State = c.Config, true, running
	if !restarted && (m.reportsStop() || m.Export.Deleted) {
		m.source.status.Connector.State = stopped
	}
	return nil
}

// reportsStop reports whether the status topic shows a lasting stop. A worker would start an
// UNASSIGNED connector again.
func (m *exportOrigin) reportsStop() bool {
	return (m.connector.deleted || m.connector.State == stopped) && (m.hasTaskEnded() || m.task.State == "")
}

func (m *exportOrigin) hasTaskEnded() bool {
	return m.task.deleted || m.task.State == unassigned || m.task.State == failed
}

// mayHaveTask reports whether the status topic leaves open that the task runs.
func (m *exportOrigin) mayHaveTask() bool { return !m.reportsStop() && !m.hasTaskEnded() }

func (m *exportOrigin) inspect(ctx context.Context) (err error) {
	if m.debezium, err = m.Export.findRelease(m.source.name, m.connector.Version); err != nil {
		return err
	}
	if m.Export.defaultWorker {
		m.note(Warning, "%s names no worker configuration, so MSK Connect's default applies: StringConverter, unless the connector names its own converters", m.Export.Path)
	}
	var cdcd serverInfo
	if err := m.cdcd.call(ctx, http.MethodGet, "/", nil, &cdcd); err != nil {
		return err
	}
	id, err := kafka.ClusterID(ctx, m.Kafka)
	if err != nil {
		return fmt.Errorf("cannot read the ID of the Kafka cluster: %w", err)
	}
	return m.checkKafkaCluster(id, cdcd.Kafka)
}

// readOffset prefers the connector's own offsets topic to the worker's, as Kafka Connect does.
func (m *exportOrigin) readOffset(ctx context.Context) (at offset, err error) {
	topics := []connectTopic{m.workerTopic(workerOffsetsTopic)}
	if own := strings.TrimSpace(m.config[ownOffsetsTopic]); own != "" {
		topics = slices.Insert(topics, 0, connectTopic{m.db.config.Sink.Apply(m.Kafka), own, m.Timeout})
	}
	for i, topic := range topics {
		m.offsetsTopic = topic.name
		at, m.committed, err = topic.readOffset(ctx, m.source.name, m.prefix)
		if i < len(topics)-1 && errors.Is(err, kafka.ErrMissingTopic) {
			m.note(Warning, "the connector's %s, %s, does not exist, so the worker's topic applies, as in Kafka Connect before 3.3", ownOffsetsTopic, topic.name)
		} else if err != nil || !m.committed.IsZero() {
			return at, err
		}
	}
	return at, fmt.Errorf("topic %s has no offset for this connector and the topic prefix %s; check these names, or wait until Debezium has committed one", m.offsetsTopic, m.prefix)
}

// planStop verifies that Debezium has stopped. A dry run only warns, so that it can precede the
// deletion of the connector.
func (m *exportOrigin) planStop(ctx context.Context) error {
	m.note(Carries, "the offset in topic %s; if you recreate the old connector, set its worker's %s to this name", m.offsetsTopic, workerOffsetsTopic)
	for _, check := range []func(context.Context) error{m.checkStatus, m.checkConnections} {
		if err := check(ctx); err != nil {
			if m.Apply {
				return err
			}
			m.note(Warning, "before --apply: %v", err)
		}
	}
	if m.staleOffset = m.source.status.isStopped() && m.task.State != unassigned; m.staleOffset {
		m.note(Duplicates, "the status topic shows no graceful stop of the task; any records that it published after its last offset are repeated")
	} else {
		m.note(Warning, slowShutdownWarning)
	}
	return nil
}

// recheckExport repeats the checks of planStop, if the move applies an export.
func (m *move) recheckExport(ctx context.Context) error {
	export, ok := m.origin.(*exportOrigin)
	if !ok || !m.Apply {
		return nil
	}
	if export.mayHaveTask() {
		if _, err := export.readOffset(ctx); err != nil {
			return err
		}
	}
	if err := export.checkStatus(ctx); err != nil {
		return err
	}
	return export.checkConnections(ctx)
}

func (m *exportOrigin) checkStatus(context.Context) error {
	if !m.source.status.isStopped() {
		return fmt.Errorf("the connector has not stopped on Kafka Connect, which reports its task as %s; delete it there, or pass --confirm-deleted if it was deleted together with its workers", cmp.Or(m.task.State, unassigned))
	}
	if !m.mayHaveTask() {
		return nil
	}
	// A busy task commits in every interval, even if it reads from another server.
	interval := time.Minute
	if millis, err := strconv.Atoi(strings.TrimSpace(m.ConnectWorker["offset.flush.interval.ms"])); err == nil {
		interval = time.Duration(millis) * time.Millisecond
	}
	if rest := time.Until(m.committed.Add(2 * interval)); rest > 0 {
		return fmt.Errorf("the connector may still run on Kafka Connect, because it has recently committed an offset; retry in %s", rest.Truncate(time.Second)+time.Second)
	}
	return nil
}

// setState accepts only the stop that planStop has verified.
func (m *exportOrigin) setState(_ context.Context, state string) error {
	if state != stopped {
		return fmt.Errorf("--from-file cannot change the state to %s, because it does not contact Kafka Connect; change the connector's state there", state)
	}
	return nil
}
