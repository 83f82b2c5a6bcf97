package pagetest

import (
	"fmt"
	"maps"
	"math"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"testing"
	"time"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/kafkatest"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/wait"
	"cdcd/internal/test/suite/clustertest"
)

func TestMain(m *testing.M) { mysqltest.Main(m) }

// No page may contain these values.
const (
	rowValue      = "private-row-value"
	password      = "private-database-password"
	archiveKey    = "cHJpdmF0ZS1hcmNoaXZlLWtleS1vZi0zMi1ieXRlcyE="
	adminToken    = "private-token-of-the-administrator"
	operatorToken = "private-token-of-the-operator"
	readerToken   = "private-token-of-the-reader"
)

// shop is a cluster that captures the databases of an online shop. Guests may read.
type shop struct {
	*clustertest.Cluster
	primary, replica *mysqltest.Server
	kafka            *kafkatest.Cluster
	lastServerID     int
}

// startShop starts a cluster under load. The connector payments has failed, catalog is in its
// snapshot, and orders uses a replica, an archive and a contract.
func startShop(t *testing.T) *shop {
	t.Helper()
	s := &shop{kafka: kafkatest.Fake(t), lastServerID: 5400}
	s.Cluster = clustertest.New(t, clustertest.Config{Kafka: s.kafka, Timing: "wan"})
	for _, n := range s.Nodes {
		users := fmt.Sprintf("http: {token: %s, users: {oncall: {token: %s, role: operate}, viewer: {token: %s, role: read}}, ",
			adminToken, operatorToken, readerToken)
		n.Write("cdcd.yaml", strings.NewReplacer("http: {", users, "name: test", "name: shop").Replace(n.Read("cdcd.yaml")))
		n.Start()
	}
	s.startDatabases(t)
	s.Ready()

	s.addConnector(t, "orders", "shop", map[string]string{
		"database.port":           fmt.Sprint(s.replica.Port),
		"cdcd.contracts":          formatContract("shop.orders.v1", "shop.orders"),
		"cdcd.archive.enabled":    "true",
		"cdcd.archive.segment.ms": "2000",
		"cdcd.archive.keys":       archiveKey,
		"cdcd.archive.store.url":  "file://" + t.TempDir(),
	})
	s.addConnector(t, "payments", "billing", map[string]string{"cdcd.contracts": formatContract("billing.payments.v1", "billing.payments")})
	s.addConnector(t, "catalog", "catalog", map[string]string{"snapshot.mode": "initial", "cdcd.snapshot.max.rows.per.second": "40"})
	s.addConnector(t, "customers", "crm", nil)
	s.addConnector(t, "inventory", "warehouse", nil)
	s.addConnector(t, "reviews", "community", nil)
	for _, name := range []string{"orders", "payments", "customers", "inventory", "reviews"} {
		s.Owner(name)
	}
	s.primary.Exec(t, "ALTER TABLE shop.orders ADD coupon VARCHAR(40) DEFAULT '"+rowValue+"'")
	s.breakContract(t, "payments", "billing.payments")
	s.startLoad(t)
	return s
}

func (s *shop) startDatabases(t *testing.T) {
	t.Helper()
	s.primary = mysqltest.Start(t, mysqltest.MySQL97, mysqltest.Own())
	s.replica = mysqltest.Start(t, mysqltest.MySQL97, mysqltest.Own(), mysqltest.Flags("--server-id=2"))
	s.replica.Follow(t, s.primary)
	s.primary.Exec(t, "CREATE USER capture IDENTIFIED BY '"+password+"'",
		"GRANT SELECT, RELOAD, REPLICATION SLAVE, REPLICATION CLIENT ON *.* TO capture")
	for table, rows := range map[string]int{
		"shop.orders": 100, "shop.order_items": 100, "shop.carts": 100, "billing.payments": 1, "crm.customers": 1,
		"warehouse.stock": 100, "community.reviews": 3, "catalog.brands": 120, "catalog.products": 20_000,
	} {
		s.createTable(t, table, rows)
	}
	s.replica.CatchUp(t, s.primary)
}

func (s *shop) createTable(t *testing.T, table string, rows int) {
	t.Helper()
	database, _, _ := strings.Cut(table, ".")
	s.primary.Exec(t, "CREATE DATABASE IF NOT EXISTS "+database,
		"CREATE TABLE "+table+" (id BIGINT AUTO_INCREMENT PRIMARY KEY, amount INT NOT NULL DEFAULT 1, note VARCHAR(40))",
		formatInsert(table, rows), "ANALYZE TABLE "+table)
}

