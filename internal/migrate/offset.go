package migrate

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"strings"

	"cdcd/api/connect"
	"cdcd/binlog"
	"cdcd/event"
	"cdcd/internal/position"
)

// offset is a source offset in Debezium's format. It is zero if the connector has none.
type offset struct {
	File  string
	Pos   uint64
	GTIDs string
	// Event and Row count what Debezium has read of the transaction at Pos.
	Event, Row int64
	// ServerID is set after Debezium has streamed an event, and Seconds after any record.
	ServerID int64 `json:"server_id"`
	Seconds  int64 `json:"ts_sec"`

	Snapshot          any    // a boolean before Debezium 3.0, and the kind of snapshot since
	SnapshotCompleted bool   `json:"snapshot_completed"`
	Incremental       string `json:"incremental_snapshot_collections"`
}

func newOffset(file string, pos uint64, gtids event.GTIDSet) offset {
	o := offset{File: file, Pos: pos}
	if gtids != nil {
		o.GTIDs = gtids.String()
	}
	return o
}

// followsStatement reports whether g is a DDL statement that Debezium has processed. Its GTID
// enters the offset only with the next transaction, because no commit event follows it.
// Source: BinlogOffsetContext.startGtid and setEventPosition.
func (o offset) followsStatement(g *binlog.Group) bool {
	return len(g.DDL) == 1 && len(g.Tables) == 0 && o.ServerID != 0 && o.File == g.Txn.File && o.Pos > g.Body
}

// String returns the position from which cdcd would resume.
func (o offset) String() string { return cmp.Or(o.GTIDs, fmt.Sprintf("%s:%d", o.File, o.Pos)) }

func (o offset) isZero() bool { return o.File == "" && o.GTIDs == "" }

func (o offset) inSnapshot() bool {
	kind := strings.ToUpper(fmt.Sprint(o.Snapshot))
	return o.Incremental != "" || (o.Snapshot != nil && kind != "FALSE" && kind != "INCREMENTAL" && !o.SnapshotCompleted)
}

func (o offset) position(flavor event.Flavor) event.Position {
	p := event.Position{Flavor: flavor, File: o.File, Offset: o.Pos}
	if o.GTIDs != "" {
		p.GTIDs = event.GTIDText(o.GTIDs)
	}
	return p
}

// covers reports whether every transaction before other also precedes o.
func (o offset) covers(other offset, flavor event.Flavor) (bool, error) {
	return position.Covers(o.position(flavor), other.position(flavor))
}

// readOffset ignores the offsets that Kafka Connect keeps for earlier topic prefixes.
func (s *side) readOffset(ctx context.Context, prefix string) (offset, error) {
	var response struct {
		Offsets []struct {
			Partition struct{ Server string }
			Offset    offset
		}
	}
	err := s.call(ctx, http.MethodGet, s.path("offsets"), nil, &response)
	for _, entry := range response.Offsets {
		if entry.Partition.Server == prefix {
			return entry.Offset, err
		}
	}
	return offset{}, err
}

func (s *side) setOffset(ctx context.Context, prefix string, o offset) error {
	entry := map[string]any{"partition": map[string]string{"server": prefix}, "offset": connect.Place{File: o.File, Pos: o.Pos, GTIDs: o.GTIDs}}
	return s.call(ctx, http.MethodPatch, s.path("offsets"), map[string]any{"offsets": []any{entry}}, nil)
}
