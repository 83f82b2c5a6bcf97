package sinkwrap

import (
	"context"
	"testing"

	"cdcd/sink/format"
	"cdcd/sink/target"
)

type counter struct {
	Base
	calls int
}

func (c *counter) Append(context.Context, *format.Batch) error {
	c.calls++
	return nil
}

func TestExtend_KeepsGuarantee(t *testing.T) {
	type deduplicating struct {
		target.Sink
		target.Deduplicator
	}
	for kind, sink := range map[string]target.Sink{
		"plain": struct{ target.Sink }{}, "transactional": struct{ target.Transactional }{}, "deduplicating": deduplicating{},
	} {
		c := &counter{Base: Base{Extend(Base{sink})}}
		s := Extend(c)
		_, transactional := s.(target.Transactional)
		_, deduplicates := s.(target.Deduplicator)
		if transactional != (kind == "transactional") || deduplicates != (kind == "deduplicating") {
			t.Errorf("%s: Transactional = %t, Deduplicator = %t", kind, transactional, deduplicates)
		}
		if err := s.(target.SizeChecker).CheckSize(t.Context(), nil, 0); err != nil {
			t.Errorf("%s: %v", kind, err)
		}
		if n := testing.AllocsPerRun(10, func() { _ = s.Append(t.Context(), nil) }); n > 0 || c.calls == 0 {
			t.Errorf("%s: %v allocations, %d calls of the wrapper", kind, n, c.calls)
		}
	}
}
