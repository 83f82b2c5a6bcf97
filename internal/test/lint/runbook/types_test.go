package runbook

import (
	"bytes"
	"encoding/json"
	"go/ast"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"strings"
	"sync"
	"testing"
)

// typedSource is a file of the daemon with the types of its expressions.
type typedSource struct {
	source

	info *types.Info
}

func (s typedSource) locate(n ast.Node) token.Position { return s.files.Position(n.Pos()) }

// callee returns the full name of the function or method that c calls, or "".
func (s typedSource) callee(c *ast.CallExpr) string {
	name, _ := c.Fun.(*ast.Ident)
	if selector, ok := c.Fun.(*ast.SelectorExpr); ok {
		name = selector.Sel
	}
	if f, ok := s.info.Uses[name].(*types.Func); ok {
		return f.FullName()
	}
	return ""
}

func readTypedSources(t *testing.T) []typedSource {
	t.Helper()
	all, err := checkDaemon()
	if err != nil {
		t.Fatal(err)
	}
	return all
}

type listedPackage struct {
	ImportPath, Dir, Export string
	GoFiles                 []string
}

var checkDaemon = sync.OnceValues(func() (all []typedSource, _ error) {
	out, err := exec.Command("go", "list", "-deps", "-export", "-json=ImportPath,Dir,Export,GoFiles", "cdcd/cmd/cdcd").Output()
	if err != nil {
		return nil, err
	}
	files, exports := token.NewFileSet(), map[string]string{}
	config := types.Config{Importer: importer.ForCompiler(files, "gc", func(name string) (io.ReadCloser, error) { return os.Open(exports[name]) })}
	for list := json.NewDecoder(bytes.NewReader(out)); list.More(); {
		var p listedPackage
		if err := list.Decode(&p); err != nil {
			return nil, err
		}
		exports[p.ImportPath] = p.Export
		if !strings.HasPrefix(p.ImportPath, "cdcd/") || strings.HasPrefix(p.ImportPath, "cdcd/internal/test/") {
			continue
		}
		checked, err := checkPackage(&config, files, p)
		if err != nil {
			return nil, err
		}
		all = append(all, checked...)
	}
	return all, nil
})

func checkPackage(config *types.Config, files *token.FileSet, p listedPackage) (all []typedSource, _ error) {
	info := &types.Info{Types: map[ast.Expr]types.TypeAndValue{}, Uses: map[*ast.Ident]types.Object{}, Defs: map[*ast.Ident]types.Object{}}
	var parsed []*ast.File
	for _, name := range p.GoFiles {
		f, err := parser.ParseFile(files, filepath.Join(p.Dir, name), nil, parser.SkipObjectResolution)
		if err != nil {
			return nil, err
		}
		parsed = append(parsed, f)
		all = append(all, typedSource{source{path.Join(strings.TrimPrefix(p.ImportPath, "cdcd/"), name), files, f}, info})
	}
	_, err := config.Check(p.ImportPath, files, parsed, info)
	return all, err
}
