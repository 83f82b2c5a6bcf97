package e2e

import (
	"encoding/json"
	"fmt"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"cdcd/internal/reset/edit"
	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/kafkatest"
	"cdcd/internal/test/env/mysqltest"
)

// One connector of a running single node is repaired, while the other streams in one session.
func TestReset_RunningSingleNode(t *testing.T) {
	t.Parallel()
	binary, err := daemontest.Binary()
	if err != nil {
		t.Fatal(err)
	}
	for i, via := range []string{"cluster port", "HTTP"} {
		t.Run(via, func(t *testing.T) {
			t.Parallel()
			server, kafka := mysqltest.Shared(t, mysqltest.MySQL97), kafkatest.Fake(t)
			db := server.Database(t)
			table := db + ".t"
			server.Exec(t, "CREATE TABLE "+table+" (id INT PRIMARY KEY, note TEXT)")
			d := newDaemon(t, kafka.Bootstrap(), following(t, server, db, 17641+2*i, nil))
			d.Connector("other", following(t, server, db, 17642+2*i, map[string]string{"name": "other", "topic.prefix": "other"}))
			// TestReset_Refused covers a node that lists itself.
			d.Write("cdcd.yaml", regexp.MustCompile(`, peers: \{.*?}`).ReplaceAllString(d.Read("cdcd.yaml"), ""))
			d.discreet()
			d.Start()
			d.Ready()
			flag := []string{"--config=" + filepath.Join(d.Dir, "cdcd.yaml"), "--node=http://" + d.HTTP()}[i]
			rows := map[string]int{}
			write := func() {
				t.Helper()
				id := len(rows) + 1
				insert(t, server, table, id)
				rows[fmt.Sprint(id)] = 1
				d.delivers(kafka, "other."+table, rows)
			}
			run := func(result any, args ...string) {
				t.Helper()
				cmd := exec.CommandContext(t.Context(), binary, append(args, "--json", flag)...)
				cmd.Stdin, cmd.Stderr = strings.NewReader("it\n"), &strings.Builder{}
				if out, err := cmd.Output(); err != nil || json.Unmarshal(out, result) != nil {
					t.Fatalf("%s: %v\n%s%s", args, err, out, cmd.Stderr)
				}
				write()
			}
			refuse := func(want string, args ...string) {
				t.Helper()
				if code, _, errs := cdcd(t, append(args, flag)...); code != 1 || !strings.Contains(errs, want) {
					t.Fatalf("%s: code %d, want 1 and %q\n%s", args, code, want, errs)
				}
			}
			write()
			begin := executed(t, server)
			write()
			d.delivers(kafka, "it."+table, rows)
			before, _ := d.Status()
			refuse("stop it first", "offsets", "reset", "it", "--to", "now", "--yes")
			d.governs("stop", "it")

			var reset, set edit.Change
			if via == "HTTP" {
				refuse("nothing was changed", "offsets", "reset", "it", "--to", "now")
				refuse("not found", "schema", "show", "unknown")
				d.checkConfirmation(begin)
			}
			run(&reset, "offsets", "reset", "it", "--to", begin, "--yes")
			d.Write("t.sql", "CREATE TABLE spare (id INT PRIMARY KEY)")
			run(&set, "schema", "set", "it", "--table", db+".spare", "--from", "binlog.999999:4", "--file", filepath.Join(d.Dir, "t.sql"))
			var positions edit.Positions
			run(&positions, "offsets", "show", "it")
			if !reset.Applied || !set.Applied || reset.After.GTIDs != begin || set.Before.Next != reset.After || positions.Next != set.After {
				t.Errorf("reset to %s: %+v\nset: %+v\nshow: %+v", begin, reset, set, positions)
			}
			var tables []edit.Table
			run(&tables, "schema", "show", "it", "--table", db+".spare")
			if len(tables) != 1 || tables[0].Version != set.After.TableVersion {
				t.Errorf("got the tables %+v, want version %d", tables, set.After.TableVersion)
			}

			d.governs("resume", "it")
			rows["2"]++
			d.delivers(kafka, "it."+table, rows)
			after, _ := d.Status()
			if was, is := before.Cluster.Connectors["other"].Session, after.Cluster.Connectors["other"].Session; was == 0 || was != is {
				t.Errorf("the other connector restarted: session %d, then %d", was, is)
			}
		})
	}
}

// checkConfirmation checks that a digest confirms only its own plan, and only once.
func (d *daemon) checkConfirmation(to string) {
	d.t.Helper()
	post := func(to, digest string, want int) (c edit.Change) {
		d.t.Helper()
		code, body := d.Post("/connectors/it/positions?confirm="+digest, fmt.Sprintf(`{"to":%q}`, to))
		if err := json.Unmarshal([]byte(body), &c); err != nil || code != want || c.Applied != (want == 200 && digest != "") {
			d.t.Fatalf("reset to %s with the digest %q: %d %s", to, digest, code, body)
		}
		return c
	}
	digest := post(to, "", 200).Digest
	post("now", digest, 409)
	post(to, digest, 200)
	post(to, digest, 409)
}
