package main

import (
	"context"
	"database/sql"
	"encoding/base64"
	"errors"
	"log"

	cdcd "cdcd/clients/go"
)

const (
	paymentsTopic = "shop.payments.v1"
	productsTopic = "shop.products.v1"
	imagesTopic   = "shop.images.v1"
	linesTopic    = "shop.order-lines.v1"
)

type service struct {
	db                      *sql.DB
	resolver                *cdcd.Resolver // fetches values that were too large for Kafka
	payments                *cdcd.Ledger   // records which payments were applied
	products, images, lines *cdcd.Table    // read models, each with its own ledger
}

func openService(ctx context.Context, db *sql.DB, storeURL string) (*service, error) {
	store, err := cdcd.NewStore(storeURL, nil)
	if err != nil {
		return nil, err
	}
	s := &service{
		db:       db,
		resolver: cdcd.NewResolver(128<<20, store),
		payments: cdcd.NewLedger(cdcd.MySQL, "payments"),
		products: cdcd.NewTable(cdcd.MySQL, "products", []string{"id"}, []string{"name", "price"}),
		images:   cdcd.NewTable(cdcd.MySQL, "images", []string{"id"}, []string{"product_id"}).WithColumn("content", "content", decodeBase64),
		lines:    cdcd.NewTable(cdcd.MySQL, "order_lines", []string{"id"}, []string{"order_id", "product_id"}),
	}
	return s, s.inTransaction(ctx, func(tx *sql.Tx) error {
		return errors.Join(s.payments.Install(ctx, tx), s.products.Install(ctx, tx), s.images.Install(ctx, tx), s.lines.Install(ctx, tx))
	})
}

// decodeBase64 converts a field of type bytes, which is a string in plain JSON.
func decodeBase64(value any) (any, error) {
	text, ok := value.(string)
	if !ok {
		return nil, errors.New("not a string")
	}
	return base64.StdEncoding.DecodeString(text)
}

// handle applies a record and updates the ledger in one transaction, so a crash keeps both or neither.
func (s *service) handle(ctx context.Context, record cdcd.Record) error {
	record, ok, err := s.resolver.Resolve(ctx, record)
	if err != nil {
		return err
	} else if !ok {
		return errors.New("unexpected chunk; set cdcd.large.values=store") // poll could commit inside a value
	}
	event, err := cdcd.Decoder{}.Event(ctx, record)
	if err != nil {
		return err
	}
	change := event.Change
	var applied bool
	err = s.inTransaction(ctx, func(tx *sql.Tx) (err error) {
		switch {
		case record.Topic == productsTopic:
			applied, err = s.products.Apply(ctx, tx, change)
		case record.Topic == imagesTopic:
			applied, err = s.images.Apply(ctx, tx, change)
		case record.Topic == linesTopic:
			applied, err = s.lines.Apply(ctx, tx, change)
		case event.Type == "PaymentReceived":
			applied, err = s.reduceStock(ctx, tx, change)
		}
		return err
	})
	if err != nil {
		return err
	}
	log.Printf("%s id=%v type=%s applied=%t requestId=%q", record.Topic, change.Key["id"], event.Type, applied, change.Context["requestId"])
	return nil
}

// reduceStock returns false for a payment that was already applied. Negative stock is a backorder.
func (s *service) reduceStock(ctx context.Context, tx *sql.Tx, payment cdcd.Change) (bool, error) {
	if isNew, err := s.payments.Admit(ctx, tx, payment); err != nil || !isNew {
		return false, err
	}
	product, quantity := payment.After["product_id"], payment.After["quantity"]
	_, err := tx.ExecContext(ctx, `INSERT INTO stock (product_id, available) VALUES (?, 0 - ?)
		ON DUPLICATE KEY UPDATE available = available - ?`, product, quantity, quantity)
	return err == nil, err
}

func (s *service) inTransaction(ctx context.Context, f func(*sql.Tx) error) error {
	tx, err := s.db.BeginTx(ctx, nil)
	if err != nil {
		return err
	}
	defer tx.Rollback()
	if err := f(tx); err != nil {
		return err
	}
	return tx.Commit()
}
