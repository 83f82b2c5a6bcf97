package binlog

import (
	"context"
	"encoding/binary"
	"fmt"
	"math"
	"os"
	"slices"
	"time"

	"github.com/go-mysql-org/go-mysql/client"
	"github.com/go-mysql-org/go-mysql/mysql"
	"github.com/go-mysql-org/go-mysql/replication"
	"github.com/google/uuid"

	"cdcd/event"
	"cdcd/internal/mysqlpacket"
)

// netWriteTimeout is how long the server may wait for us to drain the dump
// connection. Its default of 60 s is shorter than a Kafka broker's restart.
const netWriteTimeout = 10 * time.Minute

// requestDump makes a connection that of a replica, and asks for what the plan says.
func requestDump(ctx context.Context, c *client.Conn, cfg Config, plan resume) error {
	for _, statement := range append(slices.Clone(cfg.Session), replicaSettings(cfg)) {
		if _, err := c.Execute(statement); err != nil {
			return err
		}
	}
	if err := checkServer(c, cfg); err != nil {
		return err
	}
	if err := plan.prove(ctx, c, cfg.Flavor); err != nil {
		return err
	}
	if cfg.ServerID != 0 {
		if err := register(c, cfg); err != nil {
			return err
		}
	}
	if p := plan.ask; p.File != "" {
		return dumpFile(c, cfg, p.File, max(uint32(p.Offset), uint32(len(magic))))
	}
	return dumpGTIDs(c, cfg, plan.ask.GTIDs.String())
}

// replicaSettings are the variables by which a replica tells of itself, under their old and
// their new names. NONE says that we know checksums and want none on the first rotate event;
// the others come as they are in the file. Capability 4 has MariaDB send its GTID events.
func replicaSettings(cfg Config) string {
	return fmt.Sprintf("SET SESSION net_write_timeout=%d, @master_binlog_checksum='NONE', @source_binlog_checksum='NONE', "+
		"@master_heartbeat_period=%[2]d, @source_heartbeat_period=%[2]d, @slave_uuid='%[3]s', @replica_uuid='%[3]s', @mariadb_slave_capability=4",
		int(netWriteTimeout.Seconds()), cfg.Heartbeat.Nanoseconds(), uuid.New())
}

// checkServer compares the server of this very connection with the one that the
// position's file is of: an address may lead to another one after a failover,
// where the same file and offset are another place.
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
		return fmt.Errorf("%w: %s, not %s", ErrMoved, id, cfg.Server)
	case cfg.Instance != "" && instance != cfg.Instance:
		return fmt.Errorf("%w: %s, not %s, with the same server_id", ErrMoved, instance, cfg.Instance)
	}
	return nil
}

// register has the server list us among its replicas, by host and user.
func register(c *client.Conn, cfg Config) error {
	host, _ := os.Hostname() // a replica need not say it
	body := binary.LittleEndian.AppendUint32(nil, cfg.ServerID)
	for _, text := range []string{host, cfg.User, ""} { // no password
		n := min(len(text), math.MaxUint8)
		body = append(append(body, byte(n)), text[:n]...)
	}
	body = binary.LittleEndian.AppendUint16(body, cfg.Port)
	body = binary.LittleEndian.AppendUint64(body, 0) // a rank and the source's id, which the server fills in
	if err := sendCommand(c, mysql.COM_REGISTER_SLAVE, body); err != nil {
		return err
	}
	_, err := c.ReadOKPacket()
	return err
}

// dumpFile asks for the binlog from a place on. MariaDB sends the statement that rows come
// from only to who asks for it.
func dumpFile(c *client.Conn, cfg Config, file string, offset uint32) error {
	flags := replication.BINLOG_DUMP_NEVER_STOP
	if cfg.Flavor == event.MariaDB {
		flags = replication.BINLOG_SEND_ANNOTATE_ROWS_EVENT
	}
	le := binary.LittleEndian
	body := le.AppendUint32(le.AppendUint16(le.AppendUint32(nil, offset), flags), cfg.ServerID)
	return sendCommand(c, mysql.COM_BINLOG_DUMP, append(body, file...))
}

// dumpGTIDs asks for the transactions that are not in a set.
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
	body = le.AppendUint64(le.AppendUint32(body, 0), uint64(len(magic))) // no file, from its first event
	return sendCommand(c, mysql.COM_BINLOG_DUMP_GTID, append(le.AppendUint32(body, uint32(len(encoded))), encoded...))
}

func sendCommand(c *client.Conn, code byte, body []byte) error {
	c.ResetSequence()
	return c.WritePacket(slices.Concat(make([]byte, mysqlpacket.HeaderSize), []byte{code}, body))
}
