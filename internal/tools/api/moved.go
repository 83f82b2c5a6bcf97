package main

import (
	"cmp"
	"context"
	"regexp"
	"slices"
	"strings"

	"cdcd/internal/suite/released"
)

var (
	// aliased matches apidiff's line for a type that became an alias into another package, or
	// for a constant of that type.
	aliased   = regexp.MustCompile(`^- \./([\w/]+)\.(\w+): changed from (\w+) to (cdcd/[\w/]+)\.(\w+)\n`)
	changed   = regexp.MustCompile(`: changed from (.*) to (.*)`)
	qualified = regexp.MustCompile(`cdcd/[\w/]+\.\w+`)
	// subject matches the name that a line reports; for a field or method, it matches the type.
	subject = regexp.MustCompile(`^- (?:\S+, method set of )?[(*]*(\w+)`)
)

// followMoves corrects the output of apidiff, which does not follow an alias into another
// package. It removes the false reports for every use of such a type, and adds a comparison of
// the type's members and constants.
func followMoves(ctx context.Context, release released.Release, changes []string) ([]string, error) {
	type move struct{ from, to string }
	moves, bare := map[move][]string{}, map[string]string{}
	for _, line := range changes {
		if m := aliased.FindStringSubmatch(line); len(m) > 0 && m[3] == m[5] {
			name, mv := m[3], move{"cdcd/" + m[1], m[4]}
			moves[mv] = append(moves[mv], m[2])
			bare[mv.from+"."+name], bare[mv.to+"."+name] = name, name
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
