package api

import (
	"context"
	"strings"
	"testing"

	"cdcd/internal/verify/repair"
)

// Barrier also sets Reached for a result that can lift guards.
func (*connectors) Barrier(_ context.Context, _ string, r repair.BarrierRequest) (repair.BarrierResponse, error) {
	return repair.BarrierResponse{Reached: r.Wait || (len(r.Verified) > 0 && !r.Verified[0].StatusOnly)}, nil
}

func (*connectors) Repair(_ context.Context, _ string, r repair.Request) (repair.Response, error) {
	return repair.Response{Published: len(r.Keys)}, nil
}

func TestRepair_RolesAndBodies(t *testing.T) {
	for _, tc := range []struct {
		token, path, body string
		code              int
		want              string
	}{
		{"", "barrier", "", 401, ""},
		{"operator", "barrier", "", 200, `"reached":false`},
		{"operator", "barrier", `{"wait":true}`, 200, `"reached":true`},
		{"operator", "barrier", `{"wiat":true}`, 400, "unknown field"},
		{"operator", "barrier", `{"verified":[{"statusOnly":false}]}`, 200, `"reached":false`},
		{"admin", "barrier", `{"verified":[{}]}`, 200, `"reached":true`},
		{"operator", "repair", `{"keys":[{}]}`, 403, ""},
		{"admin", "repair", `{"keys":[{}]}`, 200, `"published":1`},
		{"admin", "repair", `{"keys":[{"tuples":[[{"Num":-4711}]]}]}`, 400, "cannot parse"},
		{"admin", "repair", `{"topic":"` + strings.Repeat("x", repair.MaxBytes), 413, "exceeds"},
	} {
		w := sendAs(t, closedHandler(&connectors{}), tc.token, "POST /connectors/shop/"+tc.path, tc.body)
		if got := w.Body.String(); w.Code != tc.code || !strings.Contains(got, tc.want) || strings.Contains(got, "4711") {
			t.Errorf("%q sends %s %.50s: %d %s", tc.token, tc.path, tc.body, w.Code, got)
		}
	}
}
