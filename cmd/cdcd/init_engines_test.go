package main

import (
	"fmt"
	"strings"
	"testing"

	"cdcd/internal/test/env/kafkatest"
	"cdcd/internal/test/env/mysqltest"
)

func TestInit_WarnsAboutMergeTables(t *testing.T) {
	kafka := kafkatest.Fake(t)
	for _, version := range []mysqltest.Version{mysqltest.MySQL97, mysqltest.MariaDB1011} {
		server := mysqltest.Start(t, version)
		server.Exec(t, "CREATE DATABASE shop", "CREATE DATABASE old", "CREATE TABLE shop.alone (id INT PRIMARY KEY) ENGINE=MyISAM",
			"CREATE TABLE shop.`a``,b` LIKE shop.alone", "CREATE TABLE old.alone LIKE shop.alone",
			"CREATE TABLE shop.merged (id INT PRIMARY KEY) ENGINE=MERGE UNION=(shop.`a``,b`, old.alone)",
			"CREATE TABLE shop.uncaptured (id INT PRIMARY KEY) ENGINE=MERGE UNION=(shop.alone)")
		check := func(tables string, want ...string) {
			t.Helper()
			found := fmt.Sprintf("%q", runInit(t, "", "--mysql=mysql://root:@"+server.Addr(), "--kafka", kafka.Bootstrap(), "--dir", t.TempDir(), "--tables="+tables).Findings)
			for _, text := range want {
				if !strings.Contains(found, text+`"`) {
					t.Errorf("%s: got %s, want %q", version, found, text)
				}
			}
		}
		check("shop.alone", "through that table: shop.alone")
		server.Exec(t, "DROP TABLE shop.uncaptured")
		check("shop.*,old.*", "under other names: shop.merged", "through that table: old.alone, shop.a`,b")
	}
}
