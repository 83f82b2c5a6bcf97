package main

import (
	"cmp"
	"context"
	"regexp"
	"slices"
	"strings"

	"cdcd/internal/test/suite/released"
)

var (
	// aliased matches apidiff's line for a type that became an alias into another package, or
	// for a constant of that type.
	aliased   = regexp.MustCompile(`^- \./([\w/]+)\.(\w+): changed from (\w+) to (cdcd/[\w/]+)\.(\w+)\n`)
	changed   = regexp.MustCompile(`: changed from (.*) to (.*)`)
	qualified = regexp.MustCompile(`cdcd/[\w/]+\.\w+`)
	// subject captures the identifier that a line of apidiff output is about. For a field or
	// method, it captures the name of the type.
	subject = regexp.MustCompile(`^- (?:\S+, method set of )?[(*]*(\w+)`)
)

// followMoves corrects apidiff's output for types that moved to another package and left an
// alias behind. apidiff wrongly reports every use of such a type as changed. followMoves
// removes those lines, and compares the type's members and constants in the new package
// instead.
func followMoves(ctx context.Context, release released.Release, changes []string) ([]string, error) {
	type move struct{ from, to string }
	moves, bare := map[move][]string{}, map[string]string{}
	for _, line := range changes {
		if m := aliased.FindStringSubmatch(line); len(m) > 0 && m[3] == m[5] {
			name, mv := m[3], move{"cdcd/" + m[1], m[4]}
			moves[mv] = append(moves[mv], m[2])
			bare[mv.from+"."+name], bare[resolveRenames(mv.to)+"."+name] = name, name
		}
	}
	for mv, names := range moves {
		old, err := release.PackageAPI(ctx, mv.from)
		if err != nil {
			return nil, err
		}
		lines, err := runApidiff(ctx, old, mv.to)
		if err != nil {
			return nil, err
		}
		for _, line := range lines {
			if m := subject.FindStringSubmatch(line); len(m) == 0 || slices.Contains(names, m[1]) {
				changes = append(changes, "- "+mv.to+": "+strings.TrimPrefix(line, "- "))
			}
		}
	}
	slices.Sort(changes)
	return slices.DeleteFunc(changes, func(line string) bool {
		line = resolveRenames(line)
		m := changed.FindStringSubmatch(qualified.ReplaceAllStringFunc(line, func(name string) string { return cmp.Or(bare[name], name) }))
		return len(m) > 0 && m[1] == m[2]
	}), nil
}
