package main

import (
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"cdcd/internal/test/env/kafkatest"
	"cdcd/internal/test/env/mysqltest"
)

func TestCheckConnect_HelperTopics(t *testing.T) {
	server, kafka := mysqltest.Start(t, mysqltest.MariaDB1011), kafkatest.Fake(t)
	s := around(t, server, kafka)
	long := strings.Repeat("n", 64)
	for _, name := range []string{"_whats_new", "_orders_old", "größe", "a b", "_a_b_new", long} {
		server.Exec(t, "CREATE TABLE shop.`"+name+"` LIKE shop.orders")
	}
	topics := []string{
		"p.shop.orders", "p.shop._orders_new", "p.shop._orders_old", "p.shop._log_gho", "p.shop._whats_new", "p.shop._gone_new", "p.other._orders_new", "p-shop-_orders_new",
		"odd.shop._gr__e_new", "odd.shop._gr_u00f6_u00dfe_new", "odd.shop._a_b_new", "long.shop._" + long[1:], "db__orders_new_v1", "db__log_del_v1", "db__orders_new_v2",
		"db__gone_gho_v1", "p.shop.my_orders_old",
	}
	for _, topic := range topics {
		kafka.CreateTopic(t, topic, 1, nil)
	}
	// want lists the topics that the fix deletes, and then the probable ones in parentheses.
	f := func(want string, pairs ...string) {
		t.Helper()
		props := maps.Clone(s.props)
		props["table.include.list"] = `shop\.(?!log).*`
		for pair := range slices.Chunk(pairs, 2) {
			props[pair[0]] = pair[1]
		}
		found, exit := s.check(props)
		var deleted []string
		for _, f := range found {
			if _, pattern, ok := strings.Cut(f.Fix, " --delete --topic "); ok && f.Level == levelWarning {
				re := regexp.MustCompile("^(" + strings.Trim(pattern, "'") + ")$")
				deleted = slices.DeleteFunc(slices.Clone(topics), func(topic string) bool { return !re.MatchString(topic) })
			} else if strings.Contains(f.Text, "probably belong to helper") {
				_, names, _ := strings.Cut(f.Text, ": ")
				deleted = append(deleted, "("+names+")")
			}
		}
		if got := strings.Join(deleted, " "); got != want || exit != 0 {
			t.Errorf("%q: the fix deletes %q, want %q; exit code %d, %+v", pairs, got, want, exit, found)
		}
	}
	f("p.shop._orders_new p.shop._log_gho (p.shop._gone_new, p.shop._orders_old)")
	f("p.shop._log_gho", "table.include.list", `shop\..*,shop._orders_new,shop\._orders_old,shop._gone_new`)
	f("p-shop-_orders_new", "topic.delimiter", "-")
	f("odd.shop._gr__e_new (odd.shop._gr_u00f6_u00dfe_new)", "topic.prefix", "odd")
	f("odd.shop._gr_u00f6_u00dfe_new (odd.shop._gr__e_new)", "topic.prefix", "odd", "cdcd.topic.escape.names", "true")
	f("long.shop._"+long[1:], "topic.prefix", "long")
	for replacement, want := range map[string]string{"db_$1_v1": "db__orders_new_v1 db__log_del_v1 (db__gone_gho_v1)", "db__orders_new_v2": ""} {
		f(want, "topic.prefix", "q", "transforms", "r", "transforms.r.type", "org.apache.kafka.connect.transforms.RegexRouter",
			"transforms.r.regex", `q\.shop\.(.*)`, "transforms.r.replacement", replacement)
	}
}
