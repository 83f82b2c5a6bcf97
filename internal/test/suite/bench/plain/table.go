package main

import (
	"context"
	"database/sql"
	"errors"
	"fmt"

	"github.com/go-mysql-org/go-mysql/mysql"
	_ "github.com/go-sql-driver/mysql"
	"github.com/segmentio/kafka-go"
)

func (c *publisher) open() (*sql.DB, error) {
	return sql.Open("mysql", fmt.Sprintf("%s@tcp(%s:%d)/%s", c.user, c.host, c.port, c.database))
}

// loadColumns queries the table's columns and primary key.
func (c *publisher) loadColumns(ctx context.Context) error {
	db, err := c.open()
	if err != nil {
		return err
	}
	defer db.Close()
	rows, err := db.QueryContext(ctx, `SELECT COLUMN_NAME, COLUMN_KEY = 'PRI' FROM information_schema.COLUMNS
		WHERE TABLE_SCHEMA = ? AND TABLE_NAME = ? ORDER BY ORDINAL_POSITION`, c.database, c.table)
	if err != nil {
		return err
	}
	defer rows.Close()
	for rows.Next() {
		var name string
		var key bool
		if err := rows.Scan(&name, &key); err != nil {
			return err
		}
		c.columns = append(c.columns, name)
		if key {
			c.keys = append(c.keys, name)
		}
	}
	return rows.Err()
}

// snapshotTable publishes the existing rows. It stores and returns the binlog position from
// before they were read.
func (c *publisher) snapshotTable(ctx context.Context) (from mysql.Position, err error) {
	db, err := c.open()
	if err != nil {
		return from, err
	}
	defer db.Close()
	var rest any
	if err := db.QueryRowContext(ctx, "SHOW BINARY LOG STATUS").Scan(&from.Name, &from.Pos, &rest, &rest, &rest); err != nil {
		return from, err
	}
	rows, err := db.QueryContext(ctx, "SELECT * FROM `"+c.table+"`")
	if err != nil {
		return from, err
	}
	defer rows.Close()
	batch := make([]kafka.Message, 0, maxBatch)
	for rows.Next() {
		m, err := c.scanRow(rows, source{File: from.Name, Position: from.Pos})
		if err != nil {
			return from, err
		}
		if batch = append(batch, m); len(batch) < maxBatch {
			continue
		}
		if err := c.writer.WriteMessages(ctx, batch...); err != nil {
			return from, err
		}
		batch = batch[:0]
	}
	return from, errors.Join(rows.Err(), c.writer.WriteMessages(ctx, batch...), c.storePosition(from))
}

func (c *publisher) scanRow(rows *sql.Rows, s source) (m kafka.Message, err error) {
	row, into := make([]any, len(c.columns)), make([]any, len(c.columns))
	for i := range row {
		into[i] = &row[i]
	}
	if err := rows.Scan(into...); err != nil {
		return m, err
	}
	return c.encodeMessage("r", s, nil, row)
}
