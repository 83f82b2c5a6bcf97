package compare

import (
	"strings"
	"testing"

	"cdcd/event"
	"cdcd/schema"
)

const (
	numericDecimals = "value.converter.decimal.format=NUMERIC;"
	exactValues     = numericDecimals + "cdcd.exact.values=true;decimal.handling.mode=string;bigint.unsigned.handling.mode=precise;"
)

func TestListReencoded(t *testing.T) {
	const scaleChange = "DECIMAL(10,2) to DECIMAL(12,4)"
	for _, c := range []struct {
		properties, change string
		want               bool
	}{
		{"", scaleChange, true},
		{"", "DECIMAL(10,2) to DECIMAL(12,2)", false},
		{"", "DATETIME to DATETIME(6)", true},
		{"", "DATETIME to DATETIME(3)", false},
		{"", "TIMESTAMP to TIMESTAMP(6)", false},
		{"", "INT to BIGINT", false},
		{"", "INT to BIGINT UNSIGNED", false},
		{"", "INT to DATE", true},
		{"", "ENUM('a') to TEXT", false},
		{"", "BIT(8) to BIT(16)", false},
		{"bigint.unsigned.handling.mode=precise", "INT UNSIGNED to BIGINT UNSIGNED", true},
		{"time.precision.mode=connect", "DATETIME to DATETIME(6)", false},
		{exactValues, "BIT(1) to BIT(8)", true},
		{exactValues, "BIT(8) to BIT(64)", false},
		{exactValues, "INT to BIGINT UNSIGNED", false},
		{exactValues, "DATETIME to DATETIME(6)", false},
		{exactValues, scaleChange, false},
		{numericDecimals, scaleChange, false},
		{withSchemas, scaleChange, false},
		{avro, scaleChange, false},
		{protobuf, scaleChange, false},
		{javaString, scaleChange, false},
		{javaString, "DATETIME to DATETIME(6)", true},
		{cloudEvents, scaleChange, false},
		{cloudEvents + "value.converter.json.schemas.enable=false", scaleChange, true},
		{"column.exclude.list=d.t.v", scaleChange, false},
		{unwrap + "r:type=ReplaceField$Value;r:renames=v:w", scaleChange, true},
		{unwrap + "r:type=ReplaceField$Value;r:exclude=v", scaleChange, false},
		{unwrap + "c:type=Cast$Value;c:spec=v:string", "BOOL to INT", false},
		{"r:type=io.debezium.transforms.ContentBasedRouter;r:language=jsr223.groovy;r:topic.expression=value.after.id == 1 ? 'a' : 'b'", scaleChange, true},
		{"cdcd.contracts={topic: public, table: d.t, key: [id], fields: [{name: id, type: int64}, {name: v, type: int32, optional: true}]}", "BIT(1) to BIT(8)", false},
	} {
		for _, key := range []string{" PRIMARY KEY", ""} {
			from, to, _ := strings.Cut(c.change, " to ")
			f, id := newFixture(t, c.properties, "CREATE TABLE t (id INT NOT NULL"+key+", v "+from+")"), schema.ID{Database: "d", Name: "t"}
			before := f.tracker.Table(id)
			f.alter("ADD n INT FIRST, MODIFY v " + to)
			a, err := NewAnalyzer(t.Context(), &f.cfg)
			f.check(err)
			got := a.ListReencoded(before, f.tracker.Table(id), f.output().Name)
			if (strings.Join(got, ",") == "v") != c.want || len(got) > 1 {
				t.Errorf("%s%s with %q: got %q, want %t", c.change, key, c.properties, got, c.want)
			}
		}
	}
}

// These values are equal as numbers, so their digests must include the JSON type.
func TestCompare_OtherJSONType(t *testing.T) {
	bit := event.Value{Kind: event.Bit, Num: 1}
	for _, c := range []struct {
		properties, from, to string
		old, current         any
		want                 string
	}{
		{exactValues, "BIT(1)", "BIT(8)", bit, bit, "different v"},
		{exactValues, "BIT(1)", "BOOL", bit, 1, "different v"},
		{exactValues + withSchemas, "BIT(1)", "BIT(8)", bit, bit, "equal"},
		{"", "BOOL", "INT", 1, 1, "different v"},
		{"", "INT", "BIT(1)", 1, bit, "different v"},
		{"", "BOOL", "TINYINT(1)", 1, 1, "equal"},
		{"", "DOUBLE", "INT", 1.0, 1, "different v"},
		{"", "INT", "DOUBLE", 1, 1.0, "equal"},
		{"", "DECIMAL(4,1)", "DECIMAL(9,3)", nil, nil, "equal"},
	} {
		t.Run(c.from+" to "+c.to, func(t *testing.T) {
			f := newFixture(t, c.properties, "CREATE TABLE t (id INT PRIMARY KEY, v "+c.from+")")
			r := f.write("t", event.Create, 1, c.old)[0]
			f.alter("MODIFY v " + c.to)
			f.wantResult(c.want, r, 1, c.current)
		})
	}
}
