package kafka

import (
	"context"
	"errors"
	"fmt"

	kafkago "github.com/segmentio/kafka-go"

	"cdcd/internal/problem/stall"
)

var errNoResponse = failure().New("Kafka has not responded to a request")

// watchStalls holds the tasks of the two requests that every round sends. They are nil before Start.
type watchStalls struct{ metadata, offsets *stall.Task }

func newWatchStalls(ctx context.Context) watchStalls {
	return watchStalls{stall.New(ctx, stall.TopicCheck, ""), stall.New(ctx, stall.TopicCheck, "")}
}

// explainStall returns the error of a request as the cause of a stall, or nil.
func explainStall(request string, err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, context.DeadlineExceeded):
		err = errNoResponse
	}
	return failure().Errorf("request %s: %w", request, err)
}

// findDenied returns an error if the principal may not describe a topic that the configuration has.
func (w *watch) findDenied() error {
	first := ""
	for name, t := range w.topics {
		if !t.deniedSince.IsZero() && (t.configured || w.k.topics[name] != nil) && (first == "" || name < first) {
			first = name
		}
	}
	if first == "" {
		return nil
	}
	return annotateMissingACL(kafkago.TopicAuthorizationFailed, "Describe", first)
}

// findFailure returns the error of the first failed probe, or nil.
func findFailure(probes []*probe) error {
	for _, r := range probes {
		switch {
		case r.requestErr != nil:
			return r.requestErr
		case r.err != nil:
			return fmt.Errorf("partition %d of topic %s: %w", r.index, r.topic, r.err)
		}
	}
	return nil
}
