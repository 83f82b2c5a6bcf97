package simulation

// exception names a case in which a topic becomes wrong, and cdcd does not report that topic.
// docs/internals/simulation.md describes each one.
type exception string

const (
	lostRecords         exception = "lost-records"
	lostPosition        exception = "lost-position"
	lostRequests        exception = "lost-requests"
	uncheckedEdit       exception = "unchecked-edit"
	undetectedRestore   exception = "undetected-restore"
	reorderedSnapshot   exception = "reordered-snapshot"
	uncapturedDeletes   exception = "uncaptured-deletes"
	renamedFromCaptured exception = "renamed-from-captured"
)

// exceptions returns the defects that each exception permits.
func exceptions() map[exception]defect {
	return map[exception]defect{
		lostRecords:         anyDefect,
		lostPosition:        anyDefect,
		lostRequests:        unfinished,
		uncheckedEdit:       lacksRows,
		undetectedRestore:   lacksChanges | repeat,
		reorderedSnapshot:   repeat,
		uncapturedDeletes:   lacksDeletes | unfinished,
		renamedFromCaptured: lacksRows,
	}
}
