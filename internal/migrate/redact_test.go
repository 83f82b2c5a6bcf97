package migrate

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"cdcd/api/connect"
)

func TestRun_OmitsMessagesWithUnknownSecrets(t *testing.T) {
	const omitted = "message is omitted"
	for _, c := range []struct {
		back                 bool
		props, failing, want string
	}{
		{failing: listPath, want: omitted},
		{failing: "/connectors/shop/config", want: omitted},
		{failing: "/connectors/shop/config", back: true, want: omitted},
		{failing: "/connectors/shop/status", props: "database.password=${file:/secrets:db}", want: omitted},
		{failing: "/", props: "database.password=hunter2", want: "cannot parse " + mask},
	} {
		g, out := newReleaseMigration(t, "3.6.1", c.back, c.props)
		g.Timeout = time.Millisecond
		serve := g.Connect
		g.Connect = func(ctx context.Context, method, path string, body any) ([]byte, error) {
			if path == c.failing {
				problem := &connect.Problem{Code: http.StatusInternalServerError, Message: "cannot parse hunter2"}
				return nil, fmt.Errorf("https://hunter2:xxxxx@connect.invalid%s returned 500: %w", path, problem)
			}
			return serve(ctx, method, path, body)
		}
		var names []string
		if c.failing != listPath {
			names = []string{"shop"}
		}
		fmt.Fprintln(out, g.Run(t.Context(), names))
		checkReport(t, out, c.want+"\n!hunter2\nconnect.invalid"+c.failing+" returned 500")
	}
}

func TestRedact_ResolvedReferences(t *testing.T) {
	t.Setenv("MIGRATE_TEST_LOGIN", "hunter2")
	g, _ := newReleaseMigration(t, "3.6.1", false, "")
	m := g.newMove("shop")
	m.connect.observed, m.connect.config = true, parsePairs("value.converter.basic.auth.user.info=${env:MIGRATE_TEST_LOGIN}")
	m.resolveSecrets(m.connect.config)
	if got := m.redactConnect("/", &connect.Problem{Message: "invalid value hunter2"}).Error(); got != "invalid value "+mask {
		t.Error(got)
	}
}

// Only the worker can resolve a reference that --set adds for it.
func TestRedact_ReferenceSentToConnect(t *testing.T) {
	g, _ := newReleaseMigration(t, "3.6.1", true, "")
	m := g.newMove("shop")
	m.connect.observed, m.config = true, parsePairs("database.password=${file:/worker/secrets:db}")
	if got := m.redactConnect("/connectors", &connect.Problem{Message: "invalid value hunter2"}).Error(); strings.Contains(got, "hunter2") {
		t.Error(got)
	}
}
