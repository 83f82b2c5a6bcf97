package verifytest

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"maps"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"cdcd/cluster"
	"cdcd/internal/health/runbook"
	"cdcd/internal/problem"
	"cdcd/internal/problem/stall"
	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/kafkatest"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/proxy"
	"cdcd/internal/test/env/s3test"
	"cdcd/internal/test/env/wait"
	"cdcd/internal/verify"
)

// stallRig is a connector whose activities are all busy, with its own account and proxy for each dependency.
type stallRig struct {
	*fixture

	name, user string
	props      map[string]string
	database   *proxy.Proxy
	store      *proxy.Proxy
	brokers    *proxy.Kafka
}

// stallCase breaks one dependency. want has a regular expression for each activity's cause, and its code.
type stallCase struct {
	prepare     func(*stallRig)
	begin, heal func(*stallRig)
	want        map[stall.Activity][2]string
}

// TestStalls_AreReportedAndEnd breaks each dependency of each activity. Most of its time is spent waiting, so
// its cases do not count towards -parallel.
func TestStalls_AreReportedAndEnd(t *testing.T) {
	daemontest.SkipUnlessEverything(t)
	server, store := mysqltest.Start(t, mysqltest.MySQL80), s3test.Start(t)
	kafka, saslAddress := startSASLBroker(t)
	cases := databaseStalls()
	maps.Copy(cases, kafkaStalls(saslAddress))
	maps.Copy(cases, storeStalls())
	done := make(chan struct{})
	for name, c := range cases {
		go func() {
			defer func() { done <- struct{}{} }()
			t.Run(name, func(t *testing.T) { newStallRig(t, server, kafka, store).run(c) })
		}()
		wait.Within(3*time.Second, func() bool { return false }) // two cores cannot start all at once
	}
	for range cases {
		<-done
	}
}

func expect(cause, code string, activities ...stall.Activity) map[stall.Activity][2]string {
	want := map[stall.Activity][2]string{}
	for _, a := range activities {
		want[a] = [2]string{cause, code}
	}
	return want
}

func databaseStalls() map[string]stallCase {
	readers := []stall.Activity{stall.Snapshot, stall.Backfill, stall.Verification, stall.ServerCheck}
	all := append(slices.Clone(readers), stall.Archiver)
	return map[string]stallCase{
		"database refuses the login": {
			begin: func(r *stallRig) { r.exec("ALTER USER " + r.user + " IDENTIFIED BY 'other'"); r.killQueries(r.user) },
			heal:  func(r *stallRig) { r.Write("password", "other") },
			want:  expect("login refused", "source.login", readers...),
		},
		"database revokes a privilege": {
			begin: func(r *stallRig) { r.exec("REVOKE SELECT ON " + r.db + ".* FROM " + r.user) },
			heal:  func(r *stallRig) { r.exec("GRANT SELECT ON " + r.db + ".* TO " + r.user) },
			want:  expect("command denied", "stall.denied", readers[:3]...),
		},
		"database closes its port": {
			begin: func(r *stallRig) { r.database.Cut() },
			heal:  func(r *stallRig) { r.database.Heal() },
			want:  expect("connection refused", "source.unreachable", all...),
		},
		"database never responds": {
			begin: func(r *stallRig) { r.database.HalfOpen(proxy.Response) },
			heal:  func(r *stallRig) { r.database.Heal() },
			want:  expect("has not responded|timed out|timeout|connection lost", "source.", all...),
		},
	}
}

