package verifytest

import (
	"net/http"
	"testing"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/kafkatest"
	"cdcd/internal/test/env/mysqltest"
)

// newConfigurationFixture starts a daemon without connectors. The server is private, so that
// startBlocked sees only this test's locks.
func newConfigurationFixture(t *testing.T) *fixture {
	t.Helper()
	daemontest.SkipUnlessEverything(t)
	t.Parallel()
	f := newFixture(t, setup{server: mysqltest.Start(t, mysqltest.MariaDB1011, mysqltest.Own()), kafka: kafkatest.Fake(t)})
	f.exec("CREATE TABLE items (id INT PRIMARY KEY, d DECIMAL(5) NOT NULL, n INT)", "INSERT INTO items VALUES (1, 1, 0)")
	f.Start()
	f.Ready()
	return f
}

func (f *fixture) configure(name string, props map[string]string) {
	f.t.Helper()
	if code, body := f.Configure(name, props); code >= http.StatusMultipleChoices {
		f.t.Fatal(body)
	}
}

// restart restarts the daemon, so that no session with a former configuration remains.
func (f *fixture) restart(name string) {
	f.t.Helper()
	f.Stop()
	f.Start()
	f.awaitStreaming(name)
}

func TestConfiguration_PulsarIsRefused(t *testing.T) {
	f := newConfigurationFixture(t)
	f.configure("a", daemontest.WithoutKafka(f.properties("a", map[string]string{
		"cdcd.sink.type": "pulsar", "cdcd.sink.pulsar.client.serviceUrl": "pulsar://" + daemontest.Address(t),
	})))
	f.configure("b", f.properties("b", nil))
	f.awaitStreaming("b")
	f.command().wait().wantCode(2).wantOutput("connector a: it writes to pulsar", f.topic("b", "items")+": equal")
}

func TestConfiguration_ChangeEndsTheRun(t *testing.T) {
	f := newConfigurationFixture(t)
	f.configure("a", f.properties("a", nil))
	f.awaitStreaming("a")
	release := f.startBlocked(f.server)
	f.configure("a", f.properties("a", map[string]string{"tombstones.on.delete": "false"}))
	release().want(2).wantOutput("its configuration has changed")
	f.restart("a")
	if f.verify().want(0).results[0].Resumed {
		t.Error("the run resumed a checkpoint of the former configuration")
	}
}

func TestConfiguration_OtherTablesDoNotResume(t *testing.T) {
	f := newConfigurationFixture(t)
	f.exec("CREATE TABLE accounts (id INT PRIMARY KEY)")
	f.configure("a", f.properties("a", nil))
	f.awaitStreaming("a")
	f.execUnlogged("UPDATE items SET n = 1")
	interruptPrompt(f, "a")
	f.execUnlogged("INSERT INTO accounts VALUES (1)")
	f.verify("a", f.db+".accounts").want(1, "accounts missing id=1")
}

// Release 0.2 casts every DECIMAL to false.
func TestConfiguration_KeyCompatibility(t *testing.T) {
	f := newConfigurationFixture(t)
	verifyWith := func(compatibility string) *command {
		f.configure("a", f.properties("a", map[string]string{
			"cdcd.key.compatibility": compatibility, "message.key.columns": f.db + ".items:id,d",
			"transforms": "c", "transforms.c.type": "org.apache.kafka.connect.transforms.Cast$Key", "transforms.c.spec": "d:boolean",
		}))
		f.restart("a")
		return f.verify()
	}
	verifyWith("0.2").want(0)
	verifyWith("auto").want(0)
	verifyWith("debezium").want(1, "items extra id=1, d=false", "items missing id=1, d=true")
}

func TestConfiguration_KeyInTwoEncodings(t *testing.T) {
	f := newConfigurationFixture(t)
	f.configure("a", f.properties("a", map[string]string{"key.converter.schemas.enable": "true"}))
	f.awaitStreaming("a")
	f.exec("ALTER TABLE items MODIFY id BIGINT", "UPDATE items SET n = 1")
	f.verify().want(1, "items duplicate id=1")
	f.execUnlogged("DELETE FROM items")
	f.verify().want(1, "items extra id=1")
	f.verify("--repair", "--yes").want(0)
	f.verify().want(0)
}
