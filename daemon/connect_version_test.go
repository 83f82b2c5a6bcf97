package daemon

import "testing"

func TestStatus_DebeziumVersion(t *testing.T) {
	t.Setenv("CDCD_TEST_RELEASE", "3.7")
	n := newRESTNode(t, t.TempDir(), map[string]string{"debezium.version": "3.7"})
	n.expect("PUT /connectors/shop/config", shopWith(nil), 201, "")
	n.expect("GET /connectors/shop/status", nil, 200, `"version":"3.7.1.Final"`)
	for value, want := range map[string]string{"3.6": "3.6.1.Final", "3.7": "3.7.1.Final", "${env:CDCD_TEST_RELEASE}": "3.7.1.Final"} {
		n.expect("PATCH /connectors/shop/config", map[string]string{"debezium.version": value}, 200, "")
		n.expect("GET /connectors?expand=status", nil, 200, want)
	}
}
