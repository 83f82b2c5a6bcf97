package main

import (
	"context"
	"fmt"
	"os"

	"github.com/go-mysql-org/go-mysql/mysql"
	"github.com/go-mysql-org/go-mysql/replication"
)

// readBinlog streams the binlog from a position. It decodes only the rows of the captured
// table.
func (c *publisher) readBinlog(ctx context.Context, from mysql.Position, changes chan<- change) error {
	syncer := replication.NewBinlogSyncer(replication.BinlogSyncerConfig{
		ServerID: uint32(os.Getpid()), Host: c.host, Port: uint16(c.port), User: c.user,
		RowsEventDecodeFunc: func(e *replication.RowsEvent, data []byte) error {
			at, err := e.DecodeHeader(data)
			if err != nil || !c.isCaptured(e) {
				return err
			}
			return e.DecodeData(at, data)
		},
	})
	defer syncer.Close()
	stream, err := syncer.StartSync(from)
	if err != nil {
		return err
	}
	for file := from.Name; ; {
		e, err := stream.GetEvent(ctx)
		if err != nil {
			return err
		}
		switch body := e.Event.(type) {
		case *replication.RotateEvent:
			file = string(body.NextLogName)
		case *replication.RowsEvent:
			err = c.sendRows(ctx, e.Header, body, file, changes)
		case *replication.XIDEvent:
			err = send(ctx, changes, change{end: &mysql.Position{Name: file, Pos: e.Header.LogPos}})
		}
		if err != nil {
			return err
		}
	}
}

func (c *publisher) isCaptured(e *replication.RowsEvent) bool {
	return string(e.Table.Schema) == c.database && string(e.Table.Table) == c.table
}

// sendRows sends the changes of a rows event to the channel.
func (c *publisher) sendRows(ctx context.Context, h *replication.EventHeader, e *replication.RowsEvent, file string, changes chan<- change) error {
	if !c.isCaptured(e) {
		return nil
	}
	s := source{TS: int64(h.Timestamp) * 1000, File: file, Position: h.LogPos}
	for i := 0; i < len(e.Rows); i++ {
		var op string
		var before, after []any
		switch e.Type() {
		case replication.EnumRowsEventTypeInsert:
			op, after = "c", e.Rows[i]
		case replication.EnumRowsEventTypeUpdate:
			op, before, after = "u", e.Rows[i], e.Rows[i+1]
			i++
		case replication.EnumRowsEventTypeDelete:
			op, before = "d", e.Rows[i]
		default:
			return fmt.Errorf("%s:%d: unknown rows event type", file, h.LogPos)
		}
		m, err := c.encodeMessage(op, s, before, after)
		if err != nil {
			return err
		}
		if err := send(ctx, changes, change{message: m}); err != nil {
			return err
		}
	}
	return nil
}

func send(ctx context.Context, changes chan<- change, one change) error {
	select {
	case changes <- one:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