func kafkaStalls(saslAddress string) map[string]stallCase {
	readers := []stall.Activity{stall.Verification, stall.TopicCheck, stall.Signals}
	useSASL := func(r *stallRig) {
		r.setKafkaPassword(r.user, "first")
		r.Write("kafka", "first")
		r.Write("cdcd.yaml", withSASL(r.Read("cdcd.yaml"), saslAddress, r.user, filepath.Join(r.Dir, "kafka")))
	}
	return map[string]stallCase{
		"Kafka refuses the login": {
			prepare: useSASL,
			begin:   func(r *stallRig) { r.setKafkaPassword(r.user, "second") },
			heal:    func(r *stallRig) { r.Write("kafka", "second") },
			want:    nil, // the connector itself reports it
		},
		"Kafka revokes an ACL": {
			prepare: useSASL,
			begin:   func(r *stallRig) { r.denyTopics(true, r.topic(r.name, "verified"), r.name+"-signals") },
			heal:    func(r *stallRig) { r.denyTopics(false, r.topic(r.name, "verified"), r.name+"-signals") },
			want:    expect("Authorization", "kafka.acl", readers...),
		},
		"Kafka closes its port": {
			begin: func(r *stallRig) { r.brokers.Cut() },
			heal:  func(r *stallRig) { r.brokers.Heal() },
			want:  expect("connection refused|Broker Not Available", "", readers...),
		},
		"Kafka never responds": {
			begin: func(r *stallRig) { r.brokers.HalfOpen(proxy.Response) },
			heal:  func(r *stallRig) { r.brokers.Heal() },
			want:  expect("has not responded|no response|deadline exceeded|timeout|Broker Not Available", "", readers...),
		},
	}
}

func storeStalls() map[string]stallCase {
	// The first pruning follows a start, and needs enough table versions.
	prune := func(r *stallRig) {
		for i := range 40 {
			r.exec(fmt.Sprintf("CREATE TABLE scratch%d (id INT PRIMARY KEY)", i), fmt.Sprintf("DROP TABLE scratch%d", i))
		}
		r.awaitCaughtUp()
		r.Post("/connectors/"+r.name+"/restart?includeTasks=true", "")
	}
	var secret string
	return map[string]stallCase{
		"store refuses the login": {
			begin: func(r *stallRig) { secret = r.Read("store"); r.Write("store", "wrong"); prune(r) },
			heal:  func(r *stallRig) { r.Write("store", secret) },
			want:  expect("Signature|403", "archive.unavailable", stall.Archiver, stall.Pruning),
		},
		"store closes its port": {
			begin: func(r *stallRig) { r.store.Cut(); prune(r) },
			heal:  func(r *stallRig) { r.store.Heal() },
			want:  expect("connection refused", "archive.unavailable", stall.Archiver, stall.Pruning),
		},
		"store never responds": {
			begin: func(r *stallRig) { r.store.HalfOpen(proxy.Response); prune(r) },
			heal:  func(r *stallRig) { r.store.Heal() },
			want:  expect("store", "", stall.Archiver, stall.Pruning),
		},
		"disk is full": {
			prepare: func(r *stallRig) {
				disk := r.mountSmallDisk()
				maps.DeleteFunc(r.props, func(name, _ string) bool { return strings.HasPrefix(name, "cdcd.archive.store.") })
				r.props["cdcd.archive.store.url"] = "file://" + filepath.Join(disk, "archive")
				check(r.t, os.Mkdir(filepath.Join(disk, "archive"), 0o755))
				r.Write("cdcd.yaml", r.Read("cdcd.yaml")+fmt.Sprintf("verify: {directory: %q}\n", filepath.Join(disk, "verify")))
			},
			begin: func(r *stallRig) {
				_ = exec.CommandContext(r.t.Context(), "dd", "if=/dev/zero", "bs=1M", "of="+filepath.Join(r.Dir, "disk", "filler")).Run() // ends with ENOSPC
			},
			heal: func(r *stallRig) { check(r.t, os.Remove(filepath.Join(r.Dir, "disk", "filler"))) },
			want: expect("space|disk|free", "", stall.Archiver, stall.Verification),
		},
	}
}

