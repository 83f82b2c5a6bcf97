package generated

import (
	"fmt"
	"testing"

	"cdcd/schema"
)

func TestAnalyze(t *testing.T) {
	const prefix = "CREATE TABLE `t` (\n  `n` int unsigned DEFAULT NULL COMMENT 'AS (now()) VIRTUAL',\n  `date` varchar(9),\n  `t``s` timestamp NULL,\n  `c` char(3),\n" +
		"  `day` int GENERATED ALWAYS AS (to_days(`t``s`)) STORED,\n  `a` "
	for columns, want := range map[string]string{
		"int GENERATED ALWAYS AS ((`n` * `day`)) VIRTUAL":                                    "{[] [] []}",
		"text GENERATED ALWAYS AS (concat(`date`,'\\') @ now()',pi())) VIRTUAL":              "{[] [] []}",
		"datetime GENERATED ALWAYS AS (`t``s`) STORED":                                       "{[] [] []}",
		"text GENERATED ALWAYS AS (`t``s`) VIRTUAL":                                          "{[5] [] []}",
		"timestamp GENERATED ALWAYS AS (`date`) VIRTUAL NULL":                                "{[5] [] []}",
		"int GENERATED ALWAYS AS (`n` - 1) VIRTUAL":                                          "{[5] [] []}",
		"text GENERATED ALWAYS AS (concat(`c`,'x')) VIRTUAL":                                 "{[] [5] []}",
		"text GENERATED ALWAYS AS (uuid()) VIRTUAL":                                          "{[] [] [5]}",
		"text GENERATED ALWAYS AS (from_unixtime(`n`)) VIRTUAL,\n  `b` int AS (`a`) VIRTUAL": "{[5 6] [] []}",
		"double GENERATED ALWAYS AS (rand(`n`)) VIRTUAL,\n  `b` int AS (`a`) VIRTUAL":        "{[] [] [5 6]}",
	} {
		create := prefix + columns + ",\n  KEY `k` (`n`)\n) ENGINE=InnoDB"
		table, err := schema.New().Define(schema.ID{Database: "d", Name: "t"}, create)
		if err != nil {
			t.Fatal(err)
		}
		if got := fmt.Sprint(Analyze(table, create)); got != want {
			t.Errorf("%s: got %s, want %s", columns, got, want)
		}
	}
}

func TestFindDerived(t *testing.T) {
	const create = "CREATE TABLE `t` (\n  `a` int,\n  `b` int,\n  `s` int GENERATED ALWAYS AS (`b`) STORED,\n  `v` int GENERATED ALWAYS AS (`A` + `s`) VIRTUAL,\n" +
		"  `w` int GENERATED ALWAYS AS (`v`) VIRTUAL,\n  `x` text GENERATED ALWAYS AS (concat('`a`',`b`)) VIRTUAL\n) ENGINE=InnoDB"
	table, err := schema.New().Define(schema.ID{Database: "d", Name: "t"}, create)
	if err != nil {
		t.Fatal(err)
	}
	if got := fmt.Sprint(FindDerived(table, create, []int{0})); got != "[3 4]" {
		t.Errorf("got %s, want [3 4]", got)
	}
}
