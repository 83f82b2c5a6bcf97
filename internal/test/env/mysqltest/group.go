package mysqltest

import (
	"fmt"
	"strings"
	"testing"

	"cdcd/internal/test/env/wait"
)

// Group is a single-primary Group Replication cluster. The first member is the primary.
type Group []*Server

// StartGroup returns three members that communicate through their SQL ports.
func StartGroup(t testing.TB) Group {
	t.Helper()
	group := make(Group, 3)
	var seeds []string
	for i := range group {
		group[i] = Start(t, MySQL97, Flags(
			fmt.Sprint("--server-id=", i+1), "--performance-schema=ON", "--report-host=127.0.0.1", "--plugin-load-add=group_replication.so",
			"--group-replication-group-name=aaaaaaaa-aaaa-aaaa-aaaa-aaaaaaaaaaaa", "--group-replication-start-on-boot=OFF",
			"--group-replication-communication-stack=MYSQL", "--group-replication-recovery-get-public-key=ON",
		))
		if _, local := group[i].instance.(*process); !local {
			t.Skip("the members of a group need the loopback address; set CDCD_TEST_DOCKER=0")
		}
		seeds = append(seeds, group[i].Addr())
	}
	for i, s := range group {
		for j := range group { // an account for each member lets Isolate reject one of them
			s.Exec(t, "SET sql_log_bin=0", fmt.Sprintf("CREATE USER member%d; GRANT REPLICATION SLAVE, GROUP_REPLICATION_STREAM, CONNECTION_ADMIN ON *.* TO member%[1]d", j))
		}
		s.Exec(t, fmt.Sprintf("SET GLOBAL group_replication_local_address='%s', GLOBAL group_replication_group_seeds='%s'", s.Addr(), strings.Join(seeds, ",")),
			fmt.Sprintf("CHANGE REPLICATION SOURCE TO SOURCE_USER='member%d' FOR CHANNEL 'group_replication_recovery'", i),
			fmt.Sprint("SET GLOBAL group_replication_bootstrap_group=", i == 0), "START GROUP_REPLICATION", "SET GLOBAL group_replication_bootstrap_group=OFF")
		db := s.DB(t)
		wait.Until(t, "the member is online", func() bool {
			rows, _ := Query(t.Context(), db, "SELECT 1 FROM performance_schema.replication_group_members WHERE MEMBER_ID=@@server_uuid AND MEMBER_STATE='ONLINE'")
			return len(rows) == 1
		})
	}
	return group
}

// Isolate permanently cuts the connections between a secondary and the other members. Clients still
// reach all of them.
func (g Group) Isolate(t testing.TB, isolated int) {
	t.Helper()
	var kills []func()
	for i, s := range g {
		for j := range g {
			if (i == isolated) == (j == isolated) {
				continue
			}
			s.Exec(t, "SET sql_log_bin=0, @was=@@super_read_only", "SET GLOBAL super_read_only=OFF", fmt.Sprintf("ALTER USER member%d ACCOUNT LOCK", j), "SET GLOBAL super_read_only=@was")
			rows, err := Query(t.Context(), s.DB(t), fmt.Sprintf("SELECT id FROM information_schema.processlist WHERE user='member%d'", j))
			if err != nil {
				t.Fatal(err)
			}
			for _, row := range rows {
				kills = append(kills, func() { _ = s.execOnNewConn(t.Context(), []string{"KILL " + row[0].String}) }) // it may have ended
			}
		}
	}
	for _, kill := range kills {
		kill()
	}
}
