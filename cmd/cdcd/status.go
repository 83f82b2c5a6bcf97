package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"cdcd/event"
)

// statusFlags are the flags of cdcd status.
type statusFlags struct {
	nodeFlags

	watch  bool
	asJSON bool
}

func statusCommand() *cobra.Command {
	var f statusFlags
	cmd := &cobra.Command{
		Use:   "status",
		Short: "Show the connectors of a node's cluster, and how far snapshots are",
		Long: "Show the connectors of a node's cluster, and how far snapshots are: of the connectors\n" +
			"that run on the node itself. It is asked over HTTP, which needs a token only where http.guests is none.",
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return showStatus(cmd, f) },
	}
	f.add(cmd)
	cmd.Flags().StringVar(&f.config, "config", "cdcd.yaml", "the configuration of a node on this machine")
	cmd.Flags().BoolVar(&f.watch, "watch", false, "draw it again each second, until Ctrl-C")
	jsonFlags(cmd, &f.asJSON, "print JSON, as the node answers it")
	cmd.MarkFlagsMutuallyExclusive("watch", "json", "output")
	cmd.MarkFlagsMutuallyExclusive("node", "config")
	return cmd
}

func showStatus(cmd *cobra.Command, f statusFlags) error {
	node, err := f.open()
	if err != nil {
		return err
	}
	ctx, out := cmd.Context(), cmd.OutOrStdout()
	terminal := screenOf(out)
	if f.watch && terminal == nil {
		return errors.New("--watch draws on a terminal, and stdout is none: leave it out, or ask again and again with --json")
	}
	body, err := node.do(ctx, http.MethodGet, "/status", nil)
	if err != nil {
		return err
	}
	if f.asJSON {
		_, err := out.Write(body)
		return err
	}
	s, err := parseStatus(body)
	switch {
	case err != nil:
		return err
	case f.watch:
		return watchStatus(ctx, terminal, node, s)
	}
	columns := 100
	if terminal != nil {
		columns, _ = terminal.Size()
	}
	_, err = io.WriteString(out, strings.Join(s.lines(columns), "\n")+"\n")
	return err
}

// parseStatus reads what a node answers.
func parseStatus(body []byte) (nodeStatus, error) {
	var s nodeStatus
	if err := json.Unmarshal(body, &s); err != nil || s.Cluster.Name == "" {
		return s, errors.Join(errors.New("the answer is not one of cdcd's /status"), err)
	}
	return s, nil
}

// watchEvery is how often a node is asked.
const watchEvery = time.Second

// watchStatus draws a status again and again until ctx ends, which is no error. A node
// that does not answer may be about to start again: what it said last stays.
func watchStatus(ctx context.Context, terminal screen, node node, s nodeStatus) error {
	f := &footer{screen: terminal}
	tick := time.NewTicker(watchEvery)
	defer tick.Stop()
	var away error
	for {
		columns, height := terminal.Size()
		lines := s.lines(columns)
		if away != nil {
			lines = append([]string{"what follows is old: " + event.Printable(away.Error())}, lines...)
		}
		if err := f.draw(fitted(lines, columns, height)); err != nil {
			return err
		}
		select {
		case <-ctx.Done():
			return nil
		case <-tick.C:
		}
		var now nodeStatus
		body, err := node.do(ctx, http.MethodGet, "/status", nil)
		if err == nil {
			now, err = parseStatus(body)
		}
		if away = err; err == nil {
			s = now
		}
	}
}

// fitted is what of lines a terminal has room for, less one line for the cursor.
func fitted(lines []string, columns, height int) []string {
	if room := max(height-1, 1); len(lines) > room {
		more := fmt.Sprintf("… and %d lines more: the terminal is too low", len(lines)-room+1)
		lines = append(lines[:room-1:room-1], more)
	}
	out := make([]string, len(lines))
	for i, l := range lines {
		out[i] = cut(l, columns-1)
	}
	return out
}
