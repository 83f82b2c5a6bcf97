package main

import (
	"fmt"
	"net/url"
	"os"
	"slices"
	"strings"
	"testing"

	"cdcd/connector/configfile"
	"cdcd/internal/base/java"
	"cdcd/internal/setup"
	"cdcd/internal/test/env/kafkatest"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/tier"
	"cdcd/schema"
	"cdcd/source"
)

const initRefused = "no file was written"

// initAs runs cdcd init in a new directory, for an account without a password.
func initAs(t *testing.T, server *mysqltest.Server, kafka *kafkatest.Cluster, user, database, wantErr string, args ...string) setup.Result {
	t.Helper()
	dir := t.TempDir()
	r := runInit(t, wantErr, append(args, "--mysql=mysql://"+user+"@"+server.Addr()+"/"+url.PathEscape(database), "--kafka", kafka.Bootstrap(), "--dir", dir)...)
	if entries, _ := os.ReadDir(dir); wantErr != "" && len(entries) > 0 {
		t.Errorf("a failed run left %v", entries)
	}
	return r
}

func TestInit_Privacy(t *testing.T) {
	server, kafka := mysqltest.Start(t, mysqltest.MariaDB1011), kafkatest.Fake(t)
	const odd = ` a,b.$(\ü'`
	server.Exec(t, "CREATE USER cdcd", "GRANT SELECT, REPLICATION SLAVE, REPLICATION CLIENT ON *.* TO cdcd")
	for _, name := range []string{"shop", "shop.old", "a,b", "b", "B"} {
		server.Exec(t, "CREATE DATABASE `"+name+"`", "CREATE TABLE `"+name+"`.t (id INT PRIMARY KEY, code INT NOT NULL UNIQUE)")
	}
	server.Exec(t, "CREATE TABLE shop.customers (n INT PRIMARY KEY, ssn TEXT, email TEXT, `"+odd+"` TEXT)", "CREATE TABLE shop.`old.staff` (n INT PRIMARY KEY, SSN TEXT)")
	f := func(database, wantErr, want string, args ...string) setup.Result {
		t.Helper()
		r := initAs(t, server, kafka, "cdcd", database, wantErr, args...)
		var out strings.Builder
		if err := printInitResult(&out, &r); err != nil || !strings.Contains(out.String(), want) {
			t.Errorf("%s %q: want %q in:\n%s", database, args, want, out.String())
		}
		return r
	}
	wantMatches := func(r setup.Result, name string, want map[string]bool) {
		t.Helper()
		list, err := java.ParseMatcher(configfile.Reader{All: true}.File(r.Files[len(r.Files)-1])[0].Config[name])
		for text, matches := range want {
			if err != nil || list.Match(text) != matches {
				t.Errorf("%s matches %q: want %t (%v)", name, text, matches, err)
			}
		}
	}

	wantMatches(f("shop", "", "has 3 tables"), "database.exclude.list", map[string]bool{"shop.later": true, "shop": false, "billing": false})
	f("shop.old", "", "Topics: cdc.shop_u002eold.t\n")
	f("shop.old", "", "has 4 tables", "--tables=t,shop.*")
	f("a,b", "", "Topics: cdc.a_u002cb.t\n")
	f("", "", "Topics: cdc.a_u002cb.t\n", `--tables=a\,b`)
	f("b", "", "B and b are both captured")
	f("b", "", "Topics: cdc.b.t\n", "--set=database.include.list=(?-i)b")

	r := f("shop", "", "Hidden: ssn in shop.customers, shop.old.staff\n", "--hide=ssn", `--set=column.exclude.list=.*\.email`)
	wantGenerated(t, r, "column.exclude.list", `shop\..*\.ssn,.*\.email`)
	if found := fmt.Sprint(r.Findings); strings.Contains(found, "column.exclude.list") {
		t.Errorf("got %s, want no warning about rules for every table", found)
	}
	wantMatches(f("", "", odd+" in shop.customers\n", "--hide=ssn", "--hide="+odd), "column.exclude.list",
		map[string]bool{"a,b.later.ssn": true, "shop.later." + odd: true, "shop.t.has_ssn": false})
	wantMatches(f("shop", "", "Hidden: ssn", "--hide=ssn", `--set=column.include.list=x|shop\.c.*,.*\.(id){1\,2}`), "column.include.list",
		map[string]bool{"shop.copy.SSN": false, "shop.copy.ssn2": true, "shop.t.id": true, "shop.t.code": false})

	f("shop", initRefused, "--hide customers.ssn matches no column", "--hide=customers.ssn")
	f("shop", initRefused, "record key: shop.t.id", "--hide=id")
	f("shop", initRefused, "record key: shop.t.code", "--hide=code", "--set=message.key.columns=shop.t:code")
	f("shop", "", "Hidden: id in shop.t", "--hide=id", "--set=message.key.columns=shop.t:code")
	f("shop", "", "record key: shop.t.id", "--set=column.exclude.list=shop.t.id")
	f("shop", initRefused, "include.query would publish", "--hide=ssn", "--set=include.query=true")
	f("shop", initRefused, "shop.x in snapshot.select", "--set=snapshot.select.statement.overrides=shop.x", "--set=snapshot.select.statement.overrides.shop.x=SELECT id FROM shop.x")
	for _, name := range []string{"column.exclude.list", "column.mask.with.8.chars", "column.truncate.to.1.chars"} {
		f("shop", initRefused, name+" matches no column", "--set="+name+"=email")
		f("shop", "", `cover every table with shop\..*\.email`, "--set="+name+"=shop.customers.email")
	}
}

