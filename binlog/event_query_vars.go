package binlog

import (
	"bytes"
	"fmt"

	"cdcd/binlog/internal/fields"
)

// statusVars holds the status variables of a QUERY event that the reader uses.
type statusVars struct {
	flags2          uint32
	sqlMode         uint64
	clientCharset   uint16 // collation id of character_set_client, 0 when absent
	connection      uint16 // collation_connection, which applies to literals; 0 when absent
	serverCollation uint16 // collation id of collation_server, 0 when absent
	timestamps      timestampMode
	databases       []byte // NUL-terminated names of the changed databases; nil if not logged
	// atomic is true if the statement was logged with a DDL XID. MySQL 8.0 and later log one
	// for atomic DDL on a base table and for TRUNCATE.
	atomic  bool
	unknown uint8 // code of the unknown variable that stopped parsing; 0 for none
}

// timestampMode is the value of explicit_defaults_for_timestamp. MySQL logs it only with
// statements that depend on it.
type timestampMode uint8

const (
	timestampsUnknown timestampMode = iota
	timestampsImplicit
	timestampsExplicit
)

// Status variable codes. MariaDB's own codes start at 128 and are interleaved with the others.
// Source: MySQL libs/mysql/binlog/event/statement_events.h, Query_event_status_vars; MariaDB
// sql/log_event.h.
const (
	varFlags2           = 0
	varSQLMode          = 1
	varCatalogZero      = 2 // catalog name followed by a NUL byte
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
	varMariaAlter       = 130 // flags of a two-phase ALTER, such as mariaCommitAlter
	varMariaCollations  = 131
	varMariaPadding     = 255 // fills the rest of the status variables
	maxUpdatedDatabases = 16  // above this count, the server logs no database names
)

// varSizes holds the sizes of the fixed-size variables that are skipped.
var varSizes = [256]uint8{
	varAutoIncrement: 4, varTimeNames: 2, varDatabaseCharset: 2, varUpdatedTables: 8, varWritten: 4, varMicros: 3,
	varCommitTime: 8, varCommitTime2: 8, varUTF8Collation: 2, varPrimaryKey: 1, varEncryption: 1, varCascade: 1,
	varMariaMicros: 3, varMariaXID: 8,
}

// parseStatusVars parses status variables. It stops at the first unknown one, because the
// format does not store their sizes.
func parseStatusVars(b []byte) statusVars {
	var v statusVars
	for f := (fields.Reader{Data: b}); len(f.Data) > 0 && f.Err == nil && v.unknown == 0; {
		v.readVariable(&f, f.U8())
	}
	return v
}

func (v *statusVars) readVariable(f *fields.Reader, code uint8) {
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
		v.skipVariable(f, code)
	}
}

// skipVariable skips a variable that the reader does not use.
func (v *statusVars) skipVariable(f *fields.Reader, code uint8) {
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

// updatedDatabases reads the names of the databases that a statement changes, including through
// views, triggers and functions. It returns nil if there were too many for the server to list.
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

// errCharset returns the error for a statement whose character set cannot be determined.
func (v *statusVars) errCharset() error {
	return fmt.Errorf("cannot determine the statement's character set: parsing stopped at unknown status variable %d; upgrade cdcd, or report it with the server's version", v.unknown)
}
