package memorytest

import (
	"testing"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/kafkatest"
	"cdcd/internal/test/env/mysqltest"
)

// The records of a row's change topic and its contract count together.
func TestMemory_Contract(t *testing.T) {
	daemontest.SkipUnlessEverything(t)
	for mode, s := range map[string]scenario{
		"store": {column: "json", format: "json", megabytes: 40, rows: 3, contract: "json"},
		"chunk": {column: "blob", format: "avro", megabytes: 40, rows: 3, contract: "bytes", properties: map[string]string{"table.exclude.list": `.*\.large`}},
	} {
		t.Run(mode, func(t *testing.T) {
			f := newFixture(t, mysqltest.MySQL97, kafkatest.Fake(t), mode, s)
			f.measureBacklog("initial", f.inserts())
			f.measureBacklog("update", "UPDATE large SET name = 'new'")
		})
	}
}