func TestInit_GrantsNoOtherDatabase(t *testing.T) {
	tier.Slow(t)
	kafka := kafkatest.Fake(t)
	t.Run("MariaDB", func(t *testing.T) { checkPrintedGrants(t, mysqltest.Start(t, mysqltest.MariaDB1011), kafka, false) })
	for _, on := range []bool{false, true} {
		t.Run(fmt.Sprint("partial_revokes=", on), func(t *testing.T) {
			server := mysqltest.Start(t, mysqltest.MySQL97)
			server.Exec(t, fmt.Sprint("SET GLOBAL partial_revokes = ", on))
			checkPrintedGrants(t, server, kafka, on)
			server.Exec(t, "SET GLOBAL partial_revokes = OFF")
		})
	}
}

// checkPrintedGrants runs the statements that cdcd init prints, and compares the tables that the account then sees.
func checkPrintedGrants(t *testing.T, server *mysqltest.Server, kafka *kafkatest.Cluster, partialRevokes bool) {
	t.Helper()
	names := []string{"shop_eu", "shop1eu", "shop%", `shop\1eu`, "shop`,.x"}
	for _, name := range names {
		server.Exec(t, strings.ReplaceAll("CREATE DATABASE $d; CREATE TABLE $d.a (id INT PRIMARY KEY); CREATE TABLE $d.b LIKE $d.a", "$d", schema.QuoteName(name)))
	}
	f := func(database, tables, granted string, want ...string) source.Grants {
		t.Helper()
		server.Exec(t, "DROP USER IF EXISTS reader", "CREATE USER reader")
		if granted != "" {
			server.Exec(t, "GRANT SELECT ON "+granted+" TO reader")
		}
		for _, found := range initAs(t, server, kafka, "reader", database, initRefused, "--tables="+tables).Findings {
			if strings.HasPrefix(found.Fix, "GRANT") {
				server.Exec(t, found.Fix)
			}
		}
		if len(want) > 0 {
			if found := fmt.Sprint(initAs(t, server, kafka, "reader", database, "", "--tables="+tables).Findings); strings.Contains(found, "GRANT SELECT") {
				t.Errorf("%s %s: the fixes left %s", database, tables, found)
			}
		}
		conn, err := source.Dial(t.Context(), source.Config{Host: server.Host, Port: uint16(server.Port), User: "reader", ConnectTimeout: checkTimeout})
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		for _, name := range names {
			for _, id := range []schema.ID{{Database: name, Name: "a"}, {Database: name, Name: "b"}} {
				if _, err := conn.Query(t.Context(), "SELECT 1 FROM "+schema.Backquoted(id)); (err == nil) != slices.Contains(want, id.String()) {
					t.Errorf("%s %s: read %s: got error %v, want access to %v", database, tables, id, err, want)
				}
			}
		}
		info, err := conn.Inspect(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		return info.Grants
	}
	for _, name := range names {
		if !f(name, "", "", name+".a", name+".b").HasOn(source.PrivilegeSelect, schema.ID{Database: name, Name: "a"}) {
			t.Errorf("the grant on %s is not recognized", name)
		}
	}
	f("shop_eu", "", "shop_eu.a", "shop_eu.a", "shop_eu.b")
	f("shop_eu", "b", "", "shop_eu.b")
	if partialRevokes {
		f("", "shop_*", "")
	} else {
		f("", "shop_*", "", "shop_eu.a", "shop_eu.b")
	}
}
