package mysqlbridge

import "time"

// reply buffers a packet for the client, which receives it after the servers have settled.
func (c *conn) reply(p packet) {
	c.output = appendPacket(c.output, p, c.sequence)
	c.sequence++
	c.notify()
}

func (c *conn) notify() {
	select {
	case c.wake <- struct{}{}:
	default:
	}
}

// writeOutput writes to the client until the session ends. A write can block durably, so it must
// not hold the pool's lock.
func (c *conn) writeOutput() {
	defer c.frontend.Close()
	for {
		output, timer, closed := c.takeOutput()
		if len(output) > 0 {
			if _, err := c.frontend.Write(output); err != nil {
				return
			}
		}
		if closed {
			return
		}
		select {
		case <-c.wake:
		case <-timer:
		}
	}
}

// takeOutput handles an expired deadline, and returns the output and a timer for the next deadline.
func (c *conn) takeOutput() (output []byte, timer <-chan time.Time, closed bool) {
	c.server.pool.mu.Lock()
	defer c.server.pool.mu.Unlock()
	now := time.Now()
	if deadline, expire := c.nextDeadline(); expire != nil && !deadline.After(now) {
		expire()
	}
	if deadline, expire := c.nextDeadline(); expire != nil {
		timer = time.After(deadline.Sub(now))
	}
	output, c.output = c.output, nil
	return output, timer, c.closed
}

// nextDeadline returns a virtual time and the function to call then, or nil.
func (c *conn) nextDeadline() (time.Time, func()) {
	switch {
	case c.server.err != nil:
	case c.dump != nil && c.timeouts.heartbeat > 0:
		return c.dump.lastSent.Add(c.timeouts.heartbeat), c.sendHeartbeat
	case c.request != nil:
		return c.request.waitStart.Add(c.timeouts.limit(c.request.wait.kind)), c.expireWait
	}
	return time.Time{}, nil
}
