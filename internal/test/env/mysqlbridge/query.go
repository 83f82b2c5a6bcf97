package mysqlbridge

import (
	"regexp"
	"strings"
	"time"
)

var (
	readOnlyStatement = regexp.MustCompile(`(?i)^\s*(SELECT|SHOW|SET (SESSION|NAMES))\b`)
	ddlStatement      = regexp.MustCompile(`(?i)^\s*(ALTER|DROP|RENAME|TRUNCATE)\b`)
)

// isReadOnly reports whether a query certainly leaves the binlog unchanged.
func isReadOnly(query string) bool {
	for statement := range strings.SplitSeq(query, ";") {
		if !readOnlyStatement.MatchString(statement) {
			return false
		}
	}
	return true
}

func (c *conn) startQuery(statement string) {
	command := queryPacket(c.timeouts.intercept(statement))
	switch {
	case c.server.isMariaDB() && ddlStatement.MatchString(statement):
		c.startMariaDBDDL(command)
		return
	case strings.EqualFold(statement, "SHOW WARNINGS"): // SET would clear them
	case !c.clock.Equal(time.Now()) || !isReadOnly(statement):
		c.prepareSession(longTimeout)
	}
	c.startRequest(command)
}

// startMariaDBDDL starts a statement that may ignore KILL while it waits for the table lock of a
// prepared XA branch. It therefore gets a short real timeout, and is retried until it is interrupted.
func (c *conn) startMariaDBDDL(command packet) {
	c.prepareSession("1")
	c.clock = time.Time{} // the next statement restores the timeout
	c.startRequest(command)
	if c.request != nil {
		c.request.retry = command
	}
}

// prepareSession sets the session's clock and its real innodb_lock_wait_timeout.
func (c *conn) prepareSession(timeout string) {
	c.inject(queryPacket(c.server.clockStatement() + ", innodb_lock_wait_timeout = " + timeout))
	c.clock = time.Now()
}
