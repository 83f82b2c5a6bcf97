package clustertest

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/mysqltest"
)

func smallOutage() outageSize {
	return outageSize{segmentBytes: 32 << 10, bulkRows: 300, updates: 1, timeout: time.Minute}
}

// largeOutage writes 40 MB per round, which exceeds a connector's buffers.
func largeOutage() outageSize {
	return outageSize{segmentBytes: 1 << 20, bulkRows: 2500, updates: 8, timeout: 90 * time.Second}
}

// Kafka is down, the servers purge their binlogs, and the archiving node is lost.
func TestArchiveOutage(t *testing.T) {
	o := newOutage(t, smallOutage())
	mysql := o.addDatabase(mysqltest.MySQL97)
	mariadb := o.addDatabase(mysqltest.MariaDB1011)
	o.addConnector("mysql-s3", mysql, o.s3.Bucket(t))
	o.addConnector("mariadb-directory", mariadb, o.directory())
	if daemontest.Everything() {
		noGTIDs := o.addDatabase(mysqltest.MySQL80, "--gtid-mode=OFF")
		o.addConnector("mysql-directory", mysql, o.directory())
		o.addConnector("mariadb-s3", mariadb, o.s3.Bucket(t))
		o.addConnector("no-gtids-directory", noGTIDs, o.directory())
		o.addConnector("no-gtids-s3", noGTIDs, o.s3.Bucket(t))
	}
	paused := o.addConnector("paused", mysql, o.directory())
	failed := o.addConnector("failed", mariadb, o.directory())
	o.kafka.CreateTopic(t, failed.topic("attachment"), 1, map[string]string{"max.message.bytes": "10000"})
	o.startWorkload()

	o.request(paused, http.MethodPut, "pause")
	mariadb.exec("INSERT INTO attachment SELECT 0, GROUP_CONCAT(RANDOM_BYTES(100)) FROM bulk")
	o.waitFor(paused, "idle", func(p daemontest.Placement) bool { return p.Target == "paused" && p.Phase == "" })
	o.waitForPhase(failed, "failed")
	o.kafka.Configure(t, failed.topic("attachment"), map[string]string{"max.message.bytes": "2000000"})

	o.stopKafka()
	o.writeRound()
	o.purgeAll()
	o.waitForPhase(failed, "failed")
	o.writeRound()
	o.killArchivingNode()
	o.writeRound()
	o.purgeAll()
	o.request(paused, http.MethodPut, "resume")
	o.request(failed, http.MethodPost, "restart?includeTasks=true")
	o.startKafka()
	o.finish()
}

// During the outage, a server is reloaded or replaced by one that never had its binlog.
func TestArchiveOutage_ReloadAndFailover(t *testing.T) {
	daemontest.SkipUnlessEverything(t)
	o := newOutage(t, smallOutage())
	for name, version := range map[string]mysqltest.Version{"mysql": mysqltest.MySQL97, "mariadb": mysqltest.MariaDB1011} {
		o.addConnector(name+"-reload", o.addDatabase(version), o.directory())
		d := o.addDatabase(version)
		d.standby = mysqltest.Start(t, version, mysqltest.Flags("--server-id=2"))
		o.addConnector(name+"-failover", d, o.s3.Bucket(t))
	}
	o.startWorkload()
	o.stopKafka()
	o.writeRound()
	o.purgeAll()
	o.writeRound()
	// With this many files, a status from before the reset cannot name a file after it.
	for _, d := range o.databases {
		d.exec("FLUSH BINARY LOGS", "FLUSH BINARY LOGS", "FLUSH BINARY LOGS")
	}
	o.restore(o.databases...)
	o.writeRound()
	o.purgeAll()
	o.killArchivingNode()
	o.writeRound()
	o.purgeAll()
	o.startKafka()
	o.finish()
}

// The store is down for a part of the outage, and again when the connector needs it. No node is
// lost, so the connector's session stalls and loses its dump.
func TestArchiveOutage_StoreDown(t *testing.T) {
	daemontest.SkipUnlessEverything(t)
	o := newOutage(t, largeOutage())
	d := o.addDatabase(mysqltest.MySQL97, "--max-binlog-size=8M")
	c := o.addConnector("shop", d, o.s3.Bucket(t))
	o.startWorkload()
	o.stopKafka()
	o.writeRound()
	o.purgeAll()

	o.s3.Kill()
	o.writeRound()
	o.waitFor(c, "reporting the store's failure", func(p daemontest.Placement) bool {
		o.purgeArchived()
		return p.Source.Archive.Error != ""
	})
	o.s3.Restart()
	o.writeRound()
	o.purgeAll()

	o.s3.Kill()
	o.startKafka()
	o.waitFor(c, "waiting for the store", func(p daemontest.Placement) bool { return strings.Contains(p.Error, "archive") })
	o.s3.Restart()
	o.finish()
}

// The owner is killed three times while it reads from the archive.
func TestArchiveOutage_KillsWhileDraining(t *testing.T) {
	daemontest.SkipUnlessEverything(t)
	o := newOutage(t, largeOutage())
	c := o.addConnector("shop", o.addDatabase(mysqltest.MySQL97, "--gtid-mode=OFF"), o.directory())
	o.startWorkload()
	o.stopKafka()
	o.killArchivingNode()
	for range 4 {
		o.writeRound()
		o.purgeAll()
	}
	for _, n := range o.Nodes {
		n.delayKafka(100 * time.Millisecond) // keeps the drain from ending before the kills
	}
	o.startKafka()
	var last daemontest.Placement
	for range 3 {
		first := o.waitFor(c, "reading from the archive", func(p daemontest.Placement) bool { return p.FromArchive && p.Session > last.Session })
		last = o.waitFor(c, "committing from the archive", func(p daemontest.Placement) bool { return p.FromArchive && p.Position != first.Position })
		owner := o.nodeByID(last.Node)
		owner.Kill()
		owner.Start()
		o.logStep("killed the owner at " + last.Position)
	}
	o.Heal()
	o.finish()
}

// CDCD_OUTAGE_MB sets the size of the binlog that is written and purged during the outage.
func TestArchiveOutage_Large(t *testing.T) {
	megabytes := daemontest.Setting(t, "CDCD_OUTAGE_MB", 0)
	if megabytes == 0 {
		daemontest.SkipUnlessEverything(t)
		megabytes = 200
	}
	size := largeOutage()
	size.timeout += time.Duration(megabytes) * time.Second / 5
	o := newOutage(t, size)
	d := o.addDatabase(mysqltest.MySQL97, "--max-binlog-size=32M", "--innodb-redo-log-capacity=512M", "--innodb-buffer-pool-size=256M")
	o.addConnector("shop", d, o.s3.Bucket(t))
	o.startWorkload()
	o.stopKafka()
	rounds := 1 + megabytes*1e6/(size.updates*size.bulkRows*bulkRowBytes)
	for i := range rounds {
		o.writeRound()
		o.purgeArchived()
		if i == rounds/2 {
			o.killArchivingNode()
		}
	}
	o.purgeAll()
	o.startKafka()
	o.finish()
}
