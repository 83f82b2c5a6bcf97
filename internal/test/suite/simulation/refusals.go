package simulation

import (
	"fmt"
	"slices"
	"strings"
)

// refusals returns a phrase of each error with which a command may refuse to change the connector's state, and
// the actions, effects and options that justify it.
func refusals() map[string][]string {
	purged := binlogLosses()
	unreachable := []string{"outage", "cut", "slow", "hold", "restore", "failover", "reload-replica"}
	rewritten := []string{"restore"} // a file and an offset then refer to another binlog
	noState := []string{beforeStream, "reset to kafka", startedOver, "lose-data-dir", "restore-data-dir", "lose-state-topic", "switch-kafka", "delivery=at-least-once"}
	return map[string][]string{
		"the cluster is unavailable":             {"lose-quorum", "kill-command"},
		"connection refused":                     unreachable,
		" from Kafka: ":                          append(listNames(brokerFaults()), "outage", "cut", "slow", "lose-marker", "lose-both-markers"),
		"connection lost: read ":                 unreachable,
		"connection lost: closed by the server":  unreachable,
		"connection was bad":                     unreachable,
		"keeps no position in Kafka":             {"delivery=at-least-once"},
		"does not resume streaming":              {"snapshot=always", "snapshot=initial_only", "snapshot=recovery"},
		"raft has no position":                   noState,
		"contains no position":                   append(noState, startAtPosition),
		"the directory does not exist":           {"snapshot=initial_only"}, // no archiver has created it
		"the initial snapshot is incomplete":     noState,
		"is complete only from":                  append(purged, earlyTarget),
		"there is no binlog file":                purged,
		"is outside of":                          rewritten,
		"no event begins at":                     rewritten,
		"is inside a transaction":                rewritten,
		"was purged during the query":            purged,
		"no longer contains its rows":            purged,
		"no transaction committed at or after":   append(purged, noLaterRows, "lag", "rotate", "prepare"),
		"the old rows of the signal table":       {"level=1", "level=2"},
		"are missing from raft":                  {"lose-data-dir", "restore-data-dir", "reset to last"}, // until the first commit after it
		"binlog archive":                         purged,
		"other transactions before the position": {"undo"},
		"has no stored table definitions":        noState,
		"the server reached it while":            {"lag"},
		"the server has purged":                  purged,
		"cannot prove the table definitions":     append(historyGaps(), earlyTarget),
		"the binlog contains no transaction":     append(purged, earlyTarget),
		"the server has not reached":             {"lag", "undo"},
		"the server does not have":               {"lag", "undo"},
	}
}

// reloadedServer is the effect of a command whose server was loaded from a dump, and so lacks the earlier binlog.
const reloadedServer = "reloaded-server"

// historyGaps lists the causes after which the schema history cannot prove the definitions of an earlier position.
func historyGaps() []string {
	return []string{
		startedOver, "reloaded", "undo", "purge", "expire", "restore", reloadedServer,
		"hidden-alter", "captured-ddl=on", "snapshot=recovery", "level=1", "level=2", "lose-data-dir", "restore-data-dir",
	}
}

// binlogLosses lists the actions after which a server lacks a part of its binlog. A failed primary rejoins from a backup.
func binlogLosses() []string {
	return []string{"purge", "expire", "restore", "failover", "reload-replica"}
}

// These causes describe the circumstances of a command.
const (
	beforeStream = "command-before-stream" // the initial snapshot is incomplete
	noLaterRows  = "target-at-end"         // the binlog has no transaction after the target
	earlyTarget  = "target-before-stream"  // the target precedes the end of the first snapshot
)

// checkRefusal requires that the scenario explains why a command has failed.
func checkRefusal(l *ledger, command string, target stamp, err error) {
	if _, ok := explainStop(l.trace, fmt.Sprint(err)); ok {
		return
	}
	circumstances := map[string]bool{
		beforeStream: l.progress.firstUnread() == 0,
		noLaterRows:  l.journal.findLast(func(o operation) bool { return o.stamp <= target }).position == l.journal.recent(0).position,
		earlyTarget:  min(target, l.journal.firstInSecond(target+1)-1) <= l.progress.lastBeforeStream(),
	}
	for phrase, causes := range refusals() {
		applies := l.trace.hasCause(causes) || slices.ContainsFunc(causes, func(c string) bool { return circumstances[c] })
		if applies && strings.Contains(fmt.Sprint(err), phrase) {
			l.trace.count("refusal", phrase)
			return
		}
	}
	l.trace.violate("refusal without a cause", "%s: %v", command, err)
}
