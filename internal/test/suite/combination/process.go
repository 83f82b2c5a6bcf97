package combination

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"cdcd/connector"
	"cdcd/connector/config"
	"cdcd/sink/target"
)

// process is a connector that runs in the background, for one session.
type process struct {
	*connector.Connector

	cancel context.CancelFunc
	done   chan struct{}
	err    error // valid once done is closed
}

// startConnector starts a connector from the state and the schema history in out.
func startConnector(ctx context.Context, cfg config.Config, out *sink) *process {
	ctx, cancel := context.WithCancel(ctx)
	p := &process{cancel: cancel, done: make(chan struct{})}
	p.Connector = connector.New(cfg, connector.Deps{
		Store: connector.NewMemory(out.from.state), Workers: 2,
		OpenSink: func(_ context.Context, _ config.Config, hooks target.Hooks) (connector.Sink, error) {
			out.hooks = hooks
			if out.from.state.MessageEpoch != "" {
				return deduplicator{out}, nil
			}
			return out, nil
		},
		Reread: p.refuseRetry,
	})
	go func() {
		defer close(p.done)
		err := p.Run(ctx)
		p.err = cmp.Or(p.err, err)
	}()
	return p
}

// refuseRetry is called before a second session. It stops the connector with errRetried.
func (p *process) refuseRetry() (config.Config, error) {
	p.err = fmt.Errorf("%w: %w", errRetried, p.Status().Err)
	p.cancel()
	return config.Config{}, p.err
}

// errRetried is a violation, because nothing fails temporarily in this test.
var errRetried = errors.New("the connector retries")

func (p *process) isRunning() bool {
	select {
	case <-p.done:
		return false
	default:
		return true
	}
}

// stop stops the connector gracefully, and returns its error if it had failed.
func (p *process) stop() error {
	p.cancel()
	<-p.done
	return p.err
}
