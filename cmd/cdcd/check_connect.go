package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"go.uber.org/zap"
	"golang.org/x/sync/errgroup"

	"cdcd/daemon"
	"cdcd/event"
	"cdcd/internal/panics"
)

// checkTimeout bounds how long the surroundings of one connector are looked at.
const checkTimeout = 2 * time.Minute

// The levels of what --connect finds. They are a part of the output in JSON.
const (
	levelOK      = "ok"
	levelWarning = "warning"
	levelError   = "error"
)

// finding is what cdcd check --connect says of a connector's surroundings.
type finding struct {
	Level string `json:"level"`
	Part  string `json:"part"` // server, kafka or schema registry
	Text  string `json:"text"`
	Fix   string `json:"fix,omitempty"` // the statement, command or setting that mends it
}

// settingsFor reads what --connect needs of cdcd.yaml, references included.
func settingsFor(config string) (daemon.Settings, error) {
	if config == "" {
		return daemon.Settings{}, errors.New("--connect needs the file that names the Kafka cluster: --config cdcd.yaml")
	}
	c, err := daemon.LoadConfig(config)
	if err != nil {
		return daemon.Settings{}, err
	}
	return daemon.NewSettings(c, nil, zap.NewNop())
}

// checkedAtOnce is how many connectors are looked at beside each other: where servers are
// away, each takes its time.
const checkedAtOnce = 8

// connectAll looks at what connectors would meet.
func connectAll(ctx context.Context, s daemon.Settings, all []checked) {
	var g errgroup.Group
	g.SetLimit(checkedAtOnce)
	for i := range all {
		g.Go(func() error {
			if err := all[i].connect(ctx, s); err != nil {
				all[i].Errors, all[i].Result = append(all[i].Errors, err.Error()), isRefused
			}
			return nil
		})
	}
	_ = g.Wait() // what went wrong is among the findings
}

// connect looks at what a connector would meet. One that is refused already is left alone.
// The error is that of a regular expression that timed out.
func (c *checked) connect(ctx context.Context, s daemon.Settings) (aborted error) {
	defer panics.RecoverAbort(&aborted)
	if c.Result == isRefused {
		return nil
	}
	cfg, _, err := s.Config.ConnectorWorker().ParseConfig(c.Connector, c.config)
	if err != nil { // a reference leads nowhere on this machine
		for _, problem := range problemsOf(err) {
			c.Errors = append(c.Errors, problem.Error())
		}
		c.Result = isRefused
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	for _, e := range s.Examine(ctx, cfg) {
		for _, found := range e.Found {
			level := levelWarning
			if found.Fatal {
				level, c.Result = levelError, isRefused
			} else if c.Result == runs {
				c.Result = runsWithWarnings
			}
			c.Findings = append(c.Findings, finding{level, e.Part, found.Text, found.Fix})
		}
		for _, fact := range e.Facts {
			c.Findings = append(c.Findings, finding{Level: levelOK, Part: e.Part, Text: fact})
		}
	}
	return nil
}

// printFindings writes a line for each, and the remedy on a line of its own, to be copied.
func printFindings(w io.Writer, all []finding) error {
	for _, f := range all {
		if _, err := fmt.Fprintf(w, "  %-7s  %s: %s\n", f.Level, f.Part, event.Printable(f.Text)); err != nil {
			return err
		}
		if f.Fix == "" {
			continue
		}
		if _, err := fmt.Fprintf(w, "           fix: %s\n", event.Printable(f.Fix)); err != nil {
			return err
		}
	}
	return nil
}