func newStallRig(t *testing.T, server *mysqltest.Server, kafka *kafkatest.Cluster, store *s3test.Server) *stallRig {
	t.Helper()
	bucket := store.Bucket(t)
	r := &stallRig{
		fixture:  &fixture{t: t, server: server, kafka: kafka, db: server.Database(t), workDir: t.TempDir()},
		database: proxy.Start(t, server.Addr()), brokers: proxy.StartKafka(t, kafka.Brokers()...), store: proxy.Start(t, strings.TrimPrefix(bucket.Endpoint, "http://")),
	}
	r.Daemon = daemontest.New(t, daemontest.Config{Kafka: strings.Join(r.brokers.Brokers(), ",")})
	r.user = fmt.Sprint("user", shared.serverIDs.Add(1))
	r.name = r.user
	r.Write("password", "first")
	r.Write("store", bucket.SecretAccessKey)
	r.exec("CREATE USER "+r.user+" IDENTIFIED BY 'first'", "GRANT REPLICATION SLAVE, REPLICATION CLIENT ON *.* TO "+r.user, "GRANT SELECT ON "+r.db+".* TO "+r.user)
	r.createCounted(600, "snapshotted", "backfilled", "verified")
	kafka.CreateTopic(t, r.name+"-signals", 1, nil)
	_, port, _ := net.SplitHostPort(r.database.Addr())
	r.props = r.properties(r.name, map[string]string{
		"database.port": port, "database.user": r.user, "database.password": "${file:" + filepath.Join(r.Dir, "password") + "}",
		"table.exclude.list": r.db + ".backfilled", "cdcd.snapshot.new.tables": "true", "snapshot.max.threads": "2", "incremental.snapshot.chunk.size": "5",
		"topic.creation.default.partitions": "1", "cdcd.repair.mode": "auto",
		"signal.enabled.channels": "kafka", "signal.kafka.topic": r.name + "-signals",
		"cdcd.archive.enabled": "true", "cdcd.archive.keys": base64.StdEncoding.EncodeToString([]byte(strings.Repeat("k", 32))),
		"cdcd.archive.store.url": bucket.URL, "cdcd.archive.store.endpoint": "http://" + r.store.Addr(), "cdcd.archive.store.region": bucket.Region,
		"cdcd.archive.store.access.key.id": bucket.AccessKeyID, "cdcd.archive.store.secret.access.key": "${file:" + filepath.Join(r.Dir, "store") + "}",
	})
	return r
}

func (r *stallRig) run(c stallCase) {
	if c.prepare != nil {
		c.prepare(r)
	}
	r.startActivities()
	c.begin(r)
	began := time.Now()
	r.exec("UPDATE snapshotted SET note = 'changed' WHERE id = 1")
	r.Post("/connectors/"+r.name+"/verifications", `{"tables":["`+r.db+`.verified"]}`)
	r.awaitStalls(c.want, began.Add(90*time.Second))
	pid := r.PID()

	c.heal(r)
	r.database.Delay(0)
	finished := wait.Within(3*time.Minute, func() bool {
		_, status := r.Get("/status")
		list, ok := r.Verifications(r.name)
		return ok && len(r.listStalls()) == 0 && !strings.Contains(status, `"incremental"`) && list.Running == nil && list.Queued+list.Failing == 0
	})
	if !finished {
		out, _ := r.Command("status", r.name)
		r.t.Fatalf("the activities have not finished:\n%s", out)
	}
	if r.PID() != pid || r.Metric("cdcd_activity_stalled_seconds") > 0 {
		r.t.Error("the node has restarted, or still reports a stall")
	}
	r.verify().want(verify.ExitEqual)
}

// startActivities begins a snapshot and a backfill, which a slow network prolongs.
func (r *stallRig) startActivities() {
	r.Connector(r.name, r.props)
	r.names = []string{r.name}
	r.start()
	r.Stop()
	delete(r.props, "table.exclude.list")
	r.database.Delay(20 * time.Millisecond)
	r.Connector(r.name, r.props)
	r.start()
	if out, err := r.Command("snapshot", r.name, r.db+".snapshotted", "--no-wait"); err != nil {
		r.t.Fatalf("%v: %s", err, out)
	}
	r.Until(30*time.Second, "both tables have published a chunk", func() bool {
		snapshotted, _ := r.kafka.Read(r.t.Context(), r.topic(r.name, "snapshotted"))
		backfilled, _ := r.kafka.Read(r.t.Context(), r.topic(r.name, "backfilled"))
		return len(snapshotted) > 600 && len(backfilled) > 0
	})
}

func (r *stallRig) awaitCaughtUp() {
	r.exec("INSERT verified VALUES (1000, 'last')")
	r.Until(time.Minute, "the last row is published", func() bool { return r.countRecords(r.name, "verified") > 600 })
}

type reportedStall struct {
	text string
	code problem.Code
}

