package eventlog

import (
	"slices"

	"github.com/go-mysql-org/go-mysql/replication"
)

// Cursor produces the events of a dump. Its file cannot be purged until it is closed.
type Cursor struct {
	log        *Log
	request    Request // After is cleared when it is reached
	file       *File
	index      int // the next event's index
	queue      []*Event
	misaligned bool  // no event starts at the requested offset
	skipping   bool  // the current group is not sent
	skipped    bool  // the client does not know the offset after the skipped groups
	seen       State // MariaDB: the GTIDs that were skipped
}

// Open starts a dump, or raises error 1236.
func (l *Log) Open(r Request) *Cursor {
	c := &Cursor{log: l, request: r}
	switch {
	case !r.ByGTID:
		c.enter(l.findByOffset(r.Position), max(r.Offset, FirstOffset))
	case l.config.MariaDB:
		c.enter(l.findAfter(r.After), FirstOffset)
	default:
		c.enter(l.findBySet(r.Executed), FirstOffset)
	}
	c.queue[0].noChecksum = !r.Checksum
	return c
}

// Close releases the cursor's file.
func (c *Cursor) Close() { c.file.readers-- }

// enter queues the rotate event and format description that precede a file's events.
func (c *Cursor) enter(f *File, offset int) {
	index, aligned := f.Find(offset)
	c.file, c.index, c.misaligned = f, max(index, 1), !aligned
	f.readers++
	if f.previous.List.Last() == c.request.After {
		c.request.After = GTID{}
	}
	format := *f.Events[0]
	if offset > FirstOffset {
		format.End = 0
	}
	if offset > FirstOffset || c.skipsFirstGroup() { // a creation time would indicate a restart
		format.body = formatEvent(c.log.config.Dialect, 0).body
	}
	c.queue = append(c.queue, c.artificial(rotateEvent(f.Name, offset), 0), &format)
}

func (c *Cursor) skipsFirstGroup() bool {
	if c.log.config.MariaDB {
		return c.request.After.Sequence != 0
	}
	i := slices.IndexFunc(c.file.Events, (*Event).StartsGroup)
	return c.request.ByGTID && i >= 0 && c.request.Executed.Contains(c.file.Events[i].Group.GTID.Set())
}

func (c *Cursor) artificial(e *Event, end int) *Event {
	e.Server, e.End, e.flags = c.log.config.ServerID, end, replication.LOG_EVENT_ARTIFICIAL_F
	return e
}

func (c *Cursor) offset() int { return c.file.Events[c.index-1].End }

// Heartbeat returns a heartbeat event with the cursor's position.
func (c *Cursor) Heartbeat() *Event {
	return &Event{Server: c.log.config.ServerID, End: c.offset(), kind: replication.HEARTBEAT_EVENT, body: []byte(c.file.Name)}
}

// HasMore reports whether the cursor is before the end of the log.
func (c *Cursor) HasMore() bool {
	return len(c.queue) > 0 || c.misaligned || c.index < len(c.file.Events) || c.file != c.log.active()
}

// Next returns the next event to send, or nil at the end of the log.
func (c *Cursor) Next() *Event {
	for len(c.queue) == 0 {
		switch {
		case c.misaligned:
			failDump("bogus data in log event; the first event '%s' at %d", c.file.Name, c.request.Offset)
		case c.index < len(c.file.Events):
			c.readEvent()
		case c.file != c.log.active():
			c.Close()
			c.enter(c.log.File(fileName(c.file.number+1)), FirstOffset)
		case c.skipped:
			c.reportSkipped()
		default:
			return nil
		}
	}
	e := c.queue[0]
	c.queue = slices.Delete(c.queue, 0, 1)
	return e
}

func (c *Cursor) readEvent() {
	e := c.file.Events[c.index]
	if e.StartsGroup() && c.request.ByGTID {
		c.skipping = c.skipGroup(e.Group.GTID)
	}
	switch {
	case e.Group != nil && c.skipping:
		c.skipped = true
	case e.kind != replication.MARIADB_ANNOTATE_ROWS_EVENT || c.request.Annotations:
		c.reportSkipped()
		c.queue = append(c.queue, e)
	}
	c.index++
}

func (c *Cursor) skipGroup(g GTID) bool {
	after := c.request.After
	if !c.log.config.MariaDB {
		return c.request.Executed.Contains(g.Set())
	}
	if after.Sequence == 0 {
		return false
	}
	c.log.checkLogged(after)
	c.seen = c.seen.With(g)
	if g.Server != after.Server || g.Sequence < after.Sequence {
		return true
	}
	if g != after && c.request.Strict {
		failDump("The binlog on the master is missing the GTID %s requested by the slave (even though both a prior and a subsequent sequence number does exist), and GTID strict mode is enabled", after)
	}
	c.request.After = GTID{}
	return g == after
}

// reportSkipped queues the event that advances the client's offset over skipped groups.
func (c *Cursor) reportSkipped() {
	switch {
	case !c.skipped:
	case !c.log.config.MariaDB:
		c.queue = append(c.queue, c.Heartbeat())
	case c.request.After.Sequence == 0:
		c.queue = append(c.queue, c.artificial(listEvent(c.seen.List), c.offset()))
	}
	c.skipped = false
}
