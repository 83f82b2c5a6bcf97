package sqlfiles

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// version contains the numbers of a version, without leading zeros or trailing zero parts. They
// are strings because Flyway does not limit their size.
type version []string

var versionSyntax = regexp.MustCompile(`^[Vv]?\d+([._]\d+)*$`)

func parseVersion(text string) version {
	v := strings.FieldsFunc(text, func(r rune) bool { return r < '0' || r > '9' })
	for i := range v {
		v[i] = strings.TrimLeft(v[i], "0")
	}
	for len(v) > 0 && v[len(v)-1] == "" {
		v = v[:len(v)-1]
	}
	return v
}

func (v version) compare(other version) int {
	return slices.CompareFunc(v, other, func(a, b string) int { return cmp.Or(cmp.Compare(len(a), len(b)), cmp.Compare(a, b)) })
}

// orderFiles returns the files that build the schema of version after, and those that run
// next. Files without versions keep their order.
func orderFiles(files []file, after string) (applied, pending []file, err error) {
	if after == "" && slices.ContainsFunc(files, func(f file) bool { return f.role == unversioned }) {
		for i, f := range files {
			if f.directory != "" { // Prisma does not require numbers
				files[i].role = unversioned
			}
		}
	}
	return orderVersions(files, after)
}

func orderVersions(files []file, after string) (applied, pending []file, err error) {
	slices.SortStableFunc(files, func(a, b file) int {
		if a.role != b.role || a.role == unversioned {
			return cmp.Compare(a.role, b.role)
		}
		return cmp.Or(cmp.Compare(a.directory, b.directory), a.version.compare(b.version), cmp.Compare(a.description, b.description))
	})
	byRole := map[role][]file{}
	for _, f := range files {
		byRole[f.role] = append(byRole[f.role], f)
	}
	pending = byRole[versioned]
	for i := 1; i < len(pending); i++ {
		if pending[i-1].version.compare(pending[i].version) == 0 && pending[i].directory == "" {
			return nil, nil, fmt.Errorf("%s and %s have the same version; rename one, or exclude it with --ignore", pending[i-1].path, pending[i].path)
		}
	}
	if len(pending) > 1 && isDbmate(pending[0]) {
		slices.SortFunc(pending, func(a, b file) int { return cmp.Compare(a.name, b.name) })
	}
	if plain := byRole[unversioned]; len(plain) > 0 {
		if len(pending) > 0 || after != "" {
			return nil, nil, fmt.Errorf("%s: cannot order a migration without a version; name it like V2__name.sql or 2_name.sql, or exclude it with --ignore", plain[0].path)
		}
		pending = plain
	}
	if after != "" {
		if applied, pending, err = cutAfter(pending, byRole[baseline], after); err != nil {
			return nil, nil, err
		}
	}
	return withCallbacks(applied, nil, byRole[callback]), withCallbacks(pending, byRole[repeatable], byRole[callback]), nil
}

// isDbmate reports whether f belongs to dbmate, which orders files by name instead of by number.
func isDbmate(f file) bool {
	if !f.sections {
		return false
	}
	s, err := new(reader).open(f.path)
	return err == nil && strings.Contains(annotation.FindString(s.text), "migrate:")
}

// cutAfter divides ordered migrations after a version. The latest applied baseline replaces the
// migrations that it covers. The version must exist or precede all migrations, because a
// mistyped one could exclude every migration from the check.
func cutAfter(files, baselines []file, after string) (applied, pending []file, err error) {
	if n := 1 + slices.IndexFunc(files, func(f file) bool { return f.directory == after }); n > 0 {
		return files[:n], files[n:], nil
	}
	if !versionSyntax.MatchString(after) {
		return nil, nil, fmt.Errorf("--after %q: must be a version, such as 42 or 1.10, or the name of a Prisma migration", after)
	}
	last := parseVersion(after)
	for _, b := range slices.Backward(baselines) {
		if b.version.compare(last) <= 0 {
			files = slices.DeleteFunc(files, func(f file) bool { return f.version.compare(b.version) <= 0 })
			files = slices.Insert(files, 0, b)
			break
		}
	}
	n := 1 + slices.IndexFunc(files, func(f file) bool { return f.version.compare(last) == 0 })
	if n == 0 && len(files) > 0 && files[0].version.compare(last) < 0 {
		return nil, nil, fmt.Errorf("--after %s: no migration has this version; the last one is %s", after, files[len(files)-1].path)
	}
	return files[:n], files[n:], nil
}

// withCallbacks returns the files of a successful "flyway migrate". A callback for each
// statement is included once for each file.
func withCallbacks(versions, repeatables, callbacks []file) (all []file) {
	fire := func(events ...string) {
		for _, event := range events {
			for _, f := range callbacks {
				if strings.EqualFold(f.event, event) {
					all = append(all, f)
				}
			}
		}
	}
	migrate := func(files []file) {
		for _, f := range files {
			fire("beforeEachMigrate", "beforeEachMigrateStatement")
			all = append(all, f)
			fire("afterEachMigrateStatement", "afterEachMigrate")
		}
	}
	fire("afterConnect", "beforeValidate", "afterValidate", "beforeMigrate")
	migrate(versions)
	fire("afterVersioned", "beforeRepeatables")
	migrate(repeatables)
	if len(versions)+len(repeatables) > 0 {
		fire("afterMigrateApplied")
	}
	fire("afterMigrate")
	return all
}