func formatInsert(table string, rows int) string {
	return "INSERT INTO " + table + " (note) VALUES " + strings.Repeat(",('"+rowValue+"')", rows)[1:]
}

func formatContract(topic, table string) string {
	return fmt.Sprintf("{topic: %s, table: %q, key: [id], fields: [{name: id, type: int64}, {name: amount, type: int32}]}", topic, table)
}

// breakContract makes a connector fail, by dropping a published column.
func (s *shop) breakContract(t *testing.T, connector, table string) {
	t.Helper()
	s.primary.Exec(t, "ALTER TABLE "+table+" DROP amount", formatInsert(table, 1))
	s.waitFor(t, connector, "failed", func(p daemontest.Placement) bool { return p.Phase == "failed" })
}

// newProperties returns a connector's properties, with an unused server ID.
func (s *shop) newProperties(database string) map[string]string {
	s.lastServerID++
	props := daemontest.Capturing(s.primary, database, 1)
	props["database.hostname"], props["database.port"] = s.primary.Host, fmt.Sprint(s.primary.Port)
	props["database.user"], props["database.password"] = "capture", password
	props["database.server.id"], props["topic.creation.default.partitions"] = fmt.Sprint(s.lastServerID), "1"
	return props
}

func (s *shop) addConnector(t *testing.T, name, database string, overrides map[string]string) {
	t.Helper()
	props := s.newProperties(database)
	maps.Copy(props, overrides)
	if code, body := s.connectAsAdmin(t).Configure(url.PathEscape(name), props); code != http.StatusCreated {
		t.Fatalf("create %s: %d %s", name, code, body)
	}
}

func (s *shop) connectAsAdmin(t *testing.T) *daemontest.Daemon {
	t.Helper()
	return daemontest.Attach(t, "admin:"+adminToken+"@"+s.Nodes[0].HTTP())
}

// startLoad changes the tables of orders and inventory at a varying rate, until the test ends.
func (s *shop) startLoad(t *testing.T) {
	t.Helper()
	db, ctx := s.primary.DB(t), t.Context()
	var writer sync.WaitGroup
	t.Cleanup(writer.Wait)
	writer.Go(func() {
		for i := range wait.Ticks(ctx, 500*time.Millisecond) {
			step := float64(i)
			rows := int(20 + 8*math.Sin(step/70) + 4*math.Sin(step/11))
			for _, statement := range []string{
				formatInsert("shop.orders", rows), formatInsert("shop.order_items", 3*rows), formatInsert("shop.carts", rows+5),
				fmt.Sprint("DELETE FROM shop.carts ORDER BY id LIMIT ", rows),
				fmt.Sprint("UPDATE shop.orders SET amount = amount + 1 ORDER BY id DESC LIMIT ", rows/2),
				fmt.Sprint("UPDATE warehouse.stock SET amount = amount + 1 LIMIT ", 2*rows),
			} {
				if _, err := db.ExecContext(ctx, statement); err != nil && ctx.Err() == nil {
					t.Errorf("load: %v", err)
					return
				}
			}
		}
	})
}

// waitFor returns the first status of a connector that satisfies cond.
func (s *shop) waitFor(t *testing.T, connector, description string, cond func(daemontest.Placement) bool) (p daemontest.Placement) {
	t.Helper()
	daemontest.Until(t, 20*time.Second, description+": "+connector, nil, func() bool {
		var found bool
		p, found = s.View().Connectors[connector]
		return found && cond(p)
	})
	return p
}

func isRunning(p daemontest.Placement) bool { return p.Target == "running" && p.Phase == "running" }

// expectRecords waits until a topic contains a number of records, and fails if it contains more.
func (s *shop) expectRecords(t *testing.T, topic string, want int) {
	t.Helper()
	var records []kafkatest.Record
	daemontest.Until(t, 20*time.Second, fmt.Sprintf("%d records in %s", want, topic), nil, func() bool {
		records, _ = s.kafka.Read(t.Context(), topic) // the topic may not exist yet
		return len(records) >= want
	})
	if len(records) != want {
		t.Fatalf("%s contains %d records, want %d", topic, len(records), want)
	}
}
