package main

import (
	"fmt"
	"net"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// The database and the Pulsar broker are both at a closed port.
func TestPulsarOnlyNode(t *testing.T) {
	closed, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	_ = closed.Close()
	f := folder{t: t, path: t.TempDir(), port: closed.Addr().(*net.TCPAddr).Port, password: "p"}
	f.write("cdcd.yaml", fmt.Sprintf(`node: {id: n1, data: ./data}
http: {listen: '127.0.0.1:0'}
cluster: {name: test, listen: '127.0.0.1:0'}
pulsar: {client.serviceUrl: 'pulsar://%s'}
connectors: .
`, closed.Addr()))
	f.connector("shop", "initial")
	kafkaTerms := regexp.MustCompile(`(?i).*(kafka|state topic).*`)
	check := func(what, text, want string) {
		t.Helper()
		says(t, what, text, want)
		if line := kafkaTerms.FindString(strings.ReplaceAll(text, "--to kafka", "")); line != "" {
			t.Errorf("%s: %s", what, line)
		}
	}
	f.starts(func(get func(string) string) {
		check("config", get("/connectors/shop/config"), `"cdcd.sink.type":"pulsar"`)
		check("status", get(""), "shop")
	})
	file := filepath.Join(f.path, "shop.json")
	for _, c := range [][2]string{
		{"check --connect " + file, "error    pulsar: "},
		{"offsets reset --connector shop --yes --to last", "raft has no position"},
		{"offsets reset --connector shop --yes --to kafka", "only in raft"},
		{"offsets reset --connector shop --yes --to now", "Done."},
		{"offsets show --connector shop", "sink:  pulsar"},
		{"store gc --connector shop --file " + file, "shop/~pulsar/"},
	} {
		var out strings.Builder
		err := run(t.Context(), append(strings.Fields(c[0]), "--config", filepath.Join(f.path, "cdcd.yaml")), &out, &out)
		check(c[0], fmt.Sprint(out.String(), err), c[1])
	}
}
