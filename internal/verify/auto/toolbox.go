package auto

import (
	"context"
	"fmt"
	"time"

	"cdcd/connector/config"
	"cdcd/internal/mark"
	"cdcd/internal/verify"
	"cdcd/internal/verify/topic"
)

const (
	// requestTimeout limits each wait for the connector or Kafka, during which a run occupies the node.
	requestTimeout = 2 * time.Minute
	// idleTimeout is how long the connections and plans of a run are kept for the next one.
	idleTimeout = time.Minute
)

// toolbox keeps connections and plans for consecutive runs, because planning all outputs for each run would
// take quadratic time. Only one run uses it at a time.
type toolbox struct {
	*Scheduler

	session Session

	tools *tools // nil while closed
	used  time.Time
}

type tools struct {
	config  config.Config
	topics  *topic.Client
	outputs verify.OutputCache
	pacer   *pacer
}

func (b *toolbox) isOpen() bool { return b.tools != nil }

func (b *toolbox) open(ctx context.Context) (_ *tools, err error) {
	t := &tools{pacer: newPacer(&b.cfg)}
	if t.config, err = b.session.LoadConfig(); err != nil {
		return nil, err
	}
	t.topics, err = topic.Open(ctx, topic.Config{Kafka: b.cfg.Node.Kafka(&t.config), Store: t.config.Large.Store, Timeout: requestTimeout, Pace: t.pacer.wait})
	return t, err
}

func (t *tools) close() {
	t.topics.Close()
	t.outputs.Close()
}

func (b *toolbox) close() {
	if b.tools != nil {
		b.tools.close()
		b.tools = nil
	}
}

func (b *toolbox) closeIfIdle() {
	if time.Since(b.used) > idleTimeout {
		b.close()
	}
}

// verify sets the report of a run. After an error or a panic, the next run gets new tools and credentials.
func (b *toolbox) verify(ctx context.Context, r *run) (err error) {
	t := b.tools
	b.tools = nil
	if t == nil {
		if t, err = b.open(ctx); err != nil {
			return err
		}
	}
	defer func() {
		if b.tools == nil {
			t.close()
		}
	}()
	t.topics.Reset()
	if r.report, err = verify.Run(ctx, t.newOptions(r, b.session)); err != nil {
		return err
	}
	if r.report.MarksError != "" {
		return fmt.Errorf("update the marks: %s", r.report.MarksError)
	}
	b.tools, b.used = t, time.Now()
	return nil
}

func (t *tools) newOptions(r *run, session Session) verify.Options {
	followThrottle := func() { t.topics.SetRate(r.cfg.Throttle.Limits().Bytes) }
	followThrottle()
	options := verify.Options{
		// A verification that has finished since a checkpoint makes it obsolete.
		Identity: fmt.Sprint(r.cfg.ScanIdentity, t.config.Format.LegacyKeys, r.before.Time.UnixMicro()),
		Config:   &t.config, Daemon: r, Topics: t.topics, WorkDir: r.cfg.Node.workDir(r.trigger.isBackground()), Throttle: r.cfg.Throttle, Timeout: requestTimeout,
		Unattended: &verify.Unattended{
			Output: r.output, All: r.before.coversAll(), Cache: &t.outputs, Quota: &r.cfg.Node.quota, Pace: t.pacer.wait, Yield: r.yield, ProducerID: session.ProducerID,
			Marks: func() []mark.Mark { return r.cfg.Marks.MarksOf(r.output) }, Guards: r.guards,
		},
		Progress: func(p verify.Progress) {
			followThrottle()
			r.showProgress(p)
			r.cfg.Node.queue.noteProgress(r.ticket, p)
		},
	}
	if r.repairs {
		options.Confirm = r.confirm
	}
	return options
}
