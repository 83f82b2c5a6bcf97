package config

import (
	"strings"
	"testing"
)

func TestDeadLetters_TopicName(t *testing.T) {
	for topic, want := range map[string]string{
		"p.dead": "", "a b": "invalid topic name", "..": "invalid topic name", "__cdcd-state-other": "reserved",
		"p": "is also the topic", "p.transaction": "is also the topic", "beat": "is also the topic",
	} {
		_, _, err := Parse("c", map[string]string{
			"connector.class": "io.debezium.connector.mysql.MySqlConnector", "database.hostname": "localhost", "database.user": "u",
			"database.server.id": "1", "topic.prefix": "p", "provide.transaction.metadata": "true", "topic.heartbeat.name": "beat",
			deadLetterProperty: topic,
		})
		if (err == nil) != (want == "") || (err != nil && !strings.Contains(err.Error(), want)) {
			t.Errorf("%s: got %v, want %q", topic, err, want)
		}
	}
}
