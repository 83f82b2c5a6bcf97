package main

import (
	"io/fs"
	"path"
	"strings"
)

// module holds the inputs of each package, by directory.
type module struct {
	code  map[string]inputs // of the files that other packages can import
	tests map[string]inputs // of the test files; every package has an entry
	links map[string]string // the target of each symbolic link
}

// readModule parses all Go files of the main module, regardless of their build constraints.
func readModule(root fs.FS) (module, error) {
	m := module{code: map[string]inputs{}, tests: map[string]inputs{}, links: map[string]string{}}
	return m, fs.WalkDir(root, ".", func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.IsDir() && name == ".git":
			return fs.SkipDir
		case entry.Type() == fs.ModeSymlink:
			target, err := fs.ReadLink(root, name)
			m.links[name] = path.Join(path.Dir(name), target)
			return err
		case !entry.IsDir() && path.Ext(name) == ".go" && isInModule(root, name):
			return m.addFile(root, name)
		}
		return nil
	})
}

// isInModule reports whether the pattern ./... includes a file.
func isInModule(root fs.FS, name string) bool {
	for ; name != "."; name = path.Dir(name) {
		_, err := fs.Stat(root, path.Join(name, "go.mod"))
		if err == nil || path.Base(name) == "testdata" || hasAnyPrefix(path.Base(name), ".", "_") {
			return false
		}
	}
	return true
}

func (m module) addFile(root fs.FS, name string) error {
	source, err := fs.ReadFile(root, name)
	if err != nil {
		return err
	}
	in, err := parseInputs(name, source)
	if err != nil {
		return err
	}
	dir := path.Dir(name)
	if isTestFile(name) {
		m.tests[dir] = m.tests[dir].plus(in)
	} else {
		m.code[dir] = m.code[dir].plus(in)
		m.tests[dir] = m.tests[dir].plus(inputs{packages: []string{dir}})
	}
	return nil
}

func isTestFile(name string) bool {
	return strings.HasSuffix(name, "_test.go") && !strings.Contains(name, "/testdata/")
}
