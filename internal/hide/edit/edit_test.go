package edit_test

import (
	"strings"
	"testing"

	"cdcd/connector/config"
	"cdcd/connector/property"
	"cdcd/internal/hide/edit"
	"cdcd/schema"
)

// parse reads properties that are separated by semicolons. "x:option" is an option of the transform x.
func parse(t *testing.T, properties string) *config.Config {
	t.Helper()
	props := map[string]string{
		"connector.class": "io.debezium.connector.mysql.MySqlConnector", "topic.prefix": "p", "database.hostname": "127.0.0.1", "database.user": "u", "database.server.id": "1",
		"cdcd.contracts": "{topic: public, table: d.a, key: [id], fields: [{name: id, type: int64}, {name: name, type: string, optional: true}]}",
	}
	for pair := range strings.FieldsFuncSeq(properties, func(r rune) bool { return r == ';' }) {
		name, value, _ := strings.Cut(pair, "=")
		if step, option, ok := strings.Cut(name, ":"); ok {
			name = "transforms." + step + "." + option
			if option == "type" {
				props["transforms"] = strings.TrimPrefix(props["transforms"]+","+step, ",")
			}
		}
		props[name] = value
	}
	cfg, _, err := config.Parse("c", props)
	if err != nil {
		t.Fatal(err)
	}
	return &cfg
}

func listAffected(t *testing.T, key property.Key, before, after string) string {
	t.Helper()
	tracker := schema.New()
	tracker.SetDatabase("d", "utf8mb4", "")
	for _, table := range []string{"a (id INT PRIMARY KEY, name VARCHAR(20), email TEXT, ssn TEXT)", "b (id INT PRIMARY KEY, born DATE, pay DOUBLE, total DECIMAL(9,2), at DATETIME, ok BOOL, p POINT)"} {
		if _, err := tracker.Apply(schema.DDL{Database: "d", Statement: "CREATE TABLE " + table}); err != nil {
			t.Fatal(err)
		}
	}
	earlier := map[string][]*schema.Table{"a": {tracker.Table(schema.ID{Database: "d", Name: "a"})}}
	if _, err := tracker.Apply(schema.DDL{Database: "d", Statement: "ALTER TABLE a DROP ssn"}); err != nil {
		t.Fatal(err)
	}
	note, cfg := edit.Encode(parse(t, before), key, ""), parse(t, after)
	if strings.Contains(note, "s3cret") || edit.Encode(parse(t, before), key, note) != note {
		t.Errorf("the note has a secret, or a restart changes it: %s", note)
	}
	e, err := edit.Find(t.Context(), cfg, key, note)
	if err != nil {
		t.Fatal(err)
	}
	var affected []string
	for _, name := range []string{"a", "b"} {
		table := tracker.Table(schema.ID{Database: "d", Name: name})
		if e != nil && e.Affects(table, nil, earlier[name]...) {
			affected = append(affected, name)
		}
		if e != nil && e.ChangesKeyMask(table) {
			affected = append(affected, "key")
		}
		if e != nil && name == "a" && e.Affects(table, cfg.Format.Contracts[0], earlier[name]...) {
			affected = append(affected, "public")
		}
	}
	return strings.Join(affected, " ")
}

const (
	unwrap  = "u:type=ExtractNewRecordState;"
	mask    = unwrap + "m:type=MaskField$Value;m:fields="
	replace = unwrap + "r:type=ReplaceField$Value;"
	exclude = "column.exclude.list=d.a.email;"
	route   = "t:type=RegexRouter;t:regex=(.*);t:replacement=s3cret$1;"
)

func TestAffects(t *testing.T) {
	key, err := property.NewKey(property.NewSecret("0123456789abcdefghijklmnopqrstuvwxyz"))
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range [][3]string{
		{"", exclude, "a"},
		{exclude, exclude + "tombstones.on.delete=false", ""},
		{exclude, "column.exclude.list=.*email,d.b.future", ""},
		{exclude, "column.include.list=d.b.*,d.a.id,d.a.name,d.a.ssn", ""},
		{exclude, exclude + "column.mask.with.3.chars=d.a.email", ""},
		{exclude, exclude + unwrap + route, ""},
		{"", "column.include.list=d.a.*,d.b.id", "b"},
		{"", "column.propagate.source.type=.*", ""},
		{"", "column.mask.with.3.chars=d.a.name", "a public"},
		{"", "column.mask.with.3.chars=d.b.pay", "b"},
		{"column.mask.with.4.chars=d.a.email", "column.mask.with.3.chars=d.a.email", "a"},
		{"column.mask.hash.MD5.with.salt.s3cret=d.a.name", "column.mask.hash.MD5.with.salt.s3cret2=d.a.name", "a public"},
		{"", "column.truncate.to.5.chars=.*", "a public"},
		{"", "column.truncate.to.20.chars=d.a.name", ""},
		{"", mask + "name", "a"},
		{"", "m:type=MaskField$Key;m:fields=id", "a key b key"},
		{"", mask + "born", "b"},
		{"", mask + "pay", "b"},
		{"", mask + "total", "b"},
		{"", mask + "absent;c:type=Cast$Value;c:spec=pay:int32,id:boolean", ""},
		{mask + "name", mask + "name;m:replacement=s3cret", "a"},
		{"", replace + "r:exclude=email", "a"},
		{"", replace + "r:include=id,name,email,ssn", "b"},
		{"", replace + "r:renames=email:mail", ""},
		{"", "r:type=ReplaceField$Value;r:exclude=before", "a b"},
		{"", "r:type=ReplaceField$Value;r:exclude=source", ""},
	} {
		for i := range 2 {
			if got := listAffected(t, key, c[i], c[1-i]); got != c[2] {
				t.Errorf("from %q to %q: got %q, want %q", c[i], c[1-i], got, c[2])
			}
		}
	}
}

func TestAffects_WithoutKey(t *testing.T) {
	for _, c := range [][3]string{
		{mask + "name", mask + "name;" + exclude, "a"},
		{route, unwrap, ""},
		{replace + "r:renames=name:a", replace + "r:renames=name:b", ""},
		{replace + "r:exclude=email", replace + "r:exclude=email;r:renames=name:b", ""},
		{"", "column.exclude.list=d.a.ssn", "a"},
		{"column.exclude.list=d.a.ssn", "", ""},
		{mask + "name", mask + "name;" + route, ""},
		{mask + "name;m:replacement=s3cret", unwrap, "a b"},
		{unwrap, mask + "name", "a"},
	} {
		if got := listAffected(t, property.Key{}, c[0], c[1]); got != c[2] {
			t.Errorf("from %q to %q: got %q, want %q", c[0], c[1], got, c[2])
		}
	}
}
