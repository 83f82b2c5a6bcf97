package memorytest

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/kafkatest"
	"cdcd/internal/test/env/machine"
	"cdcd/internal/test/env/mysqltest"
)

var servers = []mysqltest.Version{mysqltest.MySQL97, mysqltest.MariaDB118}

func TestMemory_Short(t *testing.T) {
	f := newFixture(t, mysqltest.MariaDB118, kafkatest.Fake(t), "store", scenario{column: "blob", format: "avro", megabytes: 40, rows: 4, metadata: true})
	f.measureBacklog("initial", f.inserts())
	f.measureSnapshot("incremental")
	f.measureBacklog("delete", "DELETE FROM large")
	f.awaitRelease(false)
}

func TestMemory_ParallelSnapshot(t *testing.T) {
	daemontest.SkipUnlessEverything(t)
	for _, version := range servers {
		t.Run(string(version), func(t *testing.T) {
			f := newFixture(t, version, kafkatest.Fake(t), "store", scenario{
				column: "blob", format: "avro", megabytes: 50, rows: 12, properties: map[string]string{"snapshot.max.threads": "4"},
			})
			f.measureBacklog("initial", f.inserts())
			f.measureSnapshot("blocking")
		})
	}
}

func TestMemory_Matrix(t *testing.T) {
	daemontest.SkipUnlessEverything(t)
	scenarios := []scenario{
		{column: "blob", format: "avro", megabytes: 100, rows: 6, procs: 16, metadata: true},
		{column: "blob", format: "json", megabytes: 100, rows: 4},
		{column: "json", format: "avro", megabytes: 100, rows: 4},
		{column: "latin1", format: "protobuf", megabytes: 100, rows: 4, metadata: true},
		{column: "utf8mb4", format: "json", megabytes: 30, rows: 10, procs: 16, metadata: true},
		{column: "json", format: "json", megabytes: 30, rows: 10},
		{column: "blob", format: "avro", megabytes: 100, rows: 4, compression: "zstd"},
		{column: "latin1", format: "avro", megabytes: 10, rows: 30, procs: 16},
		{column: "blob", format: "avro", megabytes: 2, rows: 150, procs: 16, metadata: true},
		{column: "utf8mb4", format: "json", megabytes: 2, rows: 150},
	}
	for _, version := range servers {
		for _, mode := range []string{"store", "chunk"} {
			for _, s := range scenarios {
				t.Run(fmt.Sprintf("%s_%s_%s", version, mode, s), func(t *testing.T) {
					f := newFixture(t, version, kafkatest.Start(t, kafkatest.Config{}), mode, s)
					f.measureBacklog("initial", f.inserts())
					f.measureSnapshot("blocking")
					f.measureSnapshot("incremental")
					f.awaitRelease(false)
					f.measureBacklog("update", "UPDATE large SET name = 'new'")
					f.measureBacklog("delete", "DELETE FROM large")
					f.measureBacklog("insert", f.inserts())
					f.awaitRelease(true)
				})
			}
		}
	}
}

func TestMemory_XAAndCompressedBinlog(t *testing.T) {
	daemontest.SkipUnlessEverything(t)
	for _, version := range servers {
		t.Run(string(version), func(t *testing.T) {
			f := newFixture(t, version, kafkatest.Fake(t), "store", scenario{column: "blob", format: "avro", megabytes: 100, rows: 4})
			f.measureBacklog("initial", f.inserts())
			f.measureBacklog("XA", "XA START 'x'", "DELETE FROM large", "XA END 'x'", "XA PREPARE 'x'", "XA COMMIT 'x'")
			compress := "SET binlog_transaction_compression = "
			if f.server.Flavor == mysqltest.MariaDB {
				compress = "SET GLOBAL log_bin_compress = "
			}
			f.measureBacklog("compressed", compress+"ON", "BEGIN", f.inserts(), "COMMIT", compress+"OFF")
			f.awaitRelease(false)
		})
	}
}

// A zero byte takes six bytes in JSON, so the row would encode to 2.16 GB.
func TestMemory_RecordOver2GiBStopsConnector(t *testing.T) {
	daemontest.SkipUnlessEverything(t)
	f := newFixture(t, mysqltest.MariaDB118, kafkatest.Fake(t), "store", scenario{column: "zeros", format: "json", megabytes: 360, rows: 1})
	f.daemon.Start()
	f.publishSmallRow()
	f.exec(f.inserts())
	message := f.daemon.AwaitFailure(time.Minute, f.database)
	for _, want := range []string{"exceed 2 GiB", "table " + f.database + ".large", "binlog binlog."} {
		if !strings.Contains(message, want) {
			t.Errorf("the error %q does not contain %q", message, want)
		}
	}
	if peak := f.readMemory(machine.PeakRSS); peak > 1000*megabyte {
		t.Errorf("peak memory is %d MB; the record must be rejected before it is allocated", peak/megabyte)
	}
	f.awaitRelease(false)
}
