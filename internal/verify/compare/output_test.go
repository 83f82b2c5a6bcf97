package compare

import (
	"cmp"
	"fmt"
	"strings"
	"testing"

	"cdcd/schema"
)

func TestOutputs_Limits(t *testing.T) {
	const (
		outbox    = "CREATE TABLE t (id INT PRIMARY KEY, aggregatetype TEXT, aggregateid TEXT, payload TEXT)"
		unique    = "CREATE TABLE t (id INT PRIMARY KEY, a CHAR(9) NOT NULL UNIQUE, b INT UNIQUE)"
		twoTables = orders + ";CREATE TABLE u LIKE t"
		partition = "p:type=PartitionRouting;p:partition.topic.num=3;p:partition.payload.fields="
		keyFromA  = deleteMode + "rewrite;k:type=ValueToKey;k:fields=a;"
	)
	for name, c := range map[string]struct {
		properties, ddl                 string
		refusal, repair, missing, extra string
		eventful, filtered              bool
	}{
		"plain":               {},
		"outbox":              {properties: "o:type=EventRouter", ddl: outbox, refusal: "outbox", eventful: true},
		"beside an outbox":    {properties: "o:type=EventRouter;o:predicate=p;predicates=p;predicates.p.type=TopicNameMatches;predicates.p.pattern=.*outbox"},
		"signal table":        {properties: "signal.data.collection=d.t", refusal: "signal", eventful: true},
		"stream":              {properties: entity + ", kind: stream}", refusal: "event stream", eventful: true},
		"broken contract":     {properties: entity + "}", ddl: unique, refusal: "name"},
		"no backfill":         {properties: entity + ", backfill: false}", missing: "existing rows"},
		"keyless":             {ddl: "CREATE TABLE t (id INT)", refusal: "no key"},
		"ambiguous key":       {properties: "message.key.columns=d.t:name", refusal: "same record key"},
		"unique key":          {properties: "message.key.columns=d.t:a", ddl: unique},
		"nullable key":        {properties: "message.key.columns=d.t:b", ddl: unique, refusal: "same record key"},
		"masked key":          {properties: "m:type=MaskField$Key;m:fields=id", refusal: "same record key"},
		"key from value":      {properties: keyFromA, ddl: unique},
		"key from mask":       {properties: keyFromA + "column.mask.with.3.chars=d.t.a", ddl: unique, refusal: "same record key"},
		"truncated key":       {properties: keyFromA + "column.truncate.to.3.chars=d.t.a", ddl: unique, refusal: "same record key"},
		"time in key":         {properties: unwrap + "u:add.fields=ts_ms;k:type=ValueToKey;k:fields=id,__ts_ms", refusal: "depend on the change"},
		"operation in key":    {properties: unwrap + "u:add.fields=op;k:type=ValueToKey;k:fields=id,__op", refusal: "depend on the change"},
		"bytes as string key": {properties: "key.converter=org.apache.kafka.connect.storage.StringConverter", ddl: "CREATE TABLE t (id BINARY(4) PRIMARY KEY)", refusal: "key.converter"},
		"route by field":      {properties: unwrap + "u:route.by.field=name", refusal: "several topics"},
		"route by script":     {properties: "c:type=ContentBasedRouter;c:language=jsr223.groovy;c:topic.expression=value.after.qty > 5 ? 'big' : null", refusal: "several topics"},
		"route by rare value": {properties: "c:type=ContentBasedRouter;c:language=jsr223.groovy;c:topic.expression=value.after.qty > 5 ? value.after.name : null", refusal: "several topics"},
		"partition by key":    {properties: partition + "change.id"},
		"partition by value":  {properties: partition + "change.name", refusal: "partition"},
		"skipped updates":     {properties: "skipped.operations=u", refusal: "skipped.operations", repair: "skipped.operations"},
		"skipped deletes":     {properties: "skipped.operations=d", extra: "deletes"},
		"dropped deletes":     {properties: deleteMode + "drop", extra: "deletes"},
		"unmarked deletes":    {properties: deleteMode + "rewrite;x:type=ReplaceField$Value;x:exclude=__deleted", extra: "deletes"},
		"filter by key":       {properties: filter + "key.id > 5"},
		"filter by value":     {properties: filter + "value.op == 'd' || key.id == 1 || value.after.qty > 5", filtered: true},
		"filter by operation": {properties: filter + "value.op != 'u'", refusal: "op=u", repair: "op=u"},
		"filter by old row":   {properties: filter + "value.after.qty == 1 || value.before?.qty == 2", refusal: "a filter depends", repair: "a filter depends"},
		"filter by time":      {properties: filter + "key.id == 1 || value.source.ts_ms > 5", refusal: "a filter depends", repair: "a filter depends"},
		"only changes":        {properties: "c:type=ExtractChangedRecordState;c:header.unchanged.name=h;" + unwrap + "u:drop.fields.header.name=h", refusal: "depend on the change"},
		"no columns":          {properties: "x:type=ExtractField$Value;x:field=source", refusal: "no column"},
		"no stream":           {properties: "snapshot.mode=initial_only", refusal: "no changes"},
		"no snapshot":         {properties: "snapshot.mode=no_data", missing: "snapshot.mode"},
		"override":            {properties: override, repair: "overrides", missing: "overrides"},
		"MyISAM":              {ddl: orders + " ENGINE=MyISAM", repair: "InnoDB"},
		"renamed":             {ddl: "CREATE TABLE u (id INT PRIMARY KEY);RENAME TABLE u TO t"},
		"replaced":            {ddl: twoTables + ";RENAME TABLE t TO old, u TO t"},
		"shared":              {properties: mergeTopics, ddl: twoTables, repair: "other tables"},
		"shared, own keys":    {properties: "s:type=ByLogicalTableRouter;s:topic.regex=.*;s:topic.replacement=all", ddl: twoTables},
		"shared tombstones":   {properties: mergeTopics + unwrap + "u:add.fields=table", ddl: twoTables, repair: "other tables", extra: "tombstones"},
		"shared anonymously":  {properties: mergeTopics + unwrap, ddl: twoTables, refusal: "names the table", repair: "other tables"},
	} {
		t.Run(name, func(t *testing.T) {
			o := newFixture(t, c.properties, strings.Split(cmp.Or(c.ddl, orders), ";")...).output()
			for field, pair := range map[string][2]string{
				"Refusal": {o.Refusal, c.refusal}, "RepairRefusal": {o.RepairRefusal, c.repair},
				"MissingUnknown": {o.MissingUnknown, c.missing}, "ExtraUnknown": {o.ExtraUnknown, c.extra},
			} {
				if got, want := pair[0], pair[1]; !strings.Contains(got, want) || (want == "" && got != "") {
					t.Errorf("%s is %q, want %q", field, got, want)
				}
			}
			if o.Eventful != c.eventful || (o.Refusal == "" && o.Filtered != c.filtered) {
				t.Errorf("Eventful is %v, and Filtered is %v", o.Eventful, o.Filtered)
			}
		})
	}
}

