package released_test

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/kafkatest"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/suite/released"
)

// TestDocuments_Init runs the directory that each release's cdcd init wrote. The topics, their
// settings and their records must equal those of the release.
func TestDocuments_Init(t *testing.T) { forEachReleaseSince(t, released.V04, testInitDirectory) }

func testInitDirectory(t *testing.T, release released.Release) {
	t.Helper()
	server, kafka := mysqltest.Shared(t, mysqltest.MySQL97), kafkatest.Fake(t)
	r := stand(t, release, server, kafka)
	r.means("127.0.0.1:7083", daemontest.Address(t))
	server.Exec(t, r.text("init/tables.sql"), r.text("alone/account.sql"))
	defer server.Exec(t, "DROP DATABASE shop; DROP USER 'cdcd'@'%'")
	files := []string{"cdcd.yaml", "connectors.d/shop.yaml", "shop.mysql.secret"}
	if recording() == release {
		r.recordInit(kafka, files)
	}
	for _, name := range files {
		r.copies("init/"+name, name)
	}
	r.does("init/running.txt")
	r.end()
	got := describeTopics(t, kafka)
	if recording() == release {
		r.record("init/topics.txt", got)
	}
	want, err := os.ReadFile(fixturePath(release, "docs/init/topics.txt"))
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(string(want), got); diff != "" {
		t.Errorf("the topics differ (-want +got):\n%s", diff)
	}
}

// recordInit runs cdcd init, and records its files with the manual's addresses and directory.
func (r *reader) recordInit(kafka *kafkatest.Cluster, files []string) {
	r.t.Helper()
	r.try("$ cdcd init --mysql mysql://cdcd:choose-one@"+r.server.Addr()+"/shop --kafka "+kafka.Bootstrap(), nil)
	placeholders := strings.NewReplacer(r.dir, "/etc/cdcd", kafka.Bootstrap(), "127.0.0.1:9092",
		"'"+r.server.Host+"'", "'db.example'", fmt.Sprintf("'%d'", r.server.Port), "'3306'")
	listener, token := regexp.MustCompile(`(listen: \S+:[78])\d+`), regexp.MustCompile(`token: ".*"`)
	for _, name := range files {
		written, err := os.ReadFile(filepath.Join(r.dir, name))
		if err != nil {
			r.t.Fatal(err)
		}
		text := listener.ReplaceAllString(placeholders.Replace(string(written)), "${1}083")
		r.record("init/"+name, token.ReplaceAllString(text, `token: "invented-token-of-a-node"`))
	}
}

// record writes a file of the release's test data.
func (r *reader) record(name, text string) {
	r.t.Helper()
	path := fixturePath(r.release, "docs/"+name)
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		r.t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
		r.t.Fatal(err)
	}
}

// varying matches the fields and headers of a record that differ between runs.
var varying = regexp.MustCompile(`("(?:ts_[mun]s|server_id|gtid|file|pos|thread)":|(?:revision|runId)=)[^,} ]+`)

// describeTopics returns the settings and records of the topics with the prefix of cdcd init.
func describeTopics(t *testing.T, kafka *kafkatest.Cluster) string {
	t.Helper()
	client, err := kgo.NewClient(kgo.SeedBrokers(kafka.Brokers()...))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	admin := kadm.NewClient(client)
	topics, err := admin.ListTopics(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	names := slices.DeleteFunc(topics.Names(), func(name string) bool { return !strings.HasPrefix(name, "cdc") })
	configs, err := admin.DescribeTopicConfigs(t.Context(), names...)
	if err != nil {
		t.Fatal(err)
	}
	var lines []string
	for _, topic := range configs {
		lines = append(lines, fmt.Sprintf("%s partitions=%d\n", topic.Name, len(topics[topic.Name].Partitions)))
		for _, c := range topic.Configs {
			if c.Source == kmsg.ConfigSourceDynamicTopicConfig {
				lines = append(lines, fmt.Sprintf("%s %s=%s\n", topic.Name, c.Key, c.MaybeValue()))
			}
		}
	}
	counts := map[string]int{} // offsets would also count commit markers
	for _, record := range kafka.Consume(t, names...) {
		place := record.Topic
		if record.Key != nil {
			place += fmt.Sprintf("/%d", record.Partition)
		}
		counts[place]++
		line := fmt.Appendf(nil, "%s #%d %s %s", place, counts[place], record.Key, record.Value)
		for _, h := range record.Headers {
			line = fmt.Appendf(line, " %s=%s", h.Name, h.Value)
		}
		lines = append(lines, varying.ReplaceAllString(string(line), "${1}*")+"\n")
	}
	slices.Sort(lines)
	return strings.Join(lines, "")
}
