package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestContractSchema(t *testing.T) {
	const document = "---\n{topic: shop.orders.v%d, table: d.t, key: [id], fields: [{name: id, type: int64}, {name: n, type: 'decimal(5,2)'}]}\n"
	dir := t.TempDir()
	for name, text := range map[string]string{
		"c.yaml":       fmt.Sprintf(document+document, 1, 2),
		"c.properties": "name=c\ntopic.prefix=p\ncdcd.contract.files=c.yaml\nconnector.class=" + connectorClasses["mysql"],
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for args, want := range map[string]string{
		"DIR/c.yaml --topic shop.orders.v2":                         `{"type":"record","name":"Event","namespace":"shop.orders.v2"`,
		"DIR/c.yaml --topic shop.orders.v1 --key --format protobuf": "message Key {\n  int64 id = 1;\n}\n",
		"DIR/c.yaml --topic shop.orders.v1 --format json-schema":    `"additionalProperties":false`,
		"DIR/c.yaml --topic shop.orders.v1 --format protobuf":       `import "confluent/meta.proto";`,
		"--connector DIR/c.properties --topic shop.orders.v1":       `"payload"`,
		"c shop.orders.v1 --connector-file DIR --key":               `"title": "shop.orders.v1.Key"`,
		"--connector DIR/c.properties --format avro":                "omit --format",

		"DIR/c.yaml":              "--topic must be one of: shop.orders.v1, shop.orders.v2",
		"DIR/c.yaml --format xml": "must be avro, protobuf or json-schema",
		"":                        "no contract found",
	} {
		var out strings.Builder
		err := run(t.Context(), strings.Fields("contract schema "+strings.ReplaceAll(args, "DIR", dir)), &out, &out)
		says(t, args, fmt.Sprint(&out, err), want)
	}
}
