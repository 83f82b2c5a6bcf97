package e2e

import (
	"net/http"
	"regexp"
	"strings"
	"testing"
	"time"

	"cdcd/internal/test/env/mysqltest"
)

// awaitTableCounts waits for exactly these values of cdcd_table_changes_total.
func (f *shopFixture) awaitTableCounts(want string) {
	f.t.Helper()
	sample := regexp.MustCompile(`cdcd_table_changes_total\{.*operation="(\w+)",table="\w+\.(\w+)"\} (\d+)`)
	f.Until(30*time.Second, "counted: "+want, func() bool {
		_, body := f.Get("/metrics")
		var got []string
		for _, m := range sample.FindAllStringSubmatch(body, -1) {
			got = append(got, strings.Join(m[1:], " "))
		}
		return strings.Join(got, ", ") == want
	})
}

// TestMetrics_ExactCounts publishes orders to a change topic and a contract, and order_lines only
// to two contracts.
func TestMetrics_ExactCounts(t *testing.T) {
	t.Parallel()
	const lines = "topic: $d.lines.v1\ntable: $d.order_lines\nkey: [id]\nfields: [{name: id, type: int32}]\n"
	contracts := strings.Replace(shopOrders, "backfill: false", "", 1) + "---\n" + lines + "---\n" + strings.Replace(lines, "v1", "v2", 1)
	for i, c := range []struct {
		version  mysqltest.Version
		delivery string
	}{{mysqltest.MySQL97, "required"}, {mysqltest.MariaDB118, "disabled"}} {
		t.Run(c.delivery, func(t *testing.T) {
			t.Parallel()
			f := newShopFixture(t, mysqltest.Start(t, c.version), 9480+i, contracts, map[string]string{
				"table.exclude.list": ".*lines,.*other", "snapshot.mode": "initial", "exactly.once.support": c.delivery,
				"heartbeat.interval.ms": "50", "custom.metric.tags": "table=a,operation=b,le=c", "skipped.operations": "none",
			})
			f.exec("USE $d", "INSERT INTO orders VALUES (1, 1), (2, 2), (3, 3)", "INSERT INTO order_lines VALUES (1, 1), (2, 1)")
			f.start()
			f.awaitTableCounts("read order_lines 2, read orders 3")
			signal := f.expand(`{"type": "execute-snapshot", "data": {"data-collections": ["$d.orders"]}}`)
			f.Until(30*time.Second, "signal accepted", func() bool {
				code, _ := f.Post("/connectors/"+f.name+"/signals", signal)
				return code == http.StatusAccepted
			})
			f.awaitTableCounts("read order_lines 2, read orders 6")

			start := time.Now().Truncate(time.Second)
			f.exec("USE $d", "CREATE TABLE other (id INT)", "INSERT INTO other VALUES (1)", "CREATE TABLE plain (id INT PRIMARY KEY)",
				"BEGIN", "DELETE FROM orders", "ROLLBACK",
				"BEGIN", "INSERT INTO orders VALUES (4, 4), (5, 5)", "INSERT INTO order_lines VALUES (3, 4)", "COMMIT",
				"XA START 'x'", "UPDATE orders SET amount = 9", "XA END 'x'", "XA PREPARE 'x'", "XA COMMIT 'x'",
				"TRUNCATE plain", "DELETE FROM order_lines")
			f.awaitTableCounts("create order_lines 1, create orders 2, delete order_lines 3, read order_lines 2, read orders 6, truncate plain 1, update orders 5")
			f.Until(30*time.Second, "committed", func() bool { return f.Metric("cdcd_commit_lag_seconds") == 0 })
			f.Do(http.MethodPut, "/connectors/"+f.name+"/stop")
			f.Until(30*time.Second, "stopped", func() bool {
				_, body := f.Get("/metrics")
				return !strings.Contains(body, "cdcd_connector_ready{")
			})
			if f.Metric("cdcd_position_offset") == 0 {
				t.Error("a stopped connector must keep its position")
			}

			count, sum := f.Metric("cdcd_end_to_end_latency_seconds_count"), f.Metric("cdcd_end_to_end_latency_seconds_sum")
			end := time.Now()
			if count != 4 || sum <= 0 || sum > 4*end.Sub(start).Seconds() {
				t.Errorf("got %v observations with a sum of %v s, want 4", count, sum)
			}
			if last := int64(f.Metric("cdcd_last_event_timestamp_seconds")); last < start.Unix() || last > end.Unix() {
				t.Errorf("the last event is at %d, and the changes started at %d", last, start.Unix())
			}
		})
	}
}
