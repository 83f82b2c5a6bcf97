package e2e

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"cdcd/internal/test/env/connecttest"
	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/kafkatest"
	"cdcd/internal/test/env/mysqltest"
)

// TestTopicGroups checks the settings of created topics, and the validation of groups. With
// CDCD_TEST_ALL=1, a real Kafka Connect worker must create the same topics.
func TestTopicGroups(t *testing.T) {
	t.Parallel()
	server, kafka := mysqltest.Start(t, mysqltest.MySQL97, mysqltest.Own()), kafkatest.Start(t, kafkatest.Config{})
	want := map[string]string{ // partitions and settings, by topic name without the prefix
		"":                   "1 [retention.ms=-1]",
		".load_db.orders":    "3 [cleanup.policy=compact]", // the first matching group wins
		".load_db.order_log": "2 [compression.type=lz4]",   // excluded from the first group
		".load_db.Order2":    "2 [retention.ms=7200000]",   // case matters
		".load_db.items":     "2 [compression.type=lz4]",   // (?i) applies to later expressions
		".load_db.items2":    "2 [retention.ms=7200000]",   // the whole name must match
	}
	server.Exec(t, "CREATE DATABASE load_db")
	for suffix := range want {
		if suffix != "" {
			server.Exec(t, "CREATE TABLE "+suffix[1:]+" (id INT PRIMARY KEY)", "INSERT INTO "+suffix[1:]+" VALUES (1)")
		}
	}
	props := properties(server, map[string]string{"name": "groups", "topic.prefix": "groups", "snapshot.mode": "initial"})
	for option, value := range map[string]string{
		"groups":             "default, empty, z, a.b, ddl",
		"default.partitions": "2", "default.retention.ms": "7200000", "default.exclude": ".*",
		"empty.partitions": "9",
		"z.include":        `.*\.order.*`, "z.exclude": "none, .*_log", "z.partitions": "3", "z.cleanup.policy": "compact",
		"a.b.include": ".*orders , (?i).*_LOG, .*ITEMS", "a.b.compression.type": "lz4",
		"ddl.include": "[^.]+", "ddl.partitions": "1", "ddl.replication.factor": "-1", "ddl.retention.ms": "-1",
		"unlisted.include": ".*", "unlisted.partitions": "8",
	} {
		props["topic.creation."+option] = value
	}
	checkTopics := func(prefix string) {
		for suffix, settings := range want {
			count := counter(t, kafka, prefix+suffix)
			daemontest.Until(t, time.Minute, "a record in "+prefix+suffix, nil, func() bool { return count() > 0 })
			if got := describeTopic(t, kafka, prefix+suffix); got != settings {
				t.Errorf("topic %s: got %s, want %s", prefix+suffix, got, settings)
			}
		}
	}
	d := newDaemon(t, kafka.Bootstrap(), props)
	d.Start()
	d.Ready()
	checkTopics("groups")
	invalid := map[string]string{"groups": "z,z", "z.partitions": "0", "z.replication.factor": "-2", "z.include": "x{1,3}", "z.exclude": "(x,y)"}
	for option, value := range invalid {
		name, changed := "topic.creation."+option, maps.Clone(props)
		changed[name] = value
		if got := invalidProperties(t, "http://"+d.HTTP(), changed); !slices.Equal(got, []string{name}) {
			t.Errorf("%s=%s: validation rejected %v", name, value, got)
		}
	}
	if !daemontest.Everything() {
		return
	}
	maps.Copy(props, map[string]string{
		"topic.prefix": "connect", "database.server.id": "7002",
		"schema.history.internal.kafka.bootstrap.servers": kafka.Bootstrap(), "schema.history.internal.kafka.topic": "groups-history",
	})
	worker := connecttest.Start(t, kafka, connecttest.Config{})
	worker.Create("groups", props)
	checkTopics("connect")
}

// describeTopic returns a topic's partition count and its own settings.
func describeTopic(t *testing.T, kafka *kafkatest.Cluster, topic string) string {
	t.Helper()
	client, err := kgo.NewClient(kgo.SeedBrokers(kafka.Brokers()...))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	metadata, err := (&kmsg.MetadataRequest{Topics: []kmsg.MetadataRequestTopic{{Topic: &topic}}}).RequestWith(t.Context(), client)
	if err != nil {
		t.Fatal(err)
	}
	request := kmsg.DescribeConfigsRequest{Resources: []kmsg.DescribeConfigsRequestResource{{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: topic}}}
	configs, err := request.RequestWith(t.Context(), client)
	if err != nil {
		t.Fatal(err)
	}
	var settings []string
	for _, c := range configs.Resources[0].Configs {
		if c.Source == kmsg.ConfigSourceDynamicTopicConfig {
			settings = append(settings, c.Name+"="+*c.Value)
		}
	}
	return fmt.Sprint(len(metadata.Topics[0].Partitions), settings)
}

// invalidProperties returns the properties that the REST API's validation rejects.
func invalidProperties(t *testing.T, url string, props map[string]string) (names []string) {
	t.Helper()
	body, _ := json.Marshal(props)
	request, err := http.NewRequestWithContext(t.Context(), http.MethodPut, url+"/connector-plugins/MySqlConnector/config/validate", strings.NewReader(string(body)))
	if err != nil {
		t.Fatal(err)
	}
	request.Header.Set("Content-Type", "application/json")
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	var result struct {
		Configs []struct {
			Value struct {
				Name   string
				Errors []string
			}
		}
	}
	if err := json.NewDecoder(response.Body).Decode(&result); err != nil {
		t.Fatal(err)
	}
	for _, c := range result.Configs {
		if len(c.Value.Errors) > 0 {
			names = append(names, c.Value.Name)
		}
	}
	return names
}
