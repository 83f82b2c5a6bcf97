package mysqlbridge

import (
	"encoding/binary"
	"errors"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/go-mysql-org/go-mysql/mysql"
)

const (
	longTimeout           = "86400" // seconds; never expires in real time
	defaultRowLockTimeout = 50 * time.Second
)

var (
	timeoutSetting = regexp.MustCompile(`(?i)(\b(?:innodb_)?lock_wait_timeout|@(?:master|source)_heartbeat_period)\s*=\s*(\d+)`)
	waitingCall    = regexp.MustCompile(`(?i)^(SELECT (SLEEP|WAIT_FOR_EXECUTED_GTID_SET|MASTER_GTID_WAIT)\((?:'[^']*',\s*)?)([\d.]+)\)$`)
)

// timeouts holds the durations of a session that elapse in virtual time.
type timeouts struct {
	metadataLock, rowLock, heartbeat time.Duration

	function string // the function that the current statement waits in, or ""
	call     time.Duration
}

// intercept records the durations in a statement, and returns the statement for the process.
func (t *timeouts) intercept(statement string) string {
	t.function, t.call = "", 0
	if match := waitingCall.FindStringSubmatch(statement); match != nil {
		if t.call, _ = time.ParseDuration(match[3] + "s"); t.call > 0 {
			t.function = strings.ToUpper(match[2])
			return match[1] + longTimeout + ")"
		}
	}
	if keyword, _, _ := strings.Cut(statement, " "); strings.EqualFold(keyword, "SET") {
		return timeoutSetting.ReplaceAllStringFunc(statement, t.interceptSetting)
	}
	return statement
}

func (t *timeouts) interceptSetting(assignment string) string {
	match := timeoutSetting.FindStringSubmatch(assignment)
	name, value := strings.ToLower(match[1]), parseNumber(match[2])
	switch name {
	case "lock_wait_timeout":
		t.metadataLock = time.Duration(value) * time.Second
	case "innodb_lock_wait_timeout":
		t.rowLock = time.Duration(value) * time.Second
	default:
		t.heartbeat = time.Duration(value)
		return name + "=" + strconv.Itoa(int(realHeartbeat))
	}
	return name + "=" + longTimeout
}

func (t *timeouts) limit(kind waitKind) time.Duration {
	return map[waitKind]time.Duration{metadataLockWait: t.metadataLock, rowLockWait: t.rowLock, functionWait: t.call}[kind]
}

// expireWait ends the waiting statement as its timeout would.
func (c *conn) expireWait() {
	wait := c.request.wait
	rest := c.interrupt()
	switch {
	case wait.kind != functionWait:
		for _, p := range rest {
			if p.isError() {
				p = lockTimeoutPacket()
			}
			c.reply(p)
		}
	case c.timeouts.function == "":
		c.server.check(wait.statement, errors.New("a function that waits must be the whole SELECT and have a timeout"))
	default:
		results := map[string]string{"SLEEP": "0", "WAIT_FOR_EXECUTED_GTID_SET": "1", "MASTER_GTID_WAIT": "-1"}
		c.startRequest(queryPacket("SELECT " + results[c.timeouts.function]))
	}
	c.server.settle()
}

func lockTimeoutPacket() packet {
	err := mysql.NewDefaultError(mysql.ER_LOCK_WAIT_TIMEOUT)
	return append(binary.LittleEndian.AppendUint16(packet{mysql.ERR_HEADER}, err.Code), "#"+err.State+err.Message...)
}
