package charttest

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/kafkatest"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/oracle/bank"
	"cdcd/internal/test/oracle/checker"
	"cdcd/internal/test/oracle/watch"
)

func TestOnePod_HTTPSWithoutGuests(t *testing.T) {
	requireChroot(t)
	k := newKubelet(render(t, longRelease, fmt.Sprintf(`
replicaCount: 1
serviceMonitor: {enabled: true}
config:
  kafka: {bootstrap.servers: %q}
  http: {guests: none, tls: {cert: tls/tls.crt, key: tls/tls.key}}
`, daemontest.Address(t)), "--namespace="+strings.Repeat("n", 63)))
	p := k.pods[0]
	for range 2 {
		p.start()
		p.until("ready", p.isReady)
		p.exec("status")
		p.exec("cluster", "status")
		credentials := k.find("ServiceMonitor", "").Spec.Endpoints[0].Authorization.Credentials
		if code, body := p.get("/metrics", k.secret(credentials.Name)[credentials.Key]); code != http.StatusOK {
			t.Errorf("/metrics with the ServiceMonitor's token: %d %s", code, body)
		}
		if code, _ := p.get("/metrics", ""); code != http.StatusUnauthorized {
			t.Errorf("/metrics without a token: %d", code)
		}
		p.stop()
	}
}

func TestThreePods_NothingLostOrDuplicated(t *testing.T) {
	requireChroot(t)
	kafka, server := kafkatest.Start(t, kafkatest.Config{}), mysqltest.Start(t, mysqltest.MySQL97)
	db := server.Database(t)
	topic := func(table string) string { return db + "." + db + "." + table }
	load, err := bank.Open(t.Context(), server.DB(t), db)
	must(t, err)
	load.Beside, load.Pace = server.Database(t), 100*time.Millisecond
	for _, table := range bank.Tables() {
		kafka.CreateTopic(t, topic(table), 3, nil)
	}
	arrivals := watch.StartArrivalTracker(t, kafka, topic("ledger"))

	props := daemontest.Capturing(server, db, 1)
	props["database.hostname"], props["database.port"], props["database.server.id"] = server.Host, fmt.Sprint(server.Port), "7001"
	connectors, client := fields{db: props}, fields{"bootstrap.servers": kafka.Bootstrap()}
	renderValues := func() manifests {
		return render(t, "orders", encode(t, fields{"connectors": connectors, "config": fields{"kafka": client}}))
	}
	k := newKubelet(renderValues())
	first := k.pods[0]
	// awaitDelivery waits until p sees a new commit by any pod except the stopped one.
	awaitDelivery := func(p *pod, stopped string) {
		t.Helper()
		var earlier daemontest.Placement
		p.until("delivering", func() bool {
			previous, c := earlier, p.view().Connectors[db]
			earlier = c
			return c.Phase == "running" && c.Node != stopped && c.Session == previous.Session && c.N > previous.N
		})
	}

	t.Log("first start")
	first.start()
	if !first.isAlive() || first.isReady() {
		t.Error("a pod that waits for its peers must be alive, but not ready")
	}
	k.pods[1].start()
	k.pods[2].start()
	for _, p := range k.pods {
		p.until("ready", p.isReady)
	}
	first.until("streaming", func() bool { return first.view().Connectors[db].Position != "" })
	must(t, load.Fill(t.Context()))
	ctx, stopLoad := context.WithCancel(t.Context())
	defer stopLoad()
	loadErr, seed := make(chan error, 1), daemontest.Seed(t)
	go func() { loadErr <- load.Run(ctx, seed) }()
	awaitDelivery(first, "")
	first.exec("status")

	t.Log("an edited connector and a failing one, without a restart")
	broken := maps.Clone(props)
	broken["database.password"], broken["database.server.id"], broken["topic.prefix"] = "wrong", "7002", "broken"
	connectors["broken"], props["database.server.id"] = broken, "7003"
	awaitServerID := func(id string) {
		t.Helper()
		first.until("reconfigured", func() bool {
			_, body := first.get("/connectors/"+db+"/config", "")
			return strings.Contains(body, `"`+id+`"`)
		})
	}
	k.upgrade(renderValues())
	awaitServerID("7003")
	first.until("reporting the failure", func() bool { return first.view().Connectors["broken"].Error != "" })
	first.until("failing /readyz", func() bool {
		return slices.ContainsFunc(k.pods, func(p *pod) bool {
			code, body := p.get("/readyz", "")
			return code == http.StatusServiceUnavailable && strings.Contains(body, "broken")
		})
	})
	for _, p := range k.pods {
		if !p.isAlive() || !p.isReady() {
			t.Errorf("a failing connector took %s out of service", p.name)
		}
	}

	t.Log("rolling restart, which waits only for readiness")
	client["client.id"] = "upgraded"
	k.upgrade(renderValues())
	for i, p := range slices.Backward(k.pods) {
		p.stop()
		awaitDelivery(k.pods[(i+1)%3], p.name)
		p.start()
		p.until("ready", p.isReady)
	}

	t.Log("rollback of the connectors")
	delete(connectors, "broken")
	props["database.server.id"] = "7001"
	k.upgrade(renderValues())
	awaitServerID("7001")
	first.until("deleted", func() bool { return len(first.view().Connectors) == 1 })
	first.exec("cluster", "status")
	first.exec("cluster", "finalize")

	t.Log("the owner loses its volume")
	var owner int
	first.until("assigned", func() bool {
		node := first.view().Connectors[db].Node
		owner = slices.IndexFunc(k.pods, func(p *pod) bool { return p.name == node })
		return owner >= 0
	})
	lost, second, third := k.pods[owner], k.pods[(owner+1)%3], k.pods[(owner+2)%3]
	lost.process.Kill()
	must(t, os.Rename(lost.root+workDir+"/data", lost.root+".lost"))
	lost.start()
	lost.until("ready", lost.isReady)
	second.stop() // the majority now needs the readmitted pod
	awaitDelivery(lost, second.name)

	stopLoad()
	must(t, <-loadErr)
	lost.until("every transaction has arrived", func() bool { return arrivals.Complete(load.Entries()) })
	lost.exec("verify", db, db+".account")
	lost.stop()
	third.stop()
	report, err := checker.Run(t.Context(), checker.Config{
		Brokers: kafka.Brokers(), StateTopic: "__cdcd-state-" + db, Server: server,
		Tables: checker.Tables(db, db, bank.Tables()...), Bank: map[string]string{topic("account"): "balance"},
	})
	must(t, err)
	report.Check(t)
}