func TestOutput_ListFormers(t *testing.T) {
	const router, u = "s:type=ByLogicalTableRouter;s:topic.regex=.*;s:topic.replacement=all", ";CREATE TABLE u LIKE t"
	for name, c := range map[string]struct{ properties, ddl, want string }{
		"renamed":             {"", ";RENAME TABLE t TO u;RENAME TABLE u TO t", "[p.d.u] []"},
		"renamed replacement": {"", u + ";RENAME TABLE u TO v;RENAME TABLE t TO old, v TO t", "[p.d.u p.d.v] []"},
		"source name reused":  {"", u + ";RENAME TABLE t TO old, u TO t;RENAME TABLE old TO u", "[p.d.u] []"},
		"same keys":           {mergeTopics, u + ";RENAME TABLE t TO old, u TO t", "[] []"},
		"other keys":          {router, u + ";RENAME TABLE t TO old, u TO t", "[] [d.u]"},
		"uncaptured source":   {router + ";table.include.list=d.t", u + ";RENAME TABLE t TO old, u TO t", "[] []"},
	} {
		o := newFixture(t, c.properties, strings.Split(orders+c.ddl, ";")...).output()
		if got := fmt.Sprint(o.ListFormers()); got != c.want {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}

func TestOutput_ListFormersAfterListEdit(t *testing.T) {
	f := newFixture(t, "table.include.list=d.t;s:type=ByLogicalTableRouter;s:topic.regex=.*;s:topic.replacement=all", "CREATE TABLE u (id INT PRIMARY KEY)")
	changes, err := f.tracker.Apply(schema.DDL{Database: "d", Statement: "RENAME TABLE u TO t"})
	if err != nil {
		t.Fatal(err)
	}
	history := append(changes[0].Stored(), f.tracker.SetLists("d.u"), f.tracker.SetLists("d.t"))
	outputs, err := Outputs(t.Context(), &f.cfg, f.tracker.Tables(), history)
	if err != nil || fmt.Sprint(outputs[0].ListFormers()) != "[] [d.u]" {
		t.Errorf("got %v, want the keys of d.u", err)
	}
}

func TestOutputs_UnknownDefinition(t *testing.T) {
	f := newFixture(t, "table.include.list=d.t", "CREATE TABLE uncaptured (id INT)")
	tables := append(f.tracker.Versions(), &schema.Table{ID: schema.ID{Database: "d", Name: "t"}, Dropped: true, Unread: "unsupported"})
	outputs, err := Outputs(t.Context(), &f.cfg, tables, nil)
	if err != nil || len(outputs) != 1 || outputs[0].Refusal != schema.ErrUnknownTable.Error() {
		t.Fatalf("got %v, %v", outputs, err)
	}
}
