package binlog

import (
	"bytes"
	"fmt"

	"cdcd/binlog/internal/fields"
)

// statusVars is what the reader keeps of a query's status variables.
type statusVars struct {
	flags2          uint32
	sqlMode         uint64
	clientCharset   uint16 // collation id of character_set_client, 0 when absent
	connection      uint16 // collation_connection, of the literals; 0 when absent
	serverCollation uint16 // collation id of collation_server, 0 when absent
	timestamps      timestamps
	databases       []byte // names of the databases that it changes, each with a zero after it; nil when not told
	atomic          bool   // MySQL 8.0 and later: DDL of a base table, or TRUNCATE
	unknown         uint8  // the variable that ended the reading, 0 for none
}

// timestamps is explicit_defaults_for_timestamp, as MySQL logs it with the
// statements that it matters to.
type timestamps uint8

const (
	timestampsUnknown timestamps = iota
	timestampsImplicit
	timestampsExplicit
)

// Codes of status variables. MariaDB writes its own, from 128 on, among the others.
// Source: MySQL libs/mysql/binlog/event/statement_events.h, Query_event_status_vars;
// MariaDB sql/log_event.h.
const (
	varFlags2           = 0
	varSQLMode          = 1
	varCatalogZero      = 2 // with a trailing zero
	varAutoIncrement    = 3
	varCharset          = 4
	varTimeZone         = 5
	varCatalog          = 6
	varTimeNames        = 7
	varDatabaseCharset  = 8
	varUpdatedTables    = 9
	varWritten          = 10
	varInvoker          = 11 // user and host
	varDatabases        = 12
	varMicros           = 13
	varCommitTime       = 14
	varCommitTime2      = 15
	varTimestamps       = 16
	varXID              = 17
	varUTF8Collation    = 18
	varPrimaryKey       = 19
	varEncryption       = 20
	varCascade          = 21
	varMariaMicros      = 128
	varMariaXID         = 129
	varMariaAlter       = 130 // as in the GTID event
	varMariaCollations  = 131
	varMariaPadding     = 255 // up to the end
	maxUpdatedDatabases = 16  // more are not listed
)

// varSizes are the sizes of the variables that are passed over and always have the
// same.
var varSizes = [256]uint8{
	varAutoIncrement: 4, varTimeNames: 2, varDatabaseCharset: 2, varUpdatedTables: 8, varWritten: 4, varMicros: 3,
	varCommitTime: 8, varCommitTime2: 8, varUTF8Collation: 2, varPrimaryKey: 1, varEncryption: 1, varCascade: 1,
	varMariaMicros: 3, varMariaXID: 8,
}

// parseStatusVars reads the variables up to the first one that it does not know, whose
// size nobody tells.
func parseStatusVars(b []byte) statusVars {
	var v statusVars
	for f := (fields.Reader{Data: b}); len(f.Data) > 0 && f.Err == nil && v.unknown == 0; {
		v.read(&f, f.U8())
	}
	return v
}

func (v *statusVars) read(f *fields.Reader, code uint8) {
	switch code {
	case varFlags2:
		v.flags2 = f.U32()
	case varSQLMode:
		v.sqlMode = f.U64()
	case varCharset:
		v.clientCharset = f.U16()
		v.connection = f.U16()
		v.serverCollation = f.U16()
	case varDatabases:
		v.databases = updatedDatabases(f)
	case varTimestamps:
		v.timestamps = timestampsImplicit
		if f.U8() != 0 {
			v.timestamps = timestampsExplicit
		}
	case varXID:
		v.atomic = true
		f.Skip(8)
	default:
		v.pass(f, code)
	}
}

// pass passes over a variable that says nothing to the reader.
func (v *statusVars) pass(f *fields.Reader, code uint8) {
	switch code {
	case varCatalogZero:
		f.Skip(int(f.U8()) + 1)
	case varTimeZone, varCatalog:
		f.Skip(int(f.U8()))
	case varInvoker:
		f.Skip(int(f.U8()))
		f.Skip(int(f.U8()))
	case varMariaAlter:
		if f.U8()&(mariaCommitAlter|mariaRollbackAlter) != 0 {
			f.Skip(8)
		}
	case varMariaCollations:
		f.Skip(4 * int(f.U8()))
	case varMariaPadding:
		f.Rest()
	default:
		if varSizes[code] == 0 {
			v.unknown = code
		}
		f.Skip(int(varSizes[code]))
	}
}

// updatedDatabases reads the names of the databases that a statement changes, also
// through views, triggers and functions; nil where they are too many to be listed.
func updatedDatabases(f *fields.Reader) []byte {
	count, list := f.U8(), f.Data
	if count > maxUpdatedDatabases {
		return nil
	}
	for range count {
		end := bytes.IndexByte(f.Data, 0)
		if end < 0 {
			f.Err = fields.ErrTruncated
			return nil
		}
		f.Skip(end + 1)
	}
	return list[:len(list)-len(f.Data)]
}

// errCharset says that the character set of a statement cannot be told.
func (v *statusVars) errCharset() error {
	return fmt.Errorf("the statement has a status variable that is not known, %d, and before that none tells its character set", v.unknown)
}
