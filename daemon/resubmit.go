package daemon

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"go.uber.org/zap"

	"cdcd/cluster"
	"cdcd/connector/configfile"
	"cdcd/connector/property"
	"cdcd/offsets"
	"cdcd/retry"
)

// resubmitEvery is how often it is looked whether files still have to wait.
const resubmitEvery = 5 * time.Second

// levelPollInterval is how often a node with deferred files checks the level of the cluster.
const levelPollInterval = 200 * time.Millisecond

// opensElsewhere tells whether a configuration that does not open here is good: there are
// other nodes, and none that runs the connector says that it does not open there either.
// When cluster.secret was changed on all nodes, one of them says so.
func opensElsewhere(v cluster.View, connector string) bool {
	c := v.Connectors[connector]
	return len(v.Members) > 1 && (c.Node == v.Node || !property.SaysUnopened(c.Error))
}

// resubmit submits the files again until none has to wait. While a stored configuration
// does not open here, the node takes no connectors: it would fail to run them.
func (d *Daemon) resubmit(ctx context.Context, s submission, files []configfile.Connector, waiting refusals) {
	if names := waiting.causedBy(errOtherSecret).connectors(); len(names) > 0 {
		s.log.Error("the connectors' files are not given to the cluster", zap.Strings("connectors", names), zap.Error(errOtherSecret))
	}
	for _, r := range waiting.causedBy(offsets.ErrLevel) {
		s.log.Error("cannot store the connector's file before the cluster is finalized", zap.String("connector", r.connector), zap.Error(r.err))
	}
	s.fullLog = s.log
	s.log = s.log.WithOptions(zap.IncreaseLevel(zap.ErrorLevel)) // what becomes of the other files was said
	// submitted is the level at the last attempt. It starts at 0 because the cluster may have
	// been finalized since the caller's attempt.
	var submitted offsets.Level
	for {
		unopened, deferred := waiting.causedBy(errOtherSecret).connectors(), waiting.causedBy(offsets.ErrLevel)
		d.cordon(unopened)
		d.deferred.Store(&deferred)
		if len(waiting) == 0 {
			d.log.Info("the connectors' files are given to the cluster")
			return
		}
		pause := levelPollInterval
		if len(unopened) > 0 {
			pause = resubmitEvery
		}
		if retry.Sleep(ctx, pause) != nil {
			return
		}
		level := levelOf(d.node)
		if len(unopened) == 0 && level == submitted {
			continue
		}
		left, err := s.submit(ctx, files)
		if err != nil {
			d.log.Warn("the connectors' files could not be given to the cluster", zap.Error(err))
			_ = retry.Sleep(ctx, resubmitEvery-pause) // the next round returns if ctx has ended
			continue
		}
		waiting, submitted = left, level
	}
}

// cordon keeps connectors off this node while some that are to run do not open here, or
// this node lacks what others refer to.
func (d *Daemon) cordon(waiting []string) {
	var running []string
	d.node.Read(func(s *offsets.State) {
		running = slices.DeleteFunc(slices.Clone(waiting), func(name string) bool { return s.Target(name) != offsets.Running })
	})
	d.node.StandAside(len(running) > 0 || d.unresolved != nil)
	if len(running) == 0 {
		d.cordoned.Store(d.unresolved)
		return
	}
	err := fmt.Errorf("connector %s: %w", strings.Join(running, ", "), errOtherSecret)
	d.cordoned.Store(&err)
}
