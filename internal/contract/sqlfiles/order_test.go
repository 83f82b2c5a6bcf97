package sqlfiles

import (
	"cmp"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestRead_OrderAndSelection(t *testing.T) {
	const flyway = "V1__a.sql V1_9__b.sql x/V1.10__c.SQL U1_9__b.sql B1.9__all.sql R__b.sql R__a.sql .old/V3__d.sql V1__a.sql.conf README.md"
	for name, c := range map[string]struct{ files, glob, after, ignore, text, want, fails string }{
		"flyway":                 {files: flyway, want: "/ V1__a.sql V1_9__b.sql x/V1.10__c.SQL R__a.sql R__b.sql"},
		"after":                  {files: flyway, after: "V01.0", want: "V1__a.sql / V1_9__b.sql x/V1.10__c.SQL R__a.sql R__b.sql"},
		"baseline":               {files: flyway, after: "1_10", want: "B1.9__all.sql x/V1.10__c.SQL / R__a.sql R__b.sql"},
		"flyway has no sections": {files: "V1.sql", text: "-- migrate:up\n-- migrate:down\nA", want: "/ V1.sql"},
		"callbacks":              {files: "V1.sql V2.sql afterEachMigrate.sql beforeMigrate__x.sql afterMigrateError.sql beforeClean.sql", want: "/ beforeMigrate__x.sql V1.sql afterEachMigrate.sql V2.sql afterEachMigrate.sql"},
		"glob":                   {files: "10_b.up.sql 10_b.down.sql 9_2fa.up.sql 9_2fa.DOWN.sql atlas.sum", glob: "*", want: "/ 9_2fa.up.sql 10_b.up.sql"},
		"goose":                  {files: "10_b.sql 9_a.sql embed.go 9_a_test.go old/1_a.sql", after: "0", text: "-- +goose Up\nA;\n-- +goose Down\nB;", want: "/ 9_a.sql 10_b.sql"},
		"dbmate":                 {files: "10_b.sql 9_a.sql", text: "-- migrate:up\nA;\n-- migrate:down\nB;", want: "/ 10_b.sql 9_a.sql"},
		"plain":                  {files: "a.sql after_launch.sql", want: "/ a.sql after_launch.sql"},
		"ignored":                {files: "1_a.sql 2_b.go", ignore: "*.go", want: "/ 1_a.sql"},
		"go":                     {files: "1_a.sql 2_b.go", fails: "--ignore 2_b.go"},
		"java":                   {files: "V1__a.sql V2__B.java", fails: "--ignore V2__B.java"},
		"xml":                    {files: "001-a.sql 002-drop.xml", fails: "--ignore 002-drop.xml"},
		"yaml":                   {files: "V1__a.sql V2__b.YML", fails: "--ignore V2__b.YML"},
		"json":                   {files: "1_a.sql 2_b.json", fails: "--ignore 2_b.json"},
		"liquibase":              {files: "1_a.sql drop.yaml", text: "databaseChangeLog:\n- changeSet: {}", fails: "--ignore drop.yaml"},
		"liquibase includes":     {files: "1_a.sql master.xml", text: "-- databaseChangeLog\nA", want: "/ 1_a.sql"},
		"ignored data":           {files: "1_seed.json x/V2__a.sql", ignore: "*.json", want: "/ x/V2__a.sql"},
		"drizzle":                {files: "x/0000_a.sql meta/0000_snapshot.json meta/_journal.json", want: "/ x/0000_a.sql"},
		"prisma":                 {files: "1_a/migration.sql 1_a/snapshot.json migration_lock.toml package.json", want: "/ 1_a/migration.sql"},
		"prisma after":           {files: "0_init/migration.sql 20_a/migration.sql 21_b/migration.sql 21_b/down.sql", after: "20", want: "0_init/migration.sql 20_a/migration.sql / 21_b/migration.sql"},
		"prisma after name":      {files: "1_a/migration.sql 1_b/migration.sql 1_c/migration.sql", after: "1_b", want: "1_a/migration.sql 1_b/migration.sql / 1_c/migration.sql"},
		"prisma mistyped":        {files: "1_a/migration.sql", after: "1_b", fails: "must be a version"},
		"prisma unnumbered":      {files: "1_a/migration.sql b/migration.sql", want: "/ 1_a/migration.sql b/migration.sql"},
		"misnamed":               {files: "V1__a.sql V2_b.sql", fails: "V2_b.sql: cannot order"},
		"duplicate":              {files: "V1__a.sql V1.0__b.sql", fails: "same version"},
		"mistyped version":       {files: flyway, after: "110", fails: "no migration has this version"},
		"invalid version":        {files: flyway, after: "main", fails: "must be a version"},
		"only down":              {files: "1_a.down.sql", glob: "*", fails: "no migrations found"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			for path := range strings.FieldsSeq(c.files) {
				if err := cmp.Or(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(cmp.Or(c.text, "A")), 0o600)); err != nil {
					t.Fatal(err)
				}
			}
			paths, err := filepath.Glob(cmp.Or(c.glob, "."))
			if err := cmp.Or(err, os.Symlink(".", "loop")); err != nil {
				t.Fatal(err)
			}
			o := Options{After: c.after, ReadApplied: c.after != "", Ignore: strings.Fields(c.ignore)}
			applied, pending, err := o.Read(paths...)
			if c.fails != "" {
				if err == nil || !strings.Contains(err.Error(), c.fails) {
					t.Fatalf("got %v, want %s", err, c.fails)
				}
				return
			}
			var files []string
			for _, s := range append(append(applied, Statement{File: "/"}), pending...) {
				files = append(files, s.File)
			}
			if got := strings.Join(files, " "); err != nil || got != c.want {
				t.Errorf("got %s, %v; want %s", got, err, c.want)
			}
		})
	}
}
