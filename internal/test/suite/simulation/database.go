package simulation

import (
	"context"
	"database/sql"
	"fmt"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/go-mysql-org/go-mysql/mysql"

	"cdcd/event"
	"cdcd/internal/test/env/mysqlsim"
	"cdcd/internal/test/env/simnet"
	"cdcd/retry"
)

// database is a primary and, in some scenarios, its replica. Only the application uses it.
type database struct {
	flavor  event.Flavor
	gtids   bool
	servers []server
	primary int // an index in servers
	// reloaded is set for each server that was loaded from a dump. The operator reads it too.
	reloaded [2]atomic.Bool
}

func startDatabase(start backend, network *simnet.Network, s settings, onError func(error)) *database {
	d := &database{flavor: event.MySQL, gtids: s.hasGTIDs()}
	if s["server"] == "mariadb" {
		d.flavor = event.MariaDB
	}
	add := func() server {
		i := len(d.servers)
		d.servers = append(d.servers, start(must(network.Listen("tcp", serverAddress(i))), mysqlsim.Options{
			Flavor: d.flavor, GTIDs: d.gtids, FullMetadata: s["metadata"] == "full", ServerID: uint32(i + 1), OnError: onError,
			NativeForeignKeys: !s.logsCascades(),
		}))
		d.servers[i].SetCommitDelay(must(time.ParseDuration(s["visibility"])))
		return d.servers[i]
	}
	primary := add()
	if s.hasReplica() {
		add().follow(primary)
	}
	return d
}

func (d *database) close() {
	for _, s := range d.servers {
		s.Close()
	}
}

func (d *database) source() server  { return d.servers[d.primary] }
func (d *database) replica() server { return d.servers[1-d.primary] }

// query runs a statement that must succeed.
func query(ctx context.Context, s session, statement string) [][]sql.NullString {
	rows, err := s.Query(ctx, statement)
	if err != nil {
		panic(fmt.Errorf("%s: %w", statement, err))
	}
	return rows
}

// position returns the end of a server's binlog, as cdcd offsets reset accepts it.
func (d *database) position(ctx context.Context, s session) string {
	switch {
	case d.flavor == event.MariaDB:
		return query(ctx, s, "SELECT @@GLOBAL.gtid_binlog_pos")[0][0].String
	case d.gtids:
		return strings.ReplaceAll(query(ctx, s, "SELECT @@GLOBAL.gtid_executed")[0][0].String, "\n", "")
	}
	status := query(ctx, s, "SHOW BINARY LOG STATUS")[0]
	return status[0].String + ":" + status[1].String
}

// contains reports whether a position lies after a transaction, which is a GTID or the file:offset of its start.
func (d *database) contains(position, transaction string) bool {
	if d.gtids {
		return must(mysql.ParseGTIDSet(string(d.flavor), position)).Contain(must(mysql.ParseGTIDSet(string(d.flavor), transaction)))
	}
	parse := func(text string) mysql.Position {
		file, offset, _ := strings.Cut(text, ":")
		return mysql.Position{Name: file, Pos: uint32(must(strconv.Atoi(offset)))}
	}
	return parse(position).Compare(parse(transaction)) > 0
}

// hasPassed reports whether a connector at p has read everything before a position.
func (d *database) hasPassed(p event.Position, position string) bool {
	if d.gtids {
		return d.contains(p.GTIDs.String(), position)
	}
	return !d.contains(position, fmt.Sprintf("%s:%d", p.File, p.Offset))
}

// catchUp waits until the replica, if any, has applied everything.
func (d *database) catchUp(ctx context.Context) {
	if len(d.servers) == 1 {
		return
	}
	source, replica := d.source().connect(), d.replica().connect()
	defer source.Close()
	defer replica.Close()
	d.replica().SetApplying(true)
	for wait := time.Millisecond; d.position(ctx, replica) != d.position(ctx, source); wait = min(2*wait, time.Second) {
		if err := retry.Sleep(ctx, wait); err != nil { //nolint:forbidigo // virtual time, with a context
			panic(fmt.Errorf("the replica does not catch up: %w", err))
		}
	}
}

// promote makes the replica the primary. The old primary does not replicate yet.
func (d *database) promote() {
	d.replica().follow(nil)
	d.primary = 1 - d.primary
}

// reloadReplica replaces the replica's data, if there is one, with a dump of the primary.
func (d *database) reloadReplica() {
	if len(d.servers) > 1 {
		d.reloaded[1-d.primary].Store(true)
		d.source().backUp()(d.replica(), false)
		d.replica().follow(d.source())
	}
}

// rotate starts a new binlog file on a server, and returns its name.
func rotate(ctx context.Context, s session) string {
	query(ctx, s, "FLUSH BINARY LOGS")
	return lastOf(query(ctx, s, "SHOW BINARY LOGS"))[0].String
}
