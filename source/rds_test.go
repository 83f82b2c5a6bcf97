package source

import (
	"context"
	"database/sql"
	"errors"
	"strings"
	"testing"
	"time"

	"cdcd/event"
)

const selectRDS = "SELECT name, value FROM mysql.rds_configuration"

// uncallable is a server on which the account may call nothing, and read only a table that has an answer.
type uncallable struct{ answers }

func (u uncallable) Query(ctx context.Context, query string) ([][]sql.NullString, error) {
	if strings.HasPrefix(query, "CALL") || (strings.Contains(query, "rds_configuration") && u.answers[selectRDS] == nil) {
		return refusing{}.Query(ctx, query)
	}
	return u.answers.Query(ctx, query)
}

// On RDS the variable says 30 days, whatever becomes of the files.
func TestAskRDS(t *testing.T) {
	f := func(want string, a Querier) {
		t.Helper()
		info := fine()
		info.Retention = 30 * 24 * time.Hour
		if err := InspectRDS(t.Context(), a, &info); err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, f := range Findings(info, Config{Flavor: event.MySQL, ServerID: 7}) {
			got = append(got, f.String())
		}
		if strings.Join(got, "\n") != want {
			t.Errorf("%v: got %q", a, got)
		}
	}
	is := func(configuration ...string) answers {
		return answers{"SELECT 1 FROM information_schema.ROUTINES": {"1"}, "CALL mysql.rds_show_configuration": configuration}
	}
	const fix = "; fix: CALL mysql.rds_set_configuration('binlog retention hours', 72);"
	f("", answers{"SELECT 1 FROM information_schema.ROUTINES": nil})
	f("'a'@'%' lacks the privilege to read the binlog retention; fix: GRANT EXECUTE ON PROCEDURE mysql.rds_show_configuration TO 'a'@'%';", uncallable{is()})
	f("binlog retention is only 2h0m0s"+fix, uncallable{answers{"SELECT 1 FROM information_schema.ROUTINES": {"1"}, selectRDS: {"binlog retention hours|2"}}})
	f("", is("binlog retention hours|168|", "source delay|0|"))
	f("binlog retention is only 6h0m0s"+fix, is("binlog retention hours|6|"))
	f("'binlog retention hours' is not set: binlog files are purged as soon as the server no longer needs them"+fix, is("binlog retention hours||"))
}

func TestInspectVariables_Retention(t *testing.T) {
	f := func(wantRDS bool, want time.Duration, variables ...string) {
		t.Helper()
		server := answers{
			"SHOW GLOBAL VARIABLES":                     append(variables, "binlog_expire_logs_seconds|2592000"),
			"SELECT 1 FROM information_schema.ROUTINES": nil, // the account cannot see the procedure
			"CALL mysql.rds_show_configuration":         {"binlog retention hours|24|"},
		}
		var info ServerInfo
		if err := errors.Join(InspectVariables(t.Context(), server, &info), InspectRDS(t.Context(), server, &info)); err != nil {
			t.Fatal(err)
		}
		if info.RDS.Is != wantRDS || info.Retention != want {
			t.Errorf("%q: RDS %v, retention %v", variables, info.RDS.Is, info.Retention)
		}
	}
	f(false, 30*24*time.Hour, "basedir|/usr/", "binlog_expire_logs_auto_purge|ON")
	f(false, 0, "binlog_expire_logs_auto_purge|OFF")
	f(true, 24*time.Hour, "basedir|/rdsdbbin/mysql-8.0.39.R3/")
	f(true, 24*time.Hour, "aurora_version|3.08.0")
}
