package main

import (
	"context"
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"

	"cdcd/daemon"
	"cdcd/internal/test/env/awstest"
	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/kafkatest"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/tier"
)

// awsFixture is a node whose secrets are in AWS, and a server behind two RDS endpoints.
type awsFixture struct {
	folder

	server        *mysqltest.Server
	first, second *awstest.RDS
	outage        atomic.Bool // the credentials endpoint fails
}

func newAWSFixture(t *testing.T, version mysqltest.Version) *awsFixture {
	t.Helper()
	const region = "eu-west-1"
	f := &awsFixture{folder: folder{t: t, path: t.TempDir()}, server: mysqltest.Start(t, version)}
	f.server.Exec(t, "CREATE DATABASE shop", "CREATE TABLE shop.t (id INT PRIMARY KEY)", "INSERT INTO shop.t VALUES (4711)",
		"CREATE USER iam@'%'", "GRANT SELECT, REPLICATION SLAVE, REPLICATION CLIENT ON *.* TO iam@'%'")
	class := "MySql"
	if f.server.Flavor == mysqltest.MariaDB {
		class = "MariaDb"
		f.server.Exec(t, "GRANT SLAVE MONITOR ON *.* TO iam@'%'")
	}
	f.first, f.second = awstest.StartRDS(t, f.server.Addr(), region), awstest.StartRDS(t, f.server.Addr(), region)
	secrets := awstest.Secrets{
		"secretsmanager us-east-2 cdcd": `{"user": "iam", "key": "hidden-0123456789abcdef0123456789abcdef"}`,
		"ssm us-east-2 /brokers":        kafkatest.Fake(t).Bootstrap(),
	}
	var sessions atomic.Int32
	url := awstest.Start(t, func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.Method == http.MethodPost:
			secrets.ServeHTTP(w, r)
		case f.outage.Load():
			w.WriteHeader(http.StatusForbidden)
		default: // Credentials without an expiry time are not cached, so every new token differs.
			_, _ = fmt.Fprintf(w, `{"AccessKeyId":"id","SecretAccessKey":"s3cret","Token":"hidden+/=%01700d"}`, sessions.Add(1))
		}
	})
	t.Setenv("AWS_CONTAINER_CREDENTIALS_FULL_URI", url)
	t.Setenv("AWS_REGION", region)
	f.write("cdcd.yaml", fmt.Sprintf(`node: {id: n1, data: data}
http: {listen: %q}
cluster: {name: test, listen: %q, secret: "${secretManager:cdcd:key}"}
kafka: {bootstrap.servers: "${ssm::/brokers}"}
connectors: .
worker:
  config.providers: ssm,secretManager
  config.providers.ssm.param.region: us-east-2
  config.providers.secretManager.param.aws.region: us-east-2
  config.providers.secretManager.param.aws.access.key: id
  config.providers.secretManager.param.aws.secret.key: s3cret
`, daemontest.Address(t), daemontest.Address(t)))
	f.write("shop.json", fmt.Sprintf(`{"name": "shop", "config": {"connector.class": %q, "topic.prefix": "p", "database.server.id": "7",
		"database.hostname": "%s,%s", "database.user": "${secretManager:cdcd:user}", "driver.wrapperPlugins": "iam", "snapshot.max.threads": "2",
		"table.include.list": "shop.t", "cdcd.archive.enabled": "true", "cdcd.failover.timeout.ms": "1000"}}`, class, f.first.Addr, f.second.Addr))
	t.Chdir(f.path)
	return f
}

// expect runs a command, and searches its output and error.
func (f *awsFixture) expect(line string, parts ...string) {
	f.t.Helper()
	ctx, cancel := context.WithTimeout(f.t.Context(), time.Minute)
	defer cancel()
	var out daemontest.Log
	err := run(ctx, strings.Fields(line), &out, &out)
	says(f.t, line, fmt.Sprintf("%s\nerror: %v", &out, err), parts...)
}

func TestAWS_EveryConnectionUsesANewToken(t *testing.T) {
	tier.Slow(t)
	versions := []mysqltest.Version{mysqltest.MariaDB1011}
	if daemontest.Everything() {
		versions = append(versions, mysqltest.MySQL80)
	}
	for _, v := range versions {
		t.Run(fmt.Sprint(v), func(t *testing.T) {
			f := newAWSFixture(t, v)
			f.testCommands()
			f.testDaemon()
		})
	}
}

func (f *awsFixture) testCommands() {
	tail := fmt.Sprintf("tail --tables shop.t --snapshot --max 1 --mysql %s://iam@%s?wrapperPlugins=iam", strings.ToLower(fmt.Sprint(f.server.Flavor)), f.first.Addr)
	f.expect(tail, "4711", "error: <nil>")
	f.expect(tail+"&iamRegion=us-east-1", "wrong scope", "rds-db:connect")
	f.first.NoTLS.Store(true)
	f.expect(tail, "does not offer TLS, which IAM authentication requires")
	f.first.NoTLS.Store(false)
	f.expect("check --connect --config cdcd.yaml shop.json", "is reachable at "+f.first.Addr, f.second.Addr)
}

func (f *awsFixture) testDaemon() {
	t := f.t
	var logs daemontest.Log
	log := zap.New(zapcore.NewCore(zapcore.NewJSONEncoder(zap.NewProductionEncoderConfig()), zapcore.AddSync(&logs), zap.DebugLevel))
	settings, err := daemon.LoadSettings(filepath.Join(f.path, "cdcd.yaml"), log)
	if err != nil {
		t.Fatal(err)
	}
	d, err := daemon.Start(t.Context(), settings, log)
	if err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := d.Stop(t.Context()); err != nil || t.Failed() {
			t.Errorf("stop: %v\n%s", err, logs.Tail(40))
		}
		says(t, "the log", logs.String())
	}()
	until := func(description string, done func() bool) { daemontest.Until(t, time.Minute, description, nil, done) }
	node := daemontest.Attach(t, d.Addr())
	until("the archiver and the monitor log in", func() bool {
		_, metrics := node.Get("/metrics")
		return strings.Contains(metrics, `state="archiving"} 1`) && node.Metric("cdcd_source_check_success") > 0
	})
	verify := "verify --work-dir " + t.TempDir()
	f.server.Exec(t, "INSERT INTO shop.t VALUES (1)")
	f.expect(verify, "equal (2 rows")

	f.outage.Store(true)
	if _, err := f.server.KillDumps(t.Context(), f.server.DB(t)); err != nil {
		t.Fatal(err)
	}
	until("the connector reports the cause", func() bool {
		return strings.Contains(logs.String(), "denied access to the account: cannot create an IAM token: cannot get AWS credentials")
	})
	before := f.second.Dumps.Load()
	f.first.Close()
	f.outage.Store(false)
	f.server.Exec(t, "INSERT INTO shop.t VALUES (2)")
	until("a dump uses the second server", func() bool { return f.second.Dumps.Load() > before })
	f.expect(verify, "equal (3 rows")
}
