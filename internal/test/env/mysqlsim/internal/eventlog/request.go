package eventlog

import (
	"slices"

	"github.com/go-mysql-org/go-mysql/mysql"

	"cdcd/internal/test/env/mysqlsim/internal/catalog"
	"cdcd/internal/test/env/mysqlsim/internal/sqlerr"
)

// Request describes a dump.
type Request struct {
	Position
	ByGTID      bool
	Executed    Set  // MySQL: the transactions to skip
	After       GTID // MariaDB: the last transaction to skip
	Strict      bool // MariaDB: After must be in the binlog
	Annotations bool // MariaDB: send Annotate_rows events
	Checksum    bool // the first rotate event has a checksum
}

func failDump(format string, args ...any) {
	sqlerr.Raisef(mysql.ER_MASTER_FATAL_ERROR_READING_BINLOG, format, args...)
}

func (l *Log) findByOffset(p Position) *File {
	f := l.File(p.File)
	switch {
	case f == nil:
		failDump("Could not find first log file name in binary log index file")
	case p.Offset > f.Size():
		failDump("Client requested %s", catalog.Choose(l.config.Dialect,
			"source to start replication from position > file size", "master to start replication from impossible position"))
	}
	return f
}

func (l *Log) findBySet(executed Set) *File {
	switch {
	case !l.config.GTIDs:
		failDump("The replication sender thread cannot start in AUTO_POSITION mode: this server has GTID_MODE = OFF instead of ON.")
	case !executed.Subtract(l.unassigned()).Contains(executed):
		failDump("Replica has more GTIDs than the source has, using the source's SERVER_UUID.")
	case !executed.Contains(l.Purged()):
		failDump("Cannot replicate because the source purged required binary logs.")
	}
	i := len(l.Files) - 1
	for !executed.Contains(l.Files[i].previous.Set) {
		i--
	}
	return l.Files[i]
}

// checkLogged rejects an unknown MariaDB position. An empty binlog accepts any position.
func (l *Log) checkLogged(after GTID) {
	if after.Sequence != 0 && len(l.logged.List) > 0 && !l.logged.List.reaches(after) {
		failDump("Error: connecting slave requested to start from GTID %s, which is not in the master's binlog", after)
	}
}

func (l *Log) findAfter(after GTID) *File {
	l.checkLogged(after)
	for _, f := range slices.Backward(l.Files) {
		if previous := f.previous.List; previous.Last() == after || (after.Sequence != 0 && !previous.reaches(after)) {
			return f
		}
	}
	failDump("Could not find GTID state requested by slave in any binlog files. Probably the slave state is too old and required binlog files have been purged.")
	return nil
}
