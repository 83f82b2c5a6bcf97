package pulsar

import (
	"errors"
	"fmt"
	"time"

	"github.com/apache/pulsar-client-go/pulsar"

	"cdcd/internal/problem"
)

// timeoutChecks is the number of checks for progress within Config.timeout.
const timeoutChecks = 10

var (
	errDropped = problem.New("pulsar.dropped", "broker deduplication dropped a new message")
	errTimeout = problem.New("pulsar.timeout", "timed out waiting for an acknowledgement")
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
	p.entry = entryID{id.LedgerID(), id.EntryID()}
	p.done.Store(true)
	notify(s.queue.ready)
}

// reportCommits drains the queue and calls the hooks until the session ends.
func (s *sink) reportCommits() {
	ticker := time.NewTicker((s.Config.timeout + s.batchDelay) / timeoutChecks)
	defer ticker.Stop()
	var done []*pending
	stalls := 0 // consecutive checks without progress
	for {
		select {
		case <-s.ctx.Done():
			s.reportEnd()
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
		s.fail(classify(p.name, fmt.Errorf("%w after %s", errTimeout, s.Config.timeout)))
	case stalls > 1:
		s.reportHealth(classify(p.name, errors.New("the broker is slow to acknowledge messages")))
	}
}

// complete processes the result of [queue.pop].
func (s *sink) complete(done []*pending) {
	last := done[len(done)-1].commit
	for _, p := range done {
		switch {
		case p.flushed != nil:
			close(p.flushed)
		case p.partition != nil:
			s.settled.Store(nil)
			if p.partition.readUpTo != nil {
				s.checkFirstEntry(p)
			}
			if p.movesBookmark {
				s.bookmarks.advance(p.partition.id, p.entry)
			}
			s.recycle(p)
		}
	}
	if last != nil {
		s.report(last)
	}
}

func (s *sink) report(c *commit) {
	s.commits++
	c.state.N, c.state.Marks = s.commits, ""
	if !s.Config.shared {
		c.state.Marks = s.bookmarks.checkpoint(time.Now(), c.since, s.queue.acknowledged)
	}
	if s.hooks.Committed != nil {
		s.hooks.Committed(c.state)
	}
	if c.replaying || s.Config.shared {
		c = nil
	}
	s.settled.Store(c)
}

// reportEnd repeats the last commit if no message follows it. Its bookmarks record that, so that the
// next session does not warn about deleted messages.
func (s *sink) reportEnd() {
	if c := s.settled.Load(); c != nil && s.queue.empty() {
		s.bookmarks.endedBy, s.bookmarks.encodedAt = s.session, time.Time{}
		s.report(c)
	}
}
