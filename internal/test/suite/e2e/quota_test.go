package e2e

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/kafkatest"
	"cdcd/internal/test/env/mysqltest"
)

// producerQuota is in bytes per second.
const producerQuota = 200 << 10

// TestQuota publishes 30 MB, which takes the quota over twice the transaction timeout. It logs the rate.
func TestQuota(t *testing.T) {
	daemontest.SkipUnlessEverything(t)
	server, kafka := mysqltest.Shared(t, mysqltest.MySQL97), kafkatest.Start(t, kafkatest.Config{Own: true})
	for i, mode := range []string{"no_data", "initial"} {
		t.Run(mode, func(t *testing.T) {
			t.Parallel()
			testQuota(t, server, kafka, 7300+i, mode)
		})
	}
}

func testQuota(t *testing.T, server *mysqltest.Server, kafka *kafkatest.Cluster, id int, mode string) {
	t.Helper()
	const rows = 12_000
	db, name := server.Database(t), fmt.Sprint("quota", id)
	setQuota(t, kafka, "cdcd-"+name, "producer_byte_rate", producerQuota)
	setQuota(t, kafka, "search", "consumer_byte_rate", 50<<10)
	server.Exec(t, "CREATE TABLE "+db+".t (id INT AUTO_INCREMENT PRIMARY KEY, note TEXT)")
	d := newDaemon(t, kafka.Bootstrap(), properties(server, map[string]string{
		"name": name, "topic.prefix": name, "database.server.id": fmt.Sprint(id), "database.include.list": db, "snapshot.mode": mode,
		"producer.override.compression.type": "none", "topic.creation.default.partitions": "3", "include.schema.changes": "false",
	}))
	if mode == "no_data" {
		d.Start()
		d.Ready()
		d.Stop()
	}
	for range rows / 5 {
		server.Exec(t, "INSERT INTO "+db+".t (note) VALUES "+strings.Repeat(",(REPEAT('x', 2000))", 5)[1:])
	}
	began := time.Now()
	d.Start()
	d.Until(time.Minute, "the status reports the quota", func() bool {
		out, _ := d.Command("status") // fails until the daemon is ready
		return strings.Contains(out, "Kafka is throttling this connector")
	})
	tail, count, size := kafka.Tail(name+"."+db+".t"), 0, 0
	d.Until(5*time.Minute, "all rows are published", func() bool {
		records, _ := tail.Next(t.Context()) // the topic may not exist yet
		for _, r := range records {
			count, size = count+1, size+len(r.Key)+len(r.Value)
		}
		return count >= rows
	})
	took := time.Since(began).Seconds() //nolint:forbidigo // only logged
	t.Logf("%.1f MB in %.0f s: %.0f %% of the quota", float64(size)/1e6, took, 100*float64(size)/took/producerQuota)
	if encoded := d.Metric("cdcd_records_total"); count != rows || encoded != rows {
		t.Errorf("%d records were committed and %.0f sent, want %d without an aborted transaction", count, encoded, rows)
	}
	if paused := d.Metric("cdcd_kafka_throttled_seconds_total"); paused < 1 {
		t.Errorf("the metric reports pauses of %.1f s", paused)
	}
	d.Logs("a consumer quota is too low")
}

func setQuota(t *testing.T, kafka *kafkatest.Cluster, clientID, key string, value float64) {
	t.Helper()
	admin, err := kgo.NewClient(kgo.SeedBrokers(kafka.Brokers()...))
	if err != nil {
		t.Fatal(err)
	}
	defer admin.Close()
	req := kmsg.AlterClientQuotasRequest{Entries: []kmsg.AlterClientQuotasRequestEntry{{
		Entity: []kmsg.AlterClientQuotasRequestEntryEntity{{Type: "client-id", Name: &clientID}},
		Ops:    []kmsg.AlterClientQuotasRequestEntryOp{{Key: key, Value: value}},
	}}}
	if _, err := req.RequestWith(t.Context(), admin); err != nil {
		t.Fatal(err)
	}
}