func (r *stallRig) listStalls() map[stall.Activity]reportedStall {
	var status struct{ Cluster cluster.View }
	_, body := r.Get("/status")
	check(r.t, json.Unmarshal([]byte(body), &status))
	stalls := map[stall.Activity]reportedStall{}
	if source := status.Cluster.Connectors[r.name].Source; source != nil {
		for i, impact := range source.Impacts {
			if impact.Activity != "" {
				stalls[impact.Activity] = reportedStall{source.Warnings[i], impact.Code}
			}
		}
	}
	return stalls
}

// awaitStalls requires the stalls in the status, the metric and the output of cdcd status. Without any, it requires
// an error of the connector.
func (r *stallRig) awaitStalls(want map[stall.Activity][2]string, deadline time.Time) {
	var got map[stall.Activity]reportedStall
	left := time.Until(deadline) //nolint:forbidigo // the promise is in real time
	wait.Within(left, func() bool {
		got = r.listStalls()
		return !slices.ContainsFunc(slices.Collect(maps.Keys(want)), func(a stall.Activity) bool { return got[a].text == "" }) &&
			(want != nil || strings.Contains(r.Part(r.name).Error, "SASL Authentication Failed"))
	})
	_, metrics := r.Get("/metrics")
	out, _ := r.Command("status", r.name)
	if want == nil && !strings.Contains(out, "SASL Authentication Failed") {
		r.t.Errorf("cdcd status lacks the cause:\n%s", out)
	}
	for a, w := range want {
		s := got[a]
		r.t.Logf("%s: %s", s.code, s.text)
		if _, hasRemedy := runbook.Load().Find(s.code, ""); !regexp.MustCompile(w[0]).MatchString(s.text) || !strings.HasPrefix(string(s.code), w[1]) || !hasRemedy {
			r.t.Errorf("%s: got %+v, want %q", a, s, w)
		}
		if !regexp.MustCompile(fmt.Sprintf(`cdcd_activity_stalled_seconds\{activity=%q,connector=%q\} [1-9]`, a, r.name)).MatchString(metrics) {
			r.t.Errorf("%s has no metric", a)
		}
	}
	if want != nil && (!strings.Contains(out, "has made no progress for") || !strings.Contains(out, "What to do: ")) {
		r.t.Errorf("cdcd status lacks the stall or its remedy:\n%s", out)
	}
}

// denyTopics adds or removes an ACL that denies everything on some topics.
func (r *stallRig) denyTopics(deny bool, topics ...string) {
	create, remove := kmsg.NewPtrCreateACLsRequest(), kmsg.NewPtrDeleteACLsRequest()
	for _, topic := range topics {
		create.Creations = append(create.Creations, kmsg.CreateACLsRequestCreation{
			ResourceType: kmsg.ACLResourceTypeTopic, ResourceName: topic, ResourcePatternType: kmsg.ACLResourcePatternTypeLiteral,
			Principal: "User:" + r.user, Host: "*", Operation: kmsg.ACLOperationAll, PermissionType: kmsg.ACLPermissionTypeDeny,
		})
		remove.Filters = append(remove.Filters, kmsg.DeleteACLsRequestFilter{
			ResourceType: kmsg.ACLResourceTypeTopic, ResourceName: &topic, ResourcePatternType: kmsg.ACLResourcePatternTypeLiteral,
			Operation: kmsg.ACLOperationAny, PermissionType: kmsg.ACLPermissionTypeAny,
		})
	}
	var req kmsg.Request = remove
	if deny {
		req = create
	}
	_, err := r.client().Request(r.t.Context(), req)
	check(r.t, err)
}

func (r *stallRig) mountSmallDisk() string {
	dir := filepath.Join(r.Dir, "disk")
	check(r.t, os.Mkdir(dir, 0o755))
	if out, err := exec.CommandContext(r.t.Context(), "mount", "-t", "tmpfs", "-o", "size=400m", "tmpfs", dir).CombinedOutput(); err != nil {
		r.t.Skipf("cannot mount a small disk, which needs root: %v: %s", err, out)
	}
	r.t.Cleanup(func() { _ = exec.Command("umount", "-l", dir).Run() })
	return dir
}
