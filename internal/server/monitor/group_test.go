package monitor

import (
	"database/sql"
	"fmt"
	"strings"
	"testing"

	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/tier"
)

// parseRows splits rows at ";" and columns at ",".
func parseRows(text string) (rows [][]sql.NullString) {
	for line := range strings.FieldsFuncSeq(text, func(r rune) bool { return r == ';' }) {
		var row []sql.NullString
		for cell := range strings.SplitSeq(line, ",") {
			row = append(row, sql.NullString{String: cell})
		}
		rows = append(rows, row)
	}
	return rows
}

func TestParseGroupMember(t *testing.T) {
	for rows, want := range map[string]Member{
		"0,ONLINE,0;1,ONLINE,7;0,UNREACHABLE,0":      {"", 7},
		"1,ONLINE,;0,RECOVERING,":                    {"", -1},
		"1,ONLINE,0;0,UNREACHABLE,0":                 {"it reaches only 1 of 2 members, which is not a majority", 0},
		"0,UNREACHABLE,0;1,ONLINE,0;0,UNREACHABLE,0": {"it reaches only 1 of 3 members, which is not a majority", 0},
		"0,ONLINE,0;1,RECOVERING,9":                  {"its Group Replication state is RECOVERING", 9},
		"1,ERROR,":                                   {"its Group Replication state is ERROR", -1},
		"0,OFFLINE,":                                 {"its Group Replication state is OFFLINE", -1},
		"":                                           {"its Group Replication state is OFFLINE", -1},
	} {
		if got := parseGroupMember(parseRows(rows)); *got != want {
			t.Errorf("%s: got %+v, want %+v", rows, got, want)
		}
	}
}

func TestParseGaleraNode(t *testing.T) {
	const rows = "wsrep_cluster_status,%s;wsrep_local_state,%d;wsrep_local_state_comment,%s;wsrep_ready,%s;wsrep_local_recv_queue,3"
	for rows, want := range map[string]string{
		fmt.Sprintf(rows, "Primary", 4, "Synced", "ON"):           "",
		fmt.Sprintf(rows, "Primary", 2, "Donor/Desynced", "ON"):   "",
		fmt.Sprintf(rows, "Primary", 3, "Joined", "ON"):           "wsrep_local_state_comment is Joined",
		fmt.Sprintf(rows, "Primary", 4, "Synced", "OFF"):          "wsrep_ready is OFF",
		fmt.Sprintf(rows, "non-Primary", 0, "Initialized", "OFF"): "wsrep_cluster_status is non-Primary",
	} {
		if got := parseGaleraNode(parseRows(rows)); *got != (Member{want, 3}) {
			t.Errorf("%s: got %+v, want %q", rows, got, want)
		}
	}
	if got := parseGaleraNode(parseRows("wsrep_cluster_status,Disconnected;wsrep_ready,OFF")); got != nil {
		t.Errorf("without a provider: got %+v", got)
	}
}

// e2e.TestDetachedMember covers members that have joined a group.
func TestGroupReplication_NeverJoined(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	server := mysqltest.Start(t, mysqltest.MySQL97, mysqltest.Flags("--plugin-load-add=group_replication.so", "--group-replication-start-on-boot=OFF"))
	f := newFixture(t, server, nil)
	if s := f.expect(); s.Replication() != "none" {
		t.Errorf("with only the plugin, replication is %s", s.Replication())
	}
	server.Exec(t, "SET GLOBAL group_replication_group_name='aaaaaaaa-aaaa-aaaa-aaaa-aaaaaaaaaaaa'")
	const offline = "!the server does not receive the changes of its group: its Group Replication state is OFFLINE"
	if s := f.expect(offline); s.Replication() != "stopped" {
		t.Errorf("replication is %s", s.Replication())
	}
	server.Exec(t, "REVOKE SELECT ON *.* FROM cdcd")
	s := f.expect("cannot check replication in the server's group")
	if !s.ReplicationChecked {
		t.Error("the missing privilege rules out the server as a candidate")
	}
	if !s.HasGroup {
		t.Error("the missing privilege hides the group")
	}
	server.Exec(t, s.Problems[0].Fix)
	f.expect(offline)
}

func TestAddStandbys(t *testing.T) {
	for standbys, want := range map[*Standbys]string{
		nil:                  "[]",
		{1, "b: it is down"}: "[]",
		{0, "b: it is down"}: "[no other server in database.hostname could take over. b: it is down",
	} {
		c := &checker{status: &Status{}}
		c.addStandbys(standbys)
		if got := fmt.Sprint(c.status.Problems); !strings.HasPrefix(got, want) || (want != "[]" && c.status.Problems[0].Blocking) {
			t.Errorf("%+v: got %s", standbys, got)
		}
	}
}
