package verifytest

import (
	"context"
	"crypto/pbkdf2"
	"crypto/sha256"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/kafkatest"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/registrytest"
	"cdcd/internal/test/env/wait"
	"cdcd/internal/verify"
)

// startSASLBroker returns a broker with a second listener, whose clients must log in again every two seconds.
func startSASLBroker(t *testing.T) (_ *kafkatest.Cluster, saslAddress string) {
	t.Helper()
	saslAddress = daemontest.Address(t)
	return kafkatest.Start(t, kafkatest.Config{SASLAddress: saslAddress, Properties: map[string]string{
		"sasl.enabled.mechanisms": "SCRAM-SHA-256", "connections.max.reauth.ms": "2000",
		"listener.name.sasl_plaintext.scram-sha-256.sasl.jaas.config": "org.apache.kafka.common.security.scram.ScramLoginModule required;",
		"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer", "allow.everyone.if.no.acl.found": "true", "super.users": "User:ANONYMOUS",
	}}), saslAddress
}

// withSASL replaces the kafka section of cdcd.yaml.
func withSASL(config, address, user, passwordFile string) string {
	return regexp.MustCompile(`(?m)^kafka: .*$`).ReplaceAllLiteralString(config, fmt.Sprintf(
		`kafka: {bootstrap.servers: %q, security.protocol: SASL_PLAINTEXT, sasl.mechanism: SCRAM-SHA-256, sasl.jaas.config: 'x required username=%q password="${file:%s}";'}`,
		address, user, passwordFile))
}

func (f *fixture) setKafkaPassword(user, password string) {
	f.t.Helper()
	const scramSHA256, iterations = 1, 4096
	salt := []byte("salt")
	salted, err := pbkdf2.Key(sha256.New, password, salt, iterations, sha256.Size)
	check(f.t, err)
	req := kmsg.NewPtrAlterUserSCRAMCredentialsRequest()
	req.Upsertions = []kmsg.AlterUserSCRAMCredentialsRequestUpsertion{{Name: user, Mechanism: scramSHA256, Iterations: iterations, Salt: salt, SaltedPassword: salted}}
	resp, err := req.RequestWith(f.t.Context(), f.client())
	check(f.t, err)
	check(f.t, kerr.ErrorForCode(resp.Results[0].ErrorCode))
}

// killQueries closes an account's connections, except its binlog dumps.
func (f *fixture) killQueries(user string) {
	f.t.Helper()
	db := f.server.DB(f.t)
	rows, err := mysqltest.Query(f.t.Context(), db, "SELECT ID FROM information_schema.PROCESSLIST WHERE USER = '"+user+"' AND COMMAND NOT LIKE 'Binlog%'")
	check(f.t, err)
	for _, row := range rows {
		_, _ = db.ExecContext(f.t.Context(), "KILL "+row[0].String) // it may have ended
	}
}

// startGuardedRegistry returns the URL of a registry that requires the user cdcd with the current password.
func startGuardedRegistry(t *testing.T, password *atomic.Value) string {
	t.Helper()
	registry := registrytest.Start(t)
	forward := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: registry.Addr()})
	guard := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if _, sent, _ := r.BasicAuth(); sent != password.Load() {
			http.Error(w, `{"error_code":401,"message":"Unauthorized"}`, http.StatusUnauthorized)
			return
		}
		forward.ServeHTTP(w, r)
	}))
	t.Cleanup(guard.Close)
	return guard.URL + registrytest.Confluent
}

// TestRotation_UnderLoad follows "Rotate a password" in docs/guides/secrets.md.
func TestRotation_UnderLoad(t *testing.T) {
	daemontest.SkipUnlessEverything(t)
	t.Parallel()
	primary, replica := mysqltest.Start(t, mysqltest.MySQL80, mysqltest.Own()), mysqltest.Start(t, mysqltest.MySQL80, mysqltest.Flags("--server-id=2"))
	replica.Follow(t, primary)
	kafka, saslAddress := startSASLBroker(t)
	f := newFixture(t, setup{server: primary, kafka: kafka})
	var registryPassword atomic.Value
	registryURL := startGuardedRegistry(t, &registryPassword)
	f.exec("CREATE USER cdcd", "GRANT SELECT, REPLICATION SLAVE, REPLICATION CLIENT ON *.* TO cdcd")
	rotate := func(password string) {
		f.Write("password", password)
		f.Write("login", "cdcd:"+password)
		f.exec("ALTER USER cdcd IDENTIFIED BY '" + password + "'")
		f.setKafkaPassword("cdcd", password)
		registryPassword.Store(password)
	}
	rotate("first")
	f.createCounted(100, "orders", "quiet")
	replica.CatchUp(t, primary)
	f.Write("cdcd.yaml", withSASL(f.Read("cdcd.yaml"), saslAddress, "cdcd", filepath.Join(f.Dir, "password")))
	props := map[string]string{
		"database.hostname": replica.Addr() + "," + primary.Addr(), "database.user": "cdcd", "database.password": "${file:" + filepath.Join(f.Dir, "password") + "}",
		"cdcd.repair.mode": "auto", "cdcd.failover.timeout.ms": "2000",
	}
	for _, converter := range []string{"key.converter", "value.converter"} {
		props[converter], props[converter+".schemas.enable"] = "io.confluent.connect.avro.AvroConverter", ""
		props[converter+".schema.registry.url"], props[converter+".basic.auth.credentials.source"] = registryURL, "USER_INFO"
		props[converter+".basic.auth.user.info"] = "${file:" + filepath.Join(f.Dir, "login") + "}"
	}
	props["schema.name.adjustment.mode"] = "avro"
	name := f.addConnector("a", props)
	f.start()

	ctx, stop := context.WithCancel(t.Context())
	var load sync.WaitGroup
	defer load.Wait()
	defer stop()
	db := primary.DB(t)
	load.Go(func() {
		for i := range wait.Ticks(ctx, 20*time.Millisecond) {
			_, _ = db.ExecContext(ctx, fmt.Sprintf("UPDATE %s.orders SET note = '%d' WHERE id = %d", f.db, i, 1+i%100)) // the verification compares the result
		}
	})
	rotate("second")
	replica.CatchUp(t, primary)
	if out, err := f.Command("snapshot", name, f.db+".orders"); err != nil {
		t.Fatalf("the snapshot: %v\n%s", err, out)
	}
	started := time.Now()
	f.exec("ALTER TABLE quiet ADD n INT NOT NULL DEFAULT 7") // the repair registers a schema
	if v := f.awaitIdle(name, started, "quiet")["quiet"]; v.Repaired != 100 {
		t.Errorf("the repair: %+v", v)
	}
	if log := f.Log.String(); strings.Contains(log, "session ended") || strings.Contains(log, "login refused") {
		t.Errorf("the rotation has interrupted the connector")
	}

	rotate("third")
	check(t, replica.Kill())
	f.Until(time.Minute, "the connector has failed over", func() bool { return f.Part(name).Server == primary.Addr() && f.Part(name).Phase == "running" })
	stop()
	load.Wait()
	f.verify().want(verify.ExitEqual)
}
