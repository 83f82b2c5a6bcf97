package mysqlbridge

import (
	"bytes"
	"strconv"
	"time"
)

// request tracks the response to a command. The response has one result for each statement. A
// result is an OK packet, an error, or a column count followed by columns, EOF, rows and EOF.
type request struct {
	section   section
	columns   int
	lagColumn int // the index of Seconds_Behind_Source, or -1

	wait      threadWait
	waitStart time.Time
	retry     packet // the command to repeat after a real lock wait timeout, or nil
}

// section is the part of a result to which the next packet belongs.
type section int

const (
	resultStart section = iota
	resultColumns
	resultRows
)

// advance consumes a packet, and reports whether it ends the response.
func (r *request) advance(p packet) (last bool) {
	switch {
	case p.isError():
		return true
	case r.section == resultStart && p.isOK(), r.section == resultRows && p.isEOF():
		r.section = resultStart
		return !p.announcesResult()
	case r.section == resultStart:
		r.section, r.columns, r.lagColumn = resultColumns, 0, -1
	case p.isEOF():
		r.section = resultRows
	case r.section == resultColumns:
		if bytes.Contains(p, []byte("Seconds_Behind_")) {
			r.lagColumn = r.columns
		}
		r.columns++
	}
	return false
}

func (c *conn) startRequest(command packet) {
	if !c.closed {
		c.request = &request{}
		c.send(command, 0)
	}
}

// readResponse relays the response until it is complete or pauses.
func (c *conn) readResponse() { c.readResponseTo(c.reply) }

func (c *conn) readResponseTo(consume func(packet)) {
	for c.request != nil && c.canReceive(c.request.pollTimeout()) {
		p, ok := c.receive()
		if !ok {
			return
		}
		r := c.request
		if r.retry != nil && r.wait.kind == rowLockWait && bytes.Equal(p, lockTimeoutPacket()) {
			c.send(r.retry, 0)
			continue
		}
		if r.section == resultRows && r.lagColumn >= 0 && !p.isEOF() && !p.isError() {
			row := decodeRow(p)
			row[r.lagColumn].String = strconv.Itoa(c.server.replica.lagSeconds())
			p = encodeRow(row)
		}
		if r.advance(p) {
			c.request = nil
		}
		consume(p)
	}
}

// pollTimeout returns the real time after which the bridge checks the process list.
func (r *request) pollTimeout() time.Duration {
	if r.wait.kind != notWaiting {
		return 0
	}
	return 10 * pollInterval
}

// interrupt ends a waiting statement, and returns the rest of its response.
func (c *conn) interrupt() (rest []packet) {
	if c.request == nil {
		return nil
	}
	c.request.wait = threadWait{}
	c.server.kill("QUERY", c.thread)
	c.server.await("a killed statement", func() bool {
		c.readResponseTo(func(p packet) { rest = append(rest, p) })
		return c.request == nil
	})
	return rest
}
