package api

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"

	"cdcd/api/access"
	"cdcd/internal/membership"
	"cdcd/internal/reset/edit"
)

func (*connectors) ListPositions(context.Context, string) (edit.Positions, error) {
	return edit.Positions{}, nil
}

func (*connectors) ListTableVersions(context.Context, string, string) ([]edit.Table, error) {
	return nil, nil
}

func (*connectors) DescribeApplied(context.Context, string, string) (any, error) {
	return struct{}{}, nil
}

func (c *connectors) EditState(_ context.Context, _ string, r edit.Request, _ string) (*edit.Change, error) {
	c.queued = append(c.queued, r)
	return &edit.Change{}, nil
}

func (*connectors) AllowsClusterChanges() bool { return true }

func (c *connectors) ChangeCluster(_ context.Context, r membership.Request) error {
	c.queued = append(c.queued, r)
	return nil
}

func TestEdit_RolesBodiesAndAudit(t *testing.T) {
	const (
		reset, set, change = "POST /connectors/shop/positions?confirm=yes", "POST /connectors/shop/schema?confirm=yes", "POST /cluster"
		now, table, drain  = `{"to":"now"}`, `{"table":"d.t","from":"b.1:4","sql":"secret"}`, `{"action":"drain","node":"n1"}`
		open               = "open" // a local caller of a node without authentication
	)
	for _, tc := range []struct {
		token, line, body string
		code              int
	}{
		{"", "GET /connectors/shop/positions", "", 403},
		{"", "GET /connectors/shop/schema", "", 403},
		{"reader", "GET /connectors/shop/positions", "", 200},
		{"reader", "GET /connectors/shop/schema", "", 200},
		{"", "GET /connectors/shop/applied", "", 403},
		{"reader", "GET /connectors/shop/applied", "", 403},
		{"operator", "GET /connectors/shop/applied", "", 403},
		{"admin", "GET /connectors/shop/applied", "", 200},
		{"", reset, now, 401},
		{"operator", reset, now, 403},
		{"operator", set, table, 403},
		{"operator", change, drain, 403},
		{open, change, drain, 403},
		{open, reset, now, 200},
		{"admin", reset, now, 200},
		{"admin", set, table, 200},
		{"admin", change, drain, 204},
		{"admin", reset, `{}`, 400},
		{"admin", reset, `{"to":1}`, 400},
		{"admin", reset, `{"to":"now","dryRun":"true"}`, 400},
		{"admin", set, `{"table":"t","from":"b.1:4"}`, 400},
		{"admin", set, strings.Repeat(" ", 1<<20) + table, 413},
		{"admin", change, strings.Repeat(" ", 4<<10) + drain, 413},
		{"admin", change, `{}`, 400},
		{"admin", change, `{"action":"join","node":"n2","address":"u:secret@h:1"}`, 400},
	} {
		core, logs := observer.New(zap.InfoLevel)
		c := &connectors{}
		cfg := Config{Gatherer: prometheus.NewRegistry(), Connectors: c, AuditLogger: zap.New(core)}
		if tc.token != open {
			cfg.Access = access.Rules{Token: "admin", Users: []access.User{
				{Name: "shift", Token: "operator", Role: access.Operate}, {Name: "grafana", Token: "reader", Role: access.Read},
			}}
		}
		w := sendAs(t, Handler(cfg, true), tc.token, tc.line, tc.body)
		changes := tc.code < 300 && tc.body != ""
		audited := logs.FilterField(zap.Bool("succeeded", true)).FilterFieldKey("user").Len() == 1
		if w.Code != tc.code || (len(c.queued) == 1) != changes || audited != changes || strings.Contains(fmt.Sprint(logs.All(), w.Body), "secret") {
			t.Errorf("%s: %s %.80s: %d %s, sent %v, logged %v", tc.token, tc.line, tc.body, w.Code, w.Body, c.queued, logs.All())
		}
	}
}
