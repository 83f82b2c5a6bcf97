package publish

import (
	"strings"
	"testing"

	"cdcd/connector/config"
)

func TestDropsChanges(t *testing.T) {
	const (
		step   = "transforms=s transforms.s.type="
		router = step + "RegexRouter transforms.s.regex=.* transforms.s.replacement=all"
		when   = " transforms.s.predicate=p predicates=p predicates.p.type=HasHeaderKey predicates.p.name=h"
	)
	for options, want := range map[string]bool{
		"skipped.operations=t":         false,
		step + "ExtractNewRecordState": false,
		router:                         false,
		router + when:                  true,
		step + "org.apache.kafka.connect.transforms.Filter" + when: true,
		step + "EventRouter":                          true,
		"skipped.operations=d":                        true,
		"event.processing.failure.handling.mode=warn": true,
	} {
		if got := DropsChanges(parseOptions(t, options)); got != want {
			t.Errorf("%s: got %t", options, got)
		}
	}
}

func parseOptions(t *testing.T, options string) *config.Config {
	t.Helper()
	props := map[string]string{"connector.class": "MySql", "topic.prefix": "p", "database.hostname": "127.0.0.1", "database.user": "u", "database.server.id": "1"}
	for option := range strings.FieldsSeq(options) {
		name, value, _ := strings.Cut(option, "=")
		props[name] = value
	}
	cfg, _, err := config.Parse("c", props)
	if err != nil {
		t.Fatal(err)
	}
	return &cfg
}
