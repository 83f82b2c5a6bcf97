package migrate

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/go-mysql-org/go-mysql/mysql"

	"cdcd/binlog"
	"cdcd/connector/config"
	"cdcd/event"
	"cdcd/internal/base/mysqlpacket"
	"cdcd/schema"
	"cdcd/source"
)

// database is a connection to a connector's server.
type database struct {
	*source.Server

	config config.Config
	login  source.Config
}

func dialDatabase(ctx context.Context, cfg config.Config) (*database, error) {
	login, err := cfg.Source().Choose(ctx, "")
	if err != nil {
		return nil, err
	}
	server, err := source.Dial(ctx, login)
	if err != nil {
		return nil, err
	}
	return &database{server, cfg, login}, nil
}

// lock excludes other moves of the connector until the connection closes. Some Galera versions do
// not support it.
func (d *database) lock(ctx context.Context) (supported bool, err error) {
	name := fmt.Sprintf("cdcd-migrate-%.16x", sha256.Sum256([]byte(d.config.Name)))
	rows, err := d.Query(ctx, "SELECT 1 FROM DUAL WHERE GET_LOCK('"+name+"', 2)")
	if source.HasCode(err, mysql.ER_NOT_SUPPORTED_YET, mysql.ER_UNKNOWN_ERROR) {
		return false, nil
	}
	if err == nil && len(rows) == 0 {
		err = fmt.Errorf("another cdcd migrate is moving this connector and holds the lock %s on %s; wait for it", name, d.login.Address())
	}
	return true, err
}

// listDumps describes the binlog connections of the account, which needs no privilege to see them.
// SHOW REPLICAS would omit Debezium, because it does not register as a replica.
func (d *database) listDumps(ctx context.Context, ignored []uint) (dumps []string, err error) {
	const query = "SHOW PROCESSLIST"
	own, err := d.Query(ctx, "SELECT CONNECTION_ID()")
	if err != nil {
		return nil, err
	}
	rows, err := d.QueryNamed(ctx, query)
	if err != nil {
		return nil, fmt.Errorf("cannot list the binlog connections: %w", err)
	}
	user := ""
	for _, row := range rows {
		if len(own) == 1 && row["Id"].String == own[0][0].String {
			user = row["User"].String
		}
	}
	if user == "" {
		return nil, errors.New("cannot check Debezium's binlog connection, because " + query + " omits the account's connections; connect without a proxy")
	}
	for _, row := range rows {
		isIgnored := slices.ContainsFunc(ignored, func(id uint) bool { return fmt.Sprint(id) == row["Id"].String })
		if row["User"].String == user && strings.HasPrefix(row["Command"].String, "Binlog Dump") && !isIgnored {
			dumps = append(dumps, row["Id"].String+" from "+row["Host"].String)
		}
	}
	return dumps, nil
}

// backlog summarizes the binlog between an offset and its current end.
type backlog struct {
	start    offset // the offset for the target
	end      event.Position
	last     *event.Txn // the last transaction that changes a captured table, or nil
	repeated *event.Txn // the transaction that the offset points into, or nil
	// repeatedEnd is the position of the next transaction, or of the end of the binlog.
	repeatedEnd event.Position
	ddl         string // describes the first statement that may change a table definition
	resolvesXA  bool   // an XA transaction was prepared before the offset and ends after it
}

func (d *database) readBacklog(ctx context.Context, from offset) (b backlog, err error) {
	start, err := source.Locate(ctx, d.login, from.String())
	if err != nil {
		return b, err
	}
	info, err := d.Inspect(ctx)
	if err != nil {
		return b, err
	}
	cfg := d.BinlogConfig(d.login, info)
	cfg.Start, cfg.Capture, cfg.Sources = start, d.config.Filter.Table, d.config.Sources.Published()
	b.start, b.end, b.repeatedEnd = from, info.Position, info.Position
	// Debezium rejects an offset without a file, which cdcd has until it has read a transaction.
	needsStart := from.File == ""
	groups, prepared := 0, map[string]bool{}
	last, err := binlog.SurveyFrom(ctx, cfg, b.end, func(g *binlog.Group) error {
		if needsStart {
			b.start, needsStart = newOffset(g.Txn.File, g.Txn.Pos, g.Before.GTIDs), false
		}
		switch groups++; {
		case groups == 1 && from.followsStatement(g):
			needsStart = true
			return nil
		case groups == 1 && (from.Row > 0 || from.Event > 1 || (g.Txn.File == from.File && g.Txn.Pos < from.Pos)):
			b.repeated = new(*g.Txn)
		case groups == 2:
			b.repeatedEnd = event.Position{File: g.Txn.File, Offset: g.Txn.Pos}
		}
		if len(g.Tables) > 0 {
			b.last = new(*g.Txn)
		}
		for _, ddl := range g.DDL {
			if b.ddl == "" && schema.TouchesAny(ddl, info.Flavor.Dialect()) {
				b.ddl = schema.Describe(ddl, info.Flavor.Dialect()) + " at " + g.Txn.ID()
			}
		}
		prepared[g.Prepares] = true
		b.resolvesXA = b.resolvesXA || (g.Resolves != "" && !prepared[g.Resolves])
		delete(prepared, g.Resolves)
		return nil
	})
	if err != nil {
		return b, fmt.Errorf("cannot read the binlog after %s: %w", from, err)
	}
	if needsStart {
		b.start = newOffset(b.end.File, b.end.Offset, last.GTIDs)
	}
	// The offset is beyond the skipped statement, so its file may be that of another server.
	if from.File == b.start.File && from.Pos > b.start.Pos {
		return b, fmt.Errorf("the offset's position %s:%d does not match its GTIDs on this server; retry after the connector has committed a later offset", from.File, from.Pos)
	}
	return b, nil
}

// loadTables returns the current definitions of the captured tables.
func (d *database) loadTables(ctx context.Context) ([]*schema.Table, error) {
	info, err := d.Inspect(ctx)
	if err != nil {
		return nil, err
	}
	tracker := schema.New(schema.WithFlavor(info.Flavor.Dialect()), schema.WithFilter(d.config.Filter.Table))
	err = schema.Load(ctx, d.Server, tracker)
	return tracker.Tables(), err
}

// countPrepared returns the number of prepared XA transactions, if the account may list them.
func (d *database) countPrepared(ctx context.Context) (n int, allowed bool, err error) {
	rows, err := d.Query(ctx, "XA RECOVER")
	if mysqlpacket.IsRejection(err) {
		return 0, false, nil
	}
	return len(rows), true, err
}

func (b backlog) describeDuplicates() string {
	if b.repeated == nil {
		return "none"
	}
	text := fmt.Sprintf("one transaction, from %s:%d to %s:%d", b.repeated.File, b.repeated.Pos, b.repeatedEnd.File, b.repeatedEnd.Offset)
	if b.repeated.GTID != "" {
		text += ", with the GTID " + b.repeated.GTID
	}
	return text
}
