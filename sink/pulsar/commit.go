package pulsar

import (
	"errors"
	"fmt"
	"time"

	"github.com/apache/pulsar-client-go/pulsar"
)

// timeoutChecks is the number of checks for progress within Config.Timeout.
const timeoutChecks = 10

var (
	errDropped = errors.New("broker deduplication dropped a new message")
	errTimeout = errors.New("timed out waiting for an acknowledgement")
)

// acknowledge is the library's callback. It runs on a connection's goroutine, and must not block.
func (s *sink) acknowledge(p *pending, id pulsar.MessageID, err error) {
	if err == nil && id.EntryID() < 0 {
		err = errDropped
	}
	if err != nil {
		s.fail(classify(p.partition.name, err))
		return
	}
	p.entry = entryOf(id)
	p.done.Store(true)
	notify(s.queue.ready)
}

// reportCommits drains the queue and calls the hooks until the session ends.
func (s *sink) reportCommits() {
	ticker := time.NewTicker((s.Config.Timeout + s.Config.producer.BatchingMaxPublishDelay) / timeoutChecks)
	defer ticker.Stop()
	var done []*pending
	stalls := 0 // consecutive checks without progress
	for {
		select {
		case <-s.ctx.Done():
			s.reportHealth(s.err())
			return
		case <-ticker.C:
			if p := s.queue.oldest(); p != nil {
				stalls++
				s.reportStall(p, stalls)
			}
		case <-s.queue.ready:
			if done = s.queue.pop(done[:0]); len(done) == 0 {
				continue
			}
			if stalls > 1 {
				s.reportHealth(nil)
			}
			stalls = 0
			s.complete(done)
			clear(done)
			notify(s.queue.space)
			notify(s.queue.ready)
		}
	}
}

func (s *sink) reportStall(p *partition, stalls int) {
	switch {
	case stalls > timeoutChecks:
		s.fail(classify(p.name, fmt.Errorf("%w after %s", errTimeout, s.Config.Timeout)))
	case stalls > 1:
		s.reportHealth(classify(p.name, errors.New("the broker is slow to acknowledge messages")))
	}
}

// complete processes the result of [queue.pop].
func (s *sink) complete(done []*pending) {
	now, last := time.Now(), done[len(done)-1].commit
	for _, p := range done {
		switch {
		case p.flushed != nil:
			close(p.flushed)
		case p.partition != nil:
			if p.movesMark {
				s.marks.advance(p.partition.id, p.entry, now)
			}
			s.recycle(p)
		}
	}
	if last == nil {
		return
	}
	s.commits++
	last.state.N, last.state.Marks = s.commits, ""
	if !s.Config.Shared {
		last.state.Marks = s.marks.checkpoint(now, last.since, s.queue.acknowledged)
	}
	if s.hooks.Committed != nil {
		s.hooks.Committed(last.state)
	}
}
