package connector

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"go.uber.org/zap"

	"cdcd/connector/config"
	"cdcd/connector/internal/pipeline"
	"cdcd/event"
	"cdcd/internal/base/message"
	"cdcd/offsets"
	"cdcd/retry"
	"cdcd/sink/target"
	"cdcd/source"
)

// isFinalized reports whether the store accepts the fields of [offsets.Level3].
func (c *Connector) isFinalized() bool { return c.hasLevel(offsets.Level3) }

// hasLevel reports whether the store accepts the fields of a level.
func (c *Connector) hasLevel(level offsets.Level) bool {
	store, ok := c.deps.Store.(Clustered)
	return !ok || store.Level() >= level
}

// The delay before a failed connector restarts grows from minBackoff to maxBackoff. The delay
// is reset if the connector makes progress or runs longer than backoffResetAfter.
const (
	minBackoff        = 200 * time.Millisecond
	maxBackoff        = 15 * time.Second
	backoffResetAfter = time.Minute
)

func (c *Connector) runSessions(ctx context.Context) error {
	defer c.notifications.posts.Close(drainTimeout)
	defer c.archive.Close()
	defer c.registries.start(ctx, registryCheckInterval, c.deps.Logger)()
	backoff := &retry.Backoff{Min: minBackoff, Max: maxBackoff}
	err := backoff.Do(ctx, func() (bool, error) { return c.runSession(ctx, backoff) })
	if ctx.Err() != nil {
		c.setPhase(Stopped, nil)
		return nil // a requested stop is not an error
	}
	return err
}

// runSession runs one session and reports whether to start another.
func (c *Connector) runSession(ctx context.Context, backoff *retry.Backoff) (retryable bool, err error) {
	started, before := time.Now(), c.Status().State
	err = (&session{Connector: c}).runWatched(ctx)
	c.deps.Metrics.endSession()
	progressed := madeProgress(before, c.Status().State)
	err = c.large.EndSession(&c.cfg, err, progressed, c.Status().State.Position)
	if ctx.Err() != nil {
		return false, err
	}
	if isOwnershipLost(err) {
		c.setPhase(Stopped, err)
		c.deps.Logger.Info("another node now owns the connector", zap.Error(err))
		return false, nil
	}
	if errors.Is(err, target.ErrMax) {
		c.setPhase(Stopped, nil)
		return false, err
	}
	c.recordRollback(err)
	if c.cfg.Format.DeadLetterTopic != "" {
		err = c.oversized.EndSession(err, progressed)
	}
	class, retryable := classifyError(err)
	if c.cfg.Snapshot.StartsOver() && isPositionLost(err) && !c.discardPosition {
		c.discardPosition, retryable = true, true
		err = fmt.Errorf("%w. snapshot.mode takes a new snapshot instead, which publishes no deletes; run cdcd verify %s --repair afterwards", err, message.ShellWord(c.cfg.Name))
	}
	if c.cfg.Snapshot.Recovers() && strings.Contains(fmt.Sprint(err), "cdcd schema set") {
		err = fmt.Errorf("%w. First replace snapshot.mode=recovery, which discards that definition at every start", err)
	}
	c.deps.Metrics.recordError(class, err)
	err = adviceError{err, c.cfg.Name}
	if !retryable {
		c.setPhase(Failed, err)
		c.deps.Logger.Error("connector failed", zap.String("class", class), zap.Error(err))
		return false, err
	}
	c.setPhase(Starting, err)
	c.deps.Logger.Warn("session ended; restarting from the last stored state", zap.String("class", class), zap.Error(err))
	if time.Since(started) > backoffResetAfter || progressed || errors.Is(err, errDefinitionRead) || errors.Is(err, errPositionSet) {
		backoff.Reset()
	}
	c.restarted = true
	return true, err
}

// adviceError puts the connector's name into the commands that an error suggests. Lower layers do
// not know the name, and write NAME.
type adviceError struct {
	err       error
	connector string
}

func (e adviceError) Error() string {
	name := message.ShellWord(e.connector)
	return strings.NewReplacer("--connector NAME ", "--connector "+name+" ", "cdcd verify NAME ", "cdcd verify "+name+" ").Replace(e.err.Error())
}

func (e adviceError) Unwrap() error { return e.err }

// madeProgress reports whether a later state covers more of the binlog or of a snapshot.
func madeProgress(before, after event.State) bool {
	rows := func(s event.State) (split, snapshot int64) {
		if s.Split != nil {
			split = s.Split.TotalRows()
		}
		if s.Snapshot != nil {
			snapshot = s.Snapshot.Rows
		}
		return split, snapshot
	}
	split, snapshot := rows(before)
	laterSplit, laterSnapshot := rows(after)
	return after.Position.String() != before.Position.String() || laterSplit > split || laterSnapshot > snapshot
}

// recordRollback adds a source transaction to c.rolledBack if err reports that it was rolled
// back.
func (c *Connector) recordRollback(err error) {
	if undone, ok := errors.AsType[*pipeline.RollbackError](err); ok && undone.Group != "" {
		c.rolledBack[undone.Group] = true
	}
}

// checkSplitRollback returns ErrUndoneSplit if part of a source transaction was already
// published, according to s, and the server then rolled that transaction back.
func (c *Connector) checkSplitRollback(s event.State) error {
	if s.Split != nil && c.rolledBack[s.Split.Group] {
		return fmt.Errorf("transaction %s at %s: %w", s.Split.Group, s.Position, ErrUndoneSplit)
	}
	return nil
}

// errUnresolved means that a ${...} reference in the configuration, such as a password, can no
// longer be resolved.
var errUnresolved = errors.New("cannot reload the configuration")

// reloadCredentials resolves the configuration's ${...} references again, because a password
// may have been rotated. For the database, it updates the address, login and TLS settings. For
// Kafka and the object store, it updates only the security settings. Other sinks get all options.
func (c *Connector) reloadCredentials() error {
	if !c.restarted || c.deps.Reread == nil {
		return nil
	}
	now, err := c.deps.Reread()
	if err != nil {
		return fmt.Errorf("%w: %w", errUnresolved, err)
	}
	c.cfg.Host, c.cfg.Port, c.cfg.User, c.cfg.Password, c.cfg.TLS = now.Host, now.Port, now.User, now.Password, now.TLS
	c.servers = now.Servers
	// Keep the cached AWS credentials unless the login failed, because STS may be unavailable.
	if !c.cfg.IAM.Equal(now.IAM) || errors.Is(c.Status().Err, source.ErrAccess) {
		c.cfg.IAM = now.IAM
	}
	if c.cfg.Archive != nil && now.Archive != nil {
		c.cfg.Archive = now.Archive
	}
	if own := c.cfg.Sink.Kafka; own != nil && now.Sink.Kafka != nil {
		c.cfg.Sink.Kafka = &config.KafkaOverride{Brokers: own.Brokers, Secure: now.Sink.Kafka.Secure}
	}
	c.cfg.Large.Store.AccessKeyID, c.cfg.Large.Store.SecretAccessKey = now.Large.Store.AccessKeyID, now.Large.Store.SecretAccessKey
	c.cfg.Signals.Kafka.Secure = now.Signals.Kafka.Secure
	c.cfg.SinkOptions = now.SinkOptions
	return nil
}
