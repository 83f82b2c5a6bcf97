package binlog

import (
	"cmp"
	"context"
	"encoding/binary"
	"fmt"
	"math"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/go-mysql-org/go-mysql/client"
	"github.com/go-mysql-org/go-mysql/mysql"
	"github.com/go-mysql-org/go-mysql/replication"
	"github.com/google/uuid"

	"cdcd/event"
	"cdcd/internal/base/mysqlpacket"
	"cdcd/internal/position"
)

// netWriteTimeout is the dump connection's net_write_timeout: how long the server waits for
// cdcd to read. The server's default of 60 s is too short to outlast a Kafka broker restart.
const netWriteTimeout = 10 * time.Minute

// requestDump sets up c as a replica connection and requests a binlog dump that starts at
// plan.request.
func requestDump(ctx context.Context, c *client.Conn, cfg Config, plan resumePlan) error {
	for _, statement := range append(slices.Clone(cfg.Session), replicaSettings(cfg)) {
		if _, err := c.Execute(statement); err != nil {
			return err
		}
	}
	if err := checkServer(c, cfg); err != nil {
		return err
	}
	if err := plan.verifyPosition(ctx, c, cfg.Flavor); err != nil {
		return err
	}
	if cfg.ServerID != 0 {
		if err := registerReplica(c, cfg); err != nil {
			return err
		}
	}
	if p := plan.request; p.File != "" {
		return dumpFile(c, cfg, p.File, max(uint32(p.Offset), uint32(len(magic))))
	}
	if err := checkRetained(ctx, c, cfg.Flavor, plan.request.GTIDs); err != nil {
		return err
	}
	return dumpGTIDs(c, cfg, plan.request.GTIDs.String())
}

func isMySQL56(c *client.Conn) bool { return strings.HasPrefix(c.GetServerVersion(), "5.6.") }

var errNeedsPurged = fmt.Errorf("%w, according to gtid_purged", ErrPurged)

// checkRetained returns errNeedsPurged if MySQL 5.6 has purged a transaction that is not in read.
// Its early releases skip such transactions if gtid_purged was set by a restore.
func checkRetained(ctx context.Context, c *client.Conn, flavor event.Flavor, read event.GTIDSet) error {
	if flavor != event.MySQL || !isMySQL56(c) {
		return nil
	}
	server, err := Inspect(ctx, queryOn(c), flavor, position.Retained)
	if err != nil {
		return err
	}
	if retained, err := server.Retains(event.Position{GTIDs: read}); !retained {
		return cmp.Or(err, errNeedsPurged)
	}
	return nil
}

// replicaSettings returns the statement that sets a replica's session variables, under both
// their old (master, slave) and new (source, replica) names.
//
// Setting source_binlog_checksum declares that this client supports checksums. The value NONE
// affects only the first rotate event; all other events are sent as stored.
// mariadb_slave_capability=4 makes MariaDB send its GTID events.
func replicaSettings(cfg Config) string {
	return fmt.Sprintf("SET SESSION net_write_timeout=%d, @master_binlog_checksum='NONE', @source_binlog_checksum='NONE', "+
		"@master_heartbeat_period=%[2]d, @source_heartbeat_period=%[2]d, @slave_uuid='%[3]s', @replica_uuid='%[3]s', @mariadb_slave_capability=4",
		int(netWriteTimeout.Seconds()), cfg.Heartbeat.Nanoseconds(), uuid.New())
}

// checkServer verifies that c is connected to cfg.Server, the server on which the binlog
// position was recorded. After a failover the address may reach another server, on which the
// same file and offset identify different events.
func checkServer(c *client.Conn, cfg Config) error {
	if cfg.Server == "" {
		return nil
	}
	query := "SELECT @@global.server_uuid, ''"
	if cfg.Flavor == event.MariaDB {
		query = "SELECT @@global.server_id, CONCAT(@@global.hostname, ':', @@global.port)"
	}
	r, err := c.Execute(query)
	if err != nil {
		return err
	}
	defer r.Close()
	id, err := r.GetString(0, 0)
	if err != nil {
		return err
	}
	instance, err := r.GetString(0, 1)
	switch {
	case err != nil:
		return err
	case id != cfg.Server:
		return fmt.Errorf("%w: found %s, expected %s", ErrMoved, id, cfg.Server)
	case cfg.Instance != "" && instance != cfg.Instance:
		return fmt.Errorf("%w: found %s, expected %s (both have the same server_id)", ErrMoved, instance, cfg.Instance)
	}
	return nil
}

// registerReplica adds this host and user to the server's list of replicas.
func registerReplica(c *client.Conn, cfg Config) error {
	host, _ := os.Hostname() // the host name is optional
	body := binary.LittleEndian.AppendUint32(nil, cfg.ServerID)
	for _, text := range []string{host, cfg.User, ""} { // the password field is left empty
		n := min(len(text), math.MaxUint8)
		body = append(append(body, byte(n)), text[:n]...)
	}
	body = binary.LittleEndian.AppendUint16(body, cfg.Port)
	body = binary.LittleEndian.AppendUint64(body, 0) // replication rank and source id, which the server fills in
	if err := sendCommand(c, mysql.COM_REGISTER_SLAVE, body); err != nil {
		return err
	}
	_, err := c.ReadOKPacket()
	return err
}

// dumpFile requests the binlog from a file and offset. On MariaDB it also requests
// ANNOTATE_ROWS events, which contain the original SQL and are not sent by default.
func dumpFile(c *client.Conn, cfg Config, file string, offset uint32) error {
	flags := replication.BINLOG_DUMP_NEVER_STOP
	if cfg.Flavor == event.MariaDB {
		flags = replication.BINLOG_SEND_ANNOTATE_ROWS_EVENT
	}
	le := binary.LittleEndian
	body := le.AppendUint32(le.AppendUint16(le.AppendUint32(nil, offset), flags), cfg.ServerID)
	return sendCommand(c, mysql.COM_BINLOG_DUMP, append(body, file...))
}

// dumpGTIDs requests the transactions that are not in gtids.
func dumpGTIDs(c *client.Conn, cfg Config, gtids string) error {
	set, err := mysql.ParseGTIDSet(string(cfg.Flavor), gtids)
	if err != nil {
		return fmt.Errorf("%w: %q", ErrBadGTID, gtids)
	}
	if cfg.Flavor == event.MariaDB {
		if _, err := c.Execute("SET @slave_gtid_strict_mode=1, @slave_connect_state='" + set.String() + "'"); err != nil {
			return err
		}
		return dumpFile(c, cfg, "", 0)
	}
	le, encoded := binary.LittleEndian, set.Encode()
	body := le.AppendUint32(le.AppendUint16(nil, replication.BINLOG_DUMP_NEVER_STOP), cfg.ServerID)
	body = le.AppendUint64(le.AppendUint32(body, 0), uint64(len(magic))) // empty file name, offset of the first event
	return sendCommand(c, mysql.COM_BINLOG_DUMP_GTID, append(le.AppendUint32(body, uint32(len(encoded))), encoded...))
}

func sendCommand(c *client.Conn, code byte, body []byte) error {
	c.ResetSequence()
	return c.WritePacket(slices.Concat(make([]byte, mysqlpacket.HeaderSize), []byte{code}, body))
}
