package simulation

import (
	"encoding/binary"
	"regexp"

	"github.com/go-mysql-org/go-mysql/client"
	"github.com/go-mysql-org/go-mysql/mysql"
	"github.com/go-mysql-org/go-mysql/replication"

	"cdcd/internal/test/suite/simulation/exact"
)

// readHistory reads the binlogs of all servers.
func readHistory(w *world) (h exact.History) {
	layouts := listLayouts(w)
	layouts[markerTable] = [][]string{{"id"}}
	for i := range w.db.servers {
		h.Logs = append(h.Logs, exact.ParseLog(dumpBinlog(w, i), layouts))
	}
	h.MinView, h.MaxView = h.Logs[0].FindInsert(lastOf(baseTables()), firstID)+1, h.Logs[0].FindInsert(markerTable, w.streamMarker)
	return h
}

var columnDefinition = regexp.MustCompile("\n  `(\\w+)`")

// listLayouts returns the column names in each definition that a table has had.
func listLayouts(w *world) exact.Layouts {
	layouts, last := exact.Layouts{}, map[string]string{}
	for _, o := range w.journal.operations {
		for table, definition := range o.definitions {
			if definition == last[table] {
				continue
			}
			var names []string
			for _, match := range columnDefinition.FindAllStringSubmatch(definition, -1) {
				names = append(names, match[1])
			}
			layouts[table], last[table] = append(layouts[table], names), definition
		}
	}
	return layouts
}

// dumpBinlog returns all events of a server, as go-mysql decodes them.
func dumpBinlog(w *world, server int) (events []*replication.BinlogEvent) {
	conn := must(client.ConnectWithDialer(w.ctx, "tcp", serverAddress(server), "root", "", "", w.network.Host().Dial))
	defer conn.Close()
	must(conn.Execute("SET @master_binlog_checksum = 'NONE', @source_binlog_checksum = 'NONE', @mariadb_slave_capability = 4"))
	file := must(must(conn.Execute("SHOW BINARY LOGS")).GetString(0, 0))
	request := must(binary.Append(nil, binary.LittleEndian, struct {
		Header   uint32
		Command  byte
		Offset   uint32
		Flags    uint16
		ServerID uint32
	}{Command: mysql.COM_BINLOG_DUMP, Offset: 4, Flags: replication.BINLOG_DUMP_NON_BLOCK}))
	conn.ResetSequence()
	check(conn.WritePacket(append(request, file...)))
	parser := replication.NewBinlogParser()
	parser.SetFlavor(string(w.db.flavor))
	for {
		switch packet := must(conn.ReadPacket()); packet[0] {
		case mysql.EOF_HEADER:
			return events
		case mysql.ERR_HEADER:
			panic(conn.HandleErrorPacket(packet))
		default:
			events = append(events, must(parser.Parse(packet[1:])))
		}
	}
}
