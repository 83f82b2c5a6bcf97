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
	// internalPath matches the directories above an internal package.
	internalPath = regexp.MustCompile(`cdcd/internal/(\w+/)+`)
	typeName     = regexp.MustCompile(`(?:cdcd/([\w/]+)\.)?([\w./]+)`)
)

// resolveRenames replaces old type names in a line of apidiff output with the new names,
// according to the aliases in deprecated.go. This is needed because apidiff wrongly reports
// uses of a renamed type in other packages as changed. It also shortens the paths of internal packages,
// which may move because other modules cannot name them.
func resolveRenames(line string) string {
	line = internalPath.ReplaceAllString(line, "cdcd/internal/")
	pkg := linePackage.FindStringSubmatch(line)
	if pkg == nil {
		return line
	}
	return typeName.ReplaceAllStringFunc(line, func(name string) string {
		m := typeName.FindStringSubmatch(name)
		source, _ := os.ReadFile(filepath.Join(cmp.Or(m[1], pkg[1]), "deprecated.go")) // ignore the error: most packages have no such file
		alias := regexp.MustCompile(`(?m)^type ` + regexp.QuoteMeta(m[2]) + ` = (\w+)$`).FindSubmatch(source)
		if alias == nil {
			return name
		}
		return strings.TrimSuffix(name, m[2]) + string(alias[1])
	})
}
