package api

import (
	"context"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"

	"cdcd/api/access"
	"cdcd/api/connect"
	"cdcd/connector/property"
	"cdcd/internal/contract/offline"
)

type definedConnectors struct{ connectors }

func (*definedConnectors) Settings(context.Context, ...string) (map[string]connect.Settings, error) {
	return map[string]connect.Settings{"shop": {Config: property.Map{"database.password": "hunter2", "transforms.a.static.value": "sensitive"}}}, nil
}

func (*definedConnectors) Definitions(context.Context, string) (offline.Connector, error) {
	return offline.Connector{Worker: property.Map{"sasl.jaas.config": "hunter2"}}, nil
}

func TestDefinitions_RolesAndSecrets(t *testing.T) {
	h := Handler(Config{Gatherer: prometheus.NewRegistry(), Connectors: &definedConnectors{}, Access: access.Rules{
		Token: "admin", Users: []access.User{{Name: "ci", Token: "reader", Role: access.Read}},
	}}, false)
	for token, want := range map[string]int{"": 403, "wrong": 403, "reader": 200, "admin": 200} {
		w := sendAs(t, h, token, "GET /connectors/shop/definitions", "")
		if body := w.Body.String(); w.Code != want || strings.Contains(body, "hunter2") || strings.Contains(body, "sensitive") != (token == "admin") {
			t.Errorf("token %q: %d %s", token, w.Code, body)
		}
	}
}
