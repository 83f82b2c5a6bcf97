package publish

import (
	"strings"
	"testing"

	"cdcd/connector/config"
	"cdcd/schema"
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

func TestHasTableKey(t *testing.T) {
	table := &schema.Table{
		ID: schema.ID{Database: "d", Name: "t"}, Columns: []schema.Column{{Name: "id"}, {Name: "code"}, {Name: "tenant"}}, Key: []int{0},
		Indexes: []schema.Index{{Unique: true, Columns: []string{"id"}}, {Unique: true, Columns: []string{"code"}}, {Columns: []string{"tenant"}}},
	}
	for _, option := range []string{"message.key.columns=d.t:", "transforms=s transforms.s.type=ValueToKey transforms.s.fields="} {
		for key, want := range map[string]bool{"id": true, "id,code": true, "tenant": true, "code": false, "tenant,code": false} {
			if got := NewOutputs(parseOptions(t, option+key), nil).HasTableKey(table, ""); got != want {
				t.Errorf("%s%s: got %t", option, key, got)
			}
		}
	}
}
