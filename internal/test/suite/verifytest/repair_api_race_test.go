package verifytest

import (
	"fmt"
	"math/rand/v2"
	"net/http"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
	"golang.org/x/sync/errgroup"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/proxy"
	"cdcd/internal/verify/repair"
)

func TestRepairAPI_ConcurrentWrites(t *testing.T) {
	t.Parallel()
	for _, v := range daemontest.Variants(mysqltest.Versions()...) {
		t.Run(string(v), func(t *testing.T) {
			// A prepared XA transaction would delay the snapshots of other tests on a shared server.
			f := newFixture(t, setup{server: mysqltest.Start(t, v)})
			f.exec(repairTable, "INSERT INTO t (id, n) VALUES ('0', 1)")
			c, contract := f.addContractClients("c", map[string]string{"incremental.snapshot.chunk.size": "1"})
			f.start()
			testRepairBesideSnapshot(t, c)
			repairDuringWrites(t, c, contract)
		})
	}
}

// testRepairBesideSnapshot leaves an incremental snapshot running.
func testRepairBesideSnapshot(t *testing.T, c repairClient) {
	t.Helper()
	locker, err := c.server.DB(t).Conn(t.Context())
	check(t, err)
	defer locker.Close()
	c.exec("CREATE TABLE locked LIKE t")
	_, err = locker.ExecContext(t.Context(), "LOCK TABLES "+c.db+".locked WRITE")
	check(t, err)
	c.awaitBarrier()
	for _, table := range []string{"locked", "t"} {
		signal := fmt.Sprintf(`{"type":"execute-snapshot","data":{"data-collections":["%s.%s"]}}`, c.db, table)
		if code, body := c.Post("/connectors/"+c.name+"/signals", signal); code != http.StatusAccepted {
			t.Fatalf("signal: %d %s", code, body)
		}
	}
	if got := c.awaitBarrier(); len(got.Snapshots) != 2 || got.Snapshots[1].Table.Name != "t" || got.Server != c.server.Addr() {
		t.Errorf("barrier: %+v", got)
	}
	c.wantRepair(c.newRequest("0"), repair.Response{Published: 1})
	_, err = locker.ExecContext(t.Context(), "UNLOCK TABLES")
	check(t, err)
}

// repairDuringWrites repairs keys while they are inserted, updated and deleted.
func repairDuringWrites(t *testing.T, clients ...repairClient) {
	t.Helper()
	ids := make([]string, 100)
	for i := range ids {
		ids[i] = strconv.Itoa(i)
	}
	var writer errgroup.Group
	var stop atomic.Bool
	defer stop.Store(true)
	random := rand.New(rand.NewPCG(daemontest.Seed(t), 0))
	conn, err := clients[0].server.DB(t).Conn(t.Context())
	check(t, err)
	defer conn.Close()
	writer.Go(func() (err error) {
		rate := time.Tick(2 * time.Millisecond)
		for n := 10; err == nil && !stop.Load(); n++ {
			<-rate
			_, err = mysqltest.Ask(t.Context(), conn, randomKeyChange(random, clients[0].db, ids, n)...)
		}
		return err
	})
	rounds, published, deleted, retried := 6, 0, 0, 0
	if daemontest.Everything() {
		rounds = 30
	}
	clients[0].Until(2*time.Minute, "the repairs have had each outcome", func() bool {
		for _, c := range clients {
			r := c.sendRepair(c.newRequest(ids...))
			published, deleted, retried = published+r.Published, deleted+r.Deleted, retried+len(r.Retry)
		}
		rounds--
		return rounds <= 0 && published > 0 && deleted > 0 && retried > 0
	})
	stop.Store(true)
	check(t, writer.Wait())
	for _, c := range clients {
		c.wantRows("TRUE")
	}
}

