package configfile_test

import (
	"fmt"
	"strings"
	"testing"

	"cdcd/connector/configfile"
)

func TestMisplaced_FilterRefused(t *testing.T) {
	for _, name := range []string{
		"column.exclude.list", "table.include.list", "database.exclude.list", "Column.Exlude.List", "column.blacklist",
		"column.mask.with.8.chars", "column.mask.hash.MD5.with.salt.secret", "column.truncate.to.1.chars",
		"transforms", "transforms.hide.type", "predicates", "snapshot.select.statement.overrides",
	} {
		line, member := name+": secret\n", fmt.Sprintf(`{%q: "secret",`, name)
		json := file(t, "a.json", member+named[1:])
		for form, found := range map[string][]configfile.Connector{
			"YAML":          file(t, "a.yaml", inYAML+line),
			"YAML sequence": file(t, "a.yaml", inYAML+name+": [secret]"),
			"JSON":          json,
			"only JSON":     configfile.Reader{}.File(json[0].Path),
			"listing":       file(t, "a.json", `{"shop": `+member+`"info": `+named+"}}"),
			"resource":      file(t, "a.yaml", strimzi+line),
			"spec":          file(t, "a.yaml", strimzi+"  "+line),
			"next object":   file(t, "a.yaml", strimzi+"  autoRestart:\n    enabled: true\n    "+line),
			"resource list": file(t, "a.yaml", "apiVersion: v1\nkind: List\nitems:\n- "+strings.ReplaceAll(strimzi, "\n", "\n  ")+"\n"+line),
		} {
			if form == "next object" && !strings.Contains(name, ".") {
				continue // only a warning
			}
			if text := fmt.Sprint(found[0].Err); len(found) != 1 || found[0].Name != "shop" || !strings.Contains(text, "must be inside") || strings.Contains(text, "secret") {
				t.Errorf("%s, %s: got %s", name, form, text)
			}
		}
	}
}

func TestMisplaced_OtherFieldsAccepted(t *testing.T) {
	f := func(text, want string) {
		t.Helper()
		found := file(t, "a.yaml", text)
		isShop(t, text, found)
		if got := strings.Join(found[0].Warnings, "\n"); got != want {
			t.Errorf("%s: got %q, want %q", text, got, want)
		}
	}
	f(inYAML+"snapshot.mode: no_data", `snapshot.mode: has no effect; move it into "config"`)
	f(strimzi+"  database.port: 1", `database.port: has no effect; move it into "spec.config"`)
	f(inYAML+"tasks: [{connector: shop, task: 0}]\ntype: source\ninitial_state: RUNNING\ndescription: a", "")
	f(inYAML+"transforms:\n_column.exclude.list: a\nx-unused: {column.exclude.list: a}", "")
	f(inYAML+`table.include.list: shop\.größe,shop.b`, "")
	f(inYAML+"transforms: []\npredicates: {}\nnotes: {column.exclude.list: []}", "")
	f(inYAML+"docs: {transforms: none}", `transforms: has no effect; move it into "config"`)
	const differs = `table.include.list: a different value outside "config" has no effect; move it there, or prefix its block with x-`
	f(inYAML+"notes:\n  owner: a\n  table.include.list: shop.b", differs)
	f("defaults: &d {table.include.list: overridden, snapshot.mode: no_data}\n"+inYAML+"  <<: *d", differs)
	f(strimzi+"  tasksMax: 1\n  state: running\n  version: 3.2\nstatus: {topics: [a], tasksMax: 1}", "")
}

func TestMisplaced_NestedFilterRefused(t *testing.T) {
	for _, text := range []string{
		"column: {exclude.list: a}",
		"column: {mask: {with.8.chars: a}}",
		"table: {include.list: shop.b}",
		"column: {exclude: {list: a}}",
		"snapshot: {select: {statement: {overrides: shop.b}}}",
		"notes: {transforms: hide, transforms.hide.type: a}",
		"notes: {transforms: {hide.type: a}}",
		"  transforms.hide.type: a\nnotes: {transforms: 'other, hide'}",
	} {
		if err := file(t, "a.yaml", inYAML+text)[0].Err; !strings.Contains(fmt.Sprint(err), "must be inside") {
			t.Errorf("%s: got %v", text, err)
		}
	}
}
