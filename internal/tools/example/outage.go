package main

import (
	"context"
	"errors"
	"os"
	"path/filepath"

	"cdcd/internal/test/env/fetch"
	"cdcd/internal/test/env/mysqltest"
)

const (
	outagePayments = 50
	archiveMessage = "the server no longer has the position; reading from the binlog archive"
)

func (s *shop) showOutage(ctx context.Context, logf fetch.Logf) error {
	stock, err := s.readStock(ctx)
	if err != nil {
		return err
	}
	earlierReads, err := s.cdcd.searchLog(archiveMessage)
	if err != nil {
		return err
	}
	if err := s.kafka.Kill(0); err != nil {
		return err
	}
	logf("The stock is %d. Killed Kafka.", stock)
	payments, err := s.sellAndPurge(ctx, logf)
	s.cdcd.kill()
	// Delete the count of unclean exits. Otherwise cdcd treats three quick runs as a crash loop.
	for _, file := range []string{"starts.json", "archiver-starts.json"} {
		err = errors.Join(err, os.RemoveAll(filepath.Join(s.dir, "data", "node", file)))
	}
	logf("Killed cdcd too, so that no event survives in its memory. Starting Kafka and cdcd ...")
	if err := errors.Join(err, s.kafka.Resume(ctx, 0), s.cdcd.start(ctx)); err != nil {
		return err
	}
	for _, payment := range payments {
		if _, err := s.awaitEvent(ctx, paymentsTopic, payment, 1); err != nil {
			return err
		}
	}
	reads, err := s.cdcd.searchLog(archiveMessage)
	if err != nil {
		return err
	}
	if len(reads) == len(earlierReads) {
		return errors.New("the payments arrived, but not from the archive")
	}
	logf("cdcd.log: %s", archiveMessage)
	logf("The inventory service received all %d payments.", len(payments))
	return s.checkStock(ctx, stock, len(payments), logf)
}

// sellAndPurge makes payments, purges the binlog that contains them, and returns their ids.
func (s *shop) sellAndPurge(ctx context.Context, logf fetch.Logf) (payments []int64, err error) {
	for range outagePayments {
		payment, err := s.buyMug(ctx, "outage")
		if err != nil {
			return nil, err
		}
		payments = append(payments, payment)
	}
	logf("The payment service accepted %d payments, for one mug each.", len(payments))
	files, err := mysqltest.Ask(ctx, s.db, "FLUSH BINARY LOGS", "SHOW BINARY LOGS")
	if err != nil {
		return nil, err
	}
	newest := files[len(files)-1][0].String
	if err := s.awaitArchive(ctx, newest, logf); err != nil {
		return nil, err
	}
	// MySQL does not purge a file while a replica reads it, so retry.
	if err := s.await(ctx, "MySQL to purge its binlog", func() (bool, error) {
		files, err := mysqltest.Ask(ctx, s.db, "PURGE BINARY LOGS TO '"+newest+"'", "SHOW BINARY LOGS")
		return len(files) == 1, err
	}); err != nil {
		return nil, err
	}
	logf("Purged the binlog with the payments. MySQL has only the new file %s.", newest)
	return payments, nil
}

// awaitArchive waits until the binlog before file is archived, if the connector has an archive.
func (s *shop) awaitArchive(ctx context.Context, file string, logf fetch.Logf) error {
	var config map[string]string
	if err := s.getFromCdcd(ctx, "/connectors/shop/config", &config); err != nil || config["cdcd.archive.enabled"] != "true" {
		return err
	}
	if err := s.await(ctx, "the archive to reach "+file, func() (bool, error) {
		return s.readStatus(ctx).Cluster.Connectors["shop"].Source.Archive.File == file, nil
	}); err != nil {
		return err
	}
	logf("cdcd reports that it has archived everything before %s.", file)
	return nil
}