func randomKeyChange(random *rand.Rand, db string, ids []string, n int) []string {
	id := ids[random.IntN(len(ids))]
	change := fmt.Sprintf("INSERT INTO %s.t (id, n) VALUES ('%s', %d) ON DUPLICATE KEY UPDATE n = VALUES(n)", db, id, n)
	if random.IntN(3) == 0 {
		change = fmt.Sprintf("DELETE FROM %s.t WHERE id = '%s'", db, id)
	}
	if random.IntN(4) > 0 {
		return []string{change}
	}
	return []string{"XA START 'x'", change, "XA END 'x'", "XA PREPARE 'x'", []string{"XA COMMIT 'x'", "XA ROLLBACK 'x'"}[random.IntN(2)]}
}

// A semisynchronous source without replicas streams a transaction, but keeps it invisible.
func TestRepairAPI_StreamedButInvisible(t *testing.T) {
	t.Parallel()
	server := mysqltest.Start(t, mysqltest.MySQL97, mysqltest.Own(), mysqltest.Flags("--gtid-mode=OFF", "--enforce-gtid-consistency=OFF"))
	f := newFixture(t, setup{server: server})
	f.exec(repairTable, "INSERT INTO t (id, n) VALUES ('updated', 1), ('deleted', 1), ('idle', 1)", "INSTALL PLUGIN rpl_semi_sync_source SONAME 'semisync_source.so'")
	c := f.addRepairClient("c", map[string]string{"exactly.once.support": "disabled"})
	f.start()
	f.exec("SET GLOBAL rpl_semi_sync_source_timeout = 600000", "SET GLOBAL rpl_semi_sync_source_enabled = ON")
	tx, err := server.DB(t).BeginTx(t.Context(), nil)
	check(t, err)
	_, err = mysqltest.Ask(t.Context(), tx, "USE "+f.db, "INSERT INTO t (id, n) VALUES ('inserted', 1)", "UPDATE t SET n = 2 WHERE id = 'updated'", "DELETE FROM t WHERE id = 'deleted'")
	check(t, err)
	var commit errgroup.Group
	commit.Go(tx.Commit)
	f.Until(time.Minute, "the transaction is published", func() bool { return len(c.readRecords()) == 7 })
	got := c.sendRepair(c.newRequest("inserted", "updated", "deleted", "idle"))
	f.exec("SET GLOBAL rpl_semi_sync_source_enabled = OFF")
	check(t, commit.Wait())
	if got.Published != 1 || len(got.Retry) != 3 {
		t.Errorf("got %+v, want only the idle key published", got)
	}
	repairDuringWrites(t, c)
}

// The daemon dies after the broker has stored a repair's records, but before the commit.
func TestRepairAPI_Killed(t *testing.T) {
	t.Parallel()
	for _, mode := range []string{"required", "disabled"} {
		t.Run(mode, func(t *testing.T) {
			t.Parallel()
			// On a shared server, the connector would also commit the positions of other tests.
			f := newFixture(t, setup{server: mysqltest.Start(t, mysqltest.MariaDB1011)})
			link := proxy.StartKafka(t, f.kafka.Brokers()...)
			f.Daemon = daemontest.New(t, daemontest.Config{Kafka: strings.Join(link.Brokers(), ",")})
			f.exec(repairTable, "INSERT INTO t (id, n) VALUES ('a', 1), ('b', 1)")
			c := f.addRepairClient("killed-"+mode, map[string]string{"exactly.once.support": mode})
			f.start()
			c.awaitBarrier()
			f.execUnlogged("UPDATE t SET n = 2", "DELETE FROM t WHERE id = 'b'")
			hold := link.Hold(kmsg.Produce, proxy.Response)
			codes := make(chan int, 1)
			go func() {
				code, _ := c.send("repair", c.newRequest("a", "b"))
				codes <- code
			}()
			check(t, hold.Wait(t.Context()))
			f.Kill()
			hold.Drop()
			if <-codes == http.StatusOK {
				t.Error("the repair was confirmed before it was durable")
			}
			f.execUnlogged("UPDATE t SET n = 3") // a consumer would skip this value if its revision were reused
			f.start()
			c.wantRepair(c.newRequest("a", "b"), repair.Response{Published: 1, Deleted: 1})
			c.wantRows("TRUE")
		})
	}
}
