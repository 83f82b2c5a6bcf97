package main

import (
	"maps"
	"path"
	"slices"
	"strings"
)

// affectedBy returns the sorted directories of the packages whose build, tests or lint results
// can depend on the changed files. The files need not exist.
func (m module) affectedBy(files []string) []string {
	all := slices.Sorted(maps.Keys(m.tests))
	if slices.ContainsFunc(files, affectsAll) {
		return all
	}
	files = slices.Concat(files, m.linksTo(files))
	changed := m.changedCode(files)
	return slices.DeleteFunc(all, func(dir string) bool {
		return !m.tests[dir].includeAny(files, changed) && !slices.ContainsFunc(files, func(file string) bool { return isLocal(dir, file) })
	})
}

// affectsAll reports whether a file determines how every package is built, tested or linted.
func affectsAll(file string) bool {
	return !isTestFile(file) && hasAnyPrefix(file, "go.", "vendor/", "Makefile", ".golangci.", "internal/tools/tools.", "internal/unlinked/", "internal/test/runtests/")
}

// isLocal reports whether the tests in dir may use a file without a path that leaves dir.
func isLocal(dir, file string) bool {
	return path.Dir(file) == dir || (strings.HasPrefix(file, dir+"/") && !isTestFile(file))
}

// linksTo returns the other names that symbolic links provide for the files.
func (m module) linksTo(files []string) (names []string) {
	for link, target := range m.links {
		for _, file := range files {
			if rest, ok := strings.CutPrefix(file+"/", target+"/"); ok {
				names = append(names, path.Join(link, rest))
			}
		}
	}
	return names
}

// changedCode returns the directories of the packages that have changed for their importers.
func (m module) changedCode(files []string) map[string]bool {
	changed := map[string]bool{}
	for _, file := range files {
		if !isTestFile(file) {
			changed[path.Dir(file)] = true
		}
	}
	for grown := true; grown; {
		grown = false
		for dir, in := range m.code {
			if !changed[dir] && in.includeAny(files, changed) {
				changed[dir], grown = true, true
			}
		}
	}
	return changed
}

// includeAny reports whether the inputs include one of the files or packages.
func (in inputs) includeAny(files []string, packages map[string]bool) bool {
	return slices.ContainsFunc(in.packages, func(dir string) bool { return packages[dir] }) ||
		slices.ContainsFunc(files, func(file string) bool {
			return hasAnyPrefix(file, in.prefixes...) || (in.mutants && path.Base(file) == "mutations_test.go")
		})
}

// chooseTargets returns the make targets that check the changed files.
func chooseTargets(files []string) []string {
	lint := "lint-go"
	for _, file := range files {
		// The tools and their downloads run the linters of the other languages.
		if !slices.Contains([]string{".go", ".md"}, path.Ext(file)) || hasAnyPrefix(file, "clients/", "internal/tools/", "internal/test/env/") {
			lint = "lint"
		}
	}
	return []string{lint, "test", "test-race", "test-integrations"}
}

func hasAnyPrefix(s string, prefixes ...string) bool {
	return slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(s, prefix) })
}
