package mysqlbridge

import "regexp"

type waitKind int

const (
	notWaiting waitKind = iota
	metadataLockWait
	rowLockWait
	functionWait
)

// threadWait describes a thread that only another statement or a timeout can wake.
type threadWait struct {
	kind      waitKind
	statement string
	isApplier bool
}

var (
	metadataLockState = regexp.MustCompile(`^Waiting for (.*(metadata|global read|commit|backup|table level) lock|table flush)$`)
	functionState     = regexp.MustCompile(`^(User sleep|Waiting for GTID to be committed|Waiting in MASTER_GTID_WAIT)`)
	// The first line distinguishes the transaction list from the last deadlock.
	rowLockStatus = regexp.MustCompile(`---TRANSACTION .*\n(?:\w+ tables in use.*\n)?LOCK WAIT .*\n\w+ thread id (\d+)`)
)

// listWaits returns the waiting threads by ID.
func (s *Server) listWaits() map[int]threadWait {
	// information_schema.INNODB_TRX is cached, so it may list a wait that has ended.
	rowLocked := map[string]bool{}
	for _, match := range rowLockStatus.FindAllStringSubmatch(s.query("SHOW ENGINE INNODB STATUS").first("Status"), -1) {
		rowLocked[match[1]] = true
	}
	waits := map[int]threadWait{}
	for _, row := range s.query("SHOW PROCESSLIST").rows {
		id, user, state, info := row[0].String, row[1].String, row[6].String, row[7].String
		wait := threadWait{statement: info, isApplier: user == "system user"}
		switch {
		case rowLocked[id]:
			wait.kind = rowLockWait
		case metadataLockState.MatchString(state):
			wait.kind = metadataLockWait
		case functionState.MatchString(state):
			wait.kind = functionWait
		default:
			continue
		}
		waits[parseNumber(id)] = wait
	}
	return waits
}

// findApplier returns the ID of the waiting applier thread, or 0.
func findApplier(waits map[int]threadWait) int {
	for thread, wait := range waits {
		if wait.isApplier {
			return thread
		}
	}
	return 0
}
