package sinkwrap

import (
	"context"
	"time"

	"cdcd/sink/format"
	"cdcd/sink/target"
)

// Wrapper is a type that embeds [Base].
type Wrapper interface {
	target.Sink
	target.SizeChecker
	target.Measurer
	target.HealthReporter
	unwrap() target.Sink
}

// Extend makes w a [target.Transactional] or a [target.Deduplicator] if its sink is one. These
// interfaces have no defaults, because they determine the delivery guarantee.
func Extend(w Wrapper) target.Sink {
	switch s := w.unwrap().(type) {
	case target.Transactional:
		type deeper struct{ target.Transactional } // gives the methods of w precedence
		return struct {
			Wrapper
			deeper
		}{w, deeper{s}}
	case target.Deduplicator:
		return struct {
			Wrapper
			target.Deduplicator
		}{w, s}
	}
	return w
}

// Unwrap returns the innermost sink, for the optional interfaces that no wrapper changes.
func Unwrap(s target.Writer) target.Writer {
	if w, ok := s.(Wrapper); ok {
		return Unwrap(w.unwrap())
	}
	return s
}

// Base forwards each call to a sink, and uses a default if the sink lacks the method.
type Base struct{ target.Sink }

func (b Base) unwrap() target.Sink { return b.Sink }

// CheckSize implements [target.SizeChecker].
func (b Base) CheckSize(ctx context.Context, batch *format.Batch, i int) error {
	if s, ok := b.Sink.(target.SizeChecker); ok {
		return s.CheckSize(ctx, batch, i)
	}
	return nil
}

// Measure implements [target.Measurer].
func (b Base) Measure(ctx context.Context, batch *format.Batch, i int) (target.Measurement, error) {
	return target.Measure(ctx, b.Sink, batch, i)
}

// HealthSince implements [target.HealthReporter].
func (b Base) HealthSince(since time.Time) (delivered, outage bool) {
	return target.HealthSince(b.Sink, since)
}
