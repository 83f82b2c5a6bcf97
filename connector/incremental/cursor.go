package incremental

import (
	"sync/atomic"

	"cdcd/binlog"
	"cdcd/event"
)

// Connection is the state of the binlog stream's connection. It is safe for concurrent use.
type Connection struct {
	reconnecting atomic.Bool
	lost         atomic.Bool // since the Stream last checked it
}

// SetHealth has the contract of [binlog.Config.Health].
func (c *Connection) SetHealth(err error) {
	c.reconnecting.Store(err != nil)
	if err != nil {
		c.lost.Store(true)
	}
}

// Switch records that the stream has entered or left the archive. In between, no lost connection reveals a restore.
func (c *Connection) Switch() { c.lost.Store(true) }

// cursor tracks how far a stream has read the binlog.
//
// Its offset may decrease if the stream has resumed by GTIDs alone, because the server may have been
// reloaded. The methods that record a position report that as rewound. The watermarks of earlier reads
// are then invalid.
type cursor struct {
	connection *Connection
	lastCommit event.Commit   // the last transaction boundary
	filePos    event.Position // the file and offset up to which the binlog has been read
}

// recordCommit records the end of a transaction.
func (c *cursor) recordCommit(commit *event.Commit) (rewound bool) {
	p, last := commit.Position, c.lastCommit.Position
	c.lastCommit = *commit
	return c.moveFilePos(p.File, p.Offset, last.File == "" || !binlog.Reached(p.File, p.Offset, last))
}

// recordHeartbeat records the binlog position in a server heartbeat.
func (c *cursor) recordHeartbeat(h event.Heartbeat) (rewound bool) {
	// As in binlog.Tailer, a heartbeat must not add a file and offset to a GTID-only position.
	if c.lastCommit.Position.File != "" {
		c.lastCommit.Position = h.Position
	}
	return c.moveFilePos(h.File, h.Offset, c.lastCommit.Position.File == "")
}

func (c *cursor) moveFilePos(file string, offset uint64, mayDecrease bool) (rewound bool) {
	if file == "" {
		return false
	}
	decreases := !binlog.Reached(file, offset, c.filePos)
	if decreases && !mayDecrease {
		return false
	}
	c.filePos.File, c.filePos.Offset = file, offset
	return decreases
}

// hasFilePos reports whether c.filePos is comparable with the server's offsets. A server may have been
// reloaded while the stream reconnects.
func (c *cursor) hasFilePos() bool {
	return c.filePos.File != "" && !c.connection.reconnecting.Load()
}

// hasReached reports whether the stream has read the server's binlog up to p.
func (c *cursor) hasReached(p event.Position) bool {
	return c.hasFilePos() && binlog.Reached(c.filePos.File, c.filePos.Offset, p)
}

// takeLost reports whether the connection was lost since the previous call.
func (c *cursor) takeLost() bool { return c.connection.lost.Swap(false) }
