package api

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"cdcd/api/connect"
	"cdcd/connector/signal"
)

func TestSignal_UncheckedFilterNeedsAdminister(t *testing.T) {
	for fields, want := range map[string]int{``: 202, `,"additional-condition":"id > 1"`: 403, `,"surrogate-key":"id"`: 403} {
		c := &connectors{all: map[string]connect.Connector{"shop": {}}}
		w := sendAs(t, closedHandler(c), "operator", "POST /connectors/shop/signals", `{"type":"execute-snapshot","data":{"data-collections":["s.t"]`+fields+`}}`)
		if w.Code != want || (len(c.sent) > 0) != (want == 202) {
			t.Errorf("%q: %d, delivered %v", fields, w.Code, c.sent)
		}
	}
}

// pinningConnectors allows every signal, and replaces its data.
type pinningConnectors struct{ *connectors }

const pinnedData = `{"data-collections":["checked"]}`

func (pinningConnectors) CheckSignal(context.Context, string, signal.Execute) (data, reason string, err error) {
	return pinnedData, "", nil
}

func TestSignal_OperatorSendsTheCheckedTables(t *testing.T) {
	const data = `{"data-collections":["s.*"],"additional-condition":"id > 1"}`
	c := &connectors{all: map[string]connect.Connector{"shop": {}}}
	w := sendAs(t, closedHandler(pinningConnectors{c}), "operator", "POST /connectors/shop/signals", `{"type":"execute-snapshot","data":`+data+`}`)
	if got := fmt.Sprint(c.sent); w.Code != 202 || !strings.Contains(got, pinnedData) {
		t.Errorf("%d, delivered %s", w.Code, got)
	}
}
