package incremental

import (
	"strings"
	"testing"

	"cdcd/connector/config"
	"cdcd/event"
	"cdcd/internal/verify/repair"
	"cdcd/schema"
	"cdcd/sink/format"
)

func TestRepairDelete_PlaceholdersFitTheirTypes(t *testing.T) {
	for _, c := range []struct{ column, exact, debezium string }{
		{"DECIMAL(30,2) NOT NULL", `"0.00"`, `"AA=="`},
		{"DATE NOT NULL", `"1970-01-01"`, `0`},
		{"DATE", `null`, `null`},
		{"DATETIME NOT NULL", `"1970-01-01T00:00:00"`, `0`},
		{"TIMESTAMP NOT NULL", `"1970-01-01T00:00:01Z"`, `"1970-01-01T00:00:01Z"`},
		{"TIME NOT NULL", `"00:00:00"`, `0`},
		{"ENUM('s','l') NOT NULL", `"s"`, `"s"`},
		{"SET('a') NOT NULL", `""`, `""`},
		{"JSON NOT NULL", `"{}"`, `"{}"`},
		{"JSON", `null`, `null`},
		{"LONGTEXT COLLATE utf8mb4_bin NOT NULL", `"{}"`, `"{}"`},
		{"UUID NOT NULL", `"00000000-0000-0000-0000-000000000000"`, `"00000000-0000-0000-0000-000000000000"`},
		{"INET4 NOT NULL", `"0.0.0.0"`, `"0.0.0.0"`},
		{"INET6 NOT NULL", `"::"`, `"::"`},
		{"TEXT", `"__debezium_unavailable_value"`, `"__debezium_unavailable_value"`},
	} {
		tracker := schema.New(schema.WithFlavor(event.MariaDB.Dialect()))
		tracker.SetDatabase("d", "utf8mb4", "")
		_, err := tracker.Apply(schema.DDL{Database: "d", Statement: "CREATE TABLE t (id INT PRIMARY KEY, c " + c.column + ")"})
		requireNoError(t, err)
		for _, mode := range [][3]string{{"true", "string", c.exact}, {"false", "precise", c.debezium}} {
			cfg, _, err := config.Parse("c", map[string]string{
				"connector.class": "io.debezium.connector.mariadb.MariaDbConnector", "database.hostname": "127.0.0.1", "database.user": "u", "database.server.id": "1",
				"topic.prefix": "p", "cdcd.exact.values": mode[0], "decimal.handling.mode": mode[1],
			})
			requireNoError(t, err)
			encoder, err := format.NewEncoder(cfg.Format)
			requireNoError(t, err)
			job := &repairJob{table: tracker.Tables()[0], encoder: encoder, columns: []int{0}, output: event.ChangeTopicOnly}
			if _, got, _ := strings.Cut(string(encodeKeyDelete(t, job).Value(0)), `"before":{"id":7,"c":`); !strings.HasPrefix(got, mode[2]+"}") {
				t.Errorf("%s, exact values %s: got %.50s, want %s", c.column, mode[0], got, mode[2])
			}
		}
	}
}

func TestRepairDelete_RejectsRowOfOtherDefinition(t *testing.T) {
	j, _ := newDeleteJob(t, "org.apache.kafka.connect.json.JsonConverter", "decimal.format=NUMERIC")
	j.request.Keys = []repair.Key{{Before: make([]event.Value, 1)}}
	if err := j.parseKeys(false); err == nil || !strings.Contains(err.Error(), "1 values for 16 columns") {
		t.Errorf("got %v", err)
	}
}
