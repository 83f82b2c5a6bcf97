package verifytest

import (
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/kafkatest"
)

func TestMarks_ChangedKeyBytesKeepTheMark(t *testing.T) {
	t.Parallel()
	registry := &echoRegistry{}
	server := httptest.NewServer(registry)
	t.Cleanup(server.Close)
	f := newFixture(t, setup{kafka: kafkatest.Fake(t)})
	f.createTables("same", "renamed")
	cases := converterCases()
	for _, name := range []string{"json", "avro", "protobuf", "extjson", "glue"} {
		f.addConverterCase(name, cases[name], server.URL)
	}
	f.start()
	f.exec("ALTER TABLE same MODIFY id INT AUTO_INCREMENT", "ALTER TABLE renamed RENAME COLUMN id TO id2")
	for _, name := range f.names {
		f.AwaitMarks(name, "same values", "renamed values")
		f.awaitCommit(name)
	}
	writes := registry.countWrites()
	registry.deleted.Store(true)
	f.verify("--marked").wantCode(3)
	registry.deleted.Store(false)
	for _, name := range f.names {
		f.AwaitMarks(name, "renamed values")
	}
	f.exec("ALTER TABLE same MODIFY id INT", "ALTER TABLE same MODIFY id INT AUTO_INCREMENT")
	if n := registry.countWrites() - writes; n != 0 {
		t.Errorf("the registry received %d writes", n)
	}
	f.command("--marked", "--repair", "--yes").wait().wantCode(3).wantOutput("the record keys have changed")
	for _, name := range f.names {
		f.AwaitMarks(name, "renamed values")
	}
}

func TestMarks_RebuildAfterKeysMoved(t *testing.T) {
	daemontest.SkipUnlessEverything(t)
	t.Parallel()
	r := &recovery{fixture: newFixture(t, setup{})}
	r.createTables("retyped", "extended", "grown")
	r.name = r.addConnector("a", map[string]string{"key.converter.schemas.enable": "true"})
	r.start()
	r.exec("ALTER TABLE retyped MODIFY id BIGINT", "ALTER TABLE extended DROP PRIMARY KEY, ADD PRIMARY KEY (id, price)",
		"INSERT INTO grown (id) VALUES (3), (4), (5), (6), (7), (8), (9)")
	r.awaitCommit(r.name)
	_, err := kadm.NewClient(r.client()).UpdatePartitions(t.Context(), 7, r.topic(r.name, "grown"))
	check(t, err)
	marks := []string{"retyped values", "extended values", "grown target"}
	r.AwaitMarks(r.name, marks...)
	r.command(r.name, "--marked", "--repair", "--yes").wait().wantCode(1).wantOutput(
		"retyped remains: later changes", "grown remains: later changes", "extended remains: the record keys have changed",
	)
	if n := r.countRecords(r.name, "retyped") + r.countRecords(r.name, "extended"); n != 4 {
		t.Errorf("the topics have %d records, want 4", n)
	}
	for _, m := range r.AwaitMarks(r.name, marks...).Marks {
		if len(m.Steps) != 3 || !strings.Contains(m.Steps[1].Text, r.topic(r.name, m.Output.Table.Name)) {
			t.Fatalf("the mark lacks the steps of a rebuild: %+v", m)
		}
	}

	r.mustRun("cdcd connectors pause " + r.name)
	r.kafka.DeleteTopics(t, r.topic(r.name, "retyped"), r.topic(r.name, "extended"), r.topic(r.name, "grown"))
	r.mustRun("cdcd connectors resume " + r.name)
	r.AwaitMarks(r.name, append(marks, "retyped target", "extended target")...)
	r.verify(r.name, "--marked", "--repair", "--yes").want(0)
	r.exec("UPDATE retyped SET note = 'x'", "DELETE FROM extended WHERE id = 1", "UPDATE grown SET note = 'x'")
	r.verify(r.name).want(0)
	r.AwaitMarks(r.name)
}

func TestMarks_EditedKeys(t *testing.T) {
	t.Parallel()
	f := newFixture(t, setup{kafka: kafkatest.Fake(t)})
	f.createTables("changed", "idle")
	name := f.addConnector("a", nil)
	f.start()
	f.awaitCommit(name)
	f.Kill()
	f.Connector(name, f.properties(name, map[string]string{"key.converter.schemas.enable": "true"}))
	f.start()
	f.exec("DELETE FROM changed")
	f.AwaitMarks(name, "changed values")
	f.verify(name, "--marked").want(1, "changed extra id=1", "changed extra id=2")
}

// The records of a repair define the key format of a rebuilt topic.
func TestMarks_EditedKeysAfterRebuild(t *testing.T) {
	t.Parallel()
	f := newFixture(t, setup{kafka: kafkatest.Fake(t)})
	f.createTables("kept", "reverted")
	name := f.addConnector("a", nil)
	restart := func(properties map[string]string) {
		f.Connector(name, f.properties(name, properties))
		f.start()
	}
	f.start()
	f.awaitCommit(name)
	f.Kill()
	f.kafka.DeleteTopics(t, f.topic(name, "kept"), f.topic(name, "reverted"))
	restart(map[string]string{"key.converter.schemas.enable": "true"})
	f.AwaitMarks(name, "kept target", "reverted target")
	f.verify(name, "--marked", "--repair", "--yes").want(0)
	f.exec("UPDATE kept SET note = 'x'")
	f.awaitCommit(name)
	f.AwaitMarks(name)
	f.Kill()
	restart(nil)
	f.exec("UPDATE reverted SET note = 'x'")
	f.AwaitMarks(name, "reverted values")
}
