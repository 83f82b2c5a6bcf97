package main

import (
	"cmp"
	"os"
	"path/filepath"
	"regexp"
	"strings"
)

var (
	linePackage = regexp.MustCompile(`^- \./([\w/]+)\.`)
	typeName    = regexp.MustCompile(`(?:cdcd/([\w/]+)\.)?([\w./]+)`)
)

// resolveRenames replaces each type in a line of apidiff that its package's deprecated.go
// declares as an alias within that package. apidiff compares the members of such a type, but
// reports its uses in other packages as changed.
func resolveRenames(line string) string {
	pkg := linePackage.FindStringSubmatch(line)
	if pkg == nil {
		return line
	}
	return typeName.ReplaceAllStringFunc(line, func(name string) string {
		m := typeName.FindStringSubmatch(name)
		source, _ := os.ReadFile(filepath.Join(cmp.Or(m[1], pkg[1]), "deprecated.go")) // most packages have none
		alias := regexp.MustCompile(`(?m)^type ` + regexp.QuoteMeta(m[2]) + ` = (\w+)$`).FindSubmatch(source)
		if alias == nil {
			return name
		}
		return strings.TrimSuffix(name, m[2]) + string(alias[1])
	})
}
