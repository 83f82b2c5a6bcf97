package mysqlbridge

import (
	"time"

	"cdcd/event"
	"cdcd/internal/test/env/mysqltest"
)

// dialect holds the settings, statements and variable names that differ between the flavors.
type dialect struct {
	version         mysqltest.Version
	flags           []string
	rowMetadata     string        // the default of binlog_row_metadata
	lockWaitTimeout time.Duration // the default of lock_wait_timeout

	showBinlogEnd, resetBinlog string
	changeSource               string // a format for the host and port
	executedGTIDs, purgedGTIDs string
}

func dialectOf(flavor event.Flavor) dialect {
	if flavor == event.MariaDB {
		return dialect{
			version:         mysqltest.MariaDB1011,
			flags:           []string{"--log-slave-updates"},
			rowMetadata:     "NO_LOG",
			lockWaitTimeout: 24 * time.Hour,
			showBinlogEnd:   "SHOW MASTER STATUS",
			resetBinlog:     "RESET MASTER",
			changeSource:    "CHANGE MASTER TO MASTER_HOST='%s', MASTER_PORT=%d, MASTER_USER='root', MASTER_USE_GTID=slave_pos",
			executedGTIDs:   "gtid_binlog_state",
			purgedGTIDs:     "gtid_binlog_state",
		}
	}
	return dialect{
		version: mysqltest.MySQL97,
		// With one worker, a lock wait blocks the whole applier. The log writer threads would spin.
		flags:           []string{"--replica-parallel-workers=1", "--innodb-log-writer-threads=OFF"},
		rowMetadata:     "MINIMAL",
		lockWaitTimeout: 365 * 24 * time.Hour,
		showBinlogEnd:   "SHOW BINARY LOG STATUS",
		resetBinlog:     "RESET BINARY LOGS AND GTIDS",
		changeSource:    "CHANGE REPLICATION SOURCE TO SOURCE_HOST='%s', SOURCE_PORT=%d, SOURCE_USER='root', SOURCE_AUTO_POSITION=1, SOURCE_SSL=0",
		executedGTIDs:   "gtid_executed",
		purgedGTIDs:     "gtid_purged",
	}
}
