package mutant

import (
	"bytes"
	"encoding/json"
	"fmt"
	"go/ast"
	"go/parser"
	"go/printer"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

const (
	mutationsFile  = "mutations_test.go"
	originalSuffix = "Unmutated" // appended to the name of a replaced function
)

// Overlay injects bugs into copies of a module's source files, and writes the copies to dir.
// The root argument is the module's absolute path. Overlay returns the argument for go build
// -overlay. It fails if a bug is not declared in any mutations_test.go.
func Overlay(root, dir string, bugs ...Bug) (string, error) {
	o := overlay{bugs: bugs, fset: token.NewFileSet(), changed: map[string]*ast.File{}}
	err := filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && path != root && (d.Name() == "testdata" || d.Name() == "clients" || d.Name()[0] == '.'):
			return fs.SkipDir
		case d.Name() == mutationsFile:
			return o.applyMutations(path)
		case slices.Contains(bugs, Reworded):
			return o.reword(root, path)
		}
		return nil
	})
	if err != nil {
		return "", err
	}
	for _, bug := range bugs {
		if !slices.Contains(o.applied, bug) {
			return "", fmt.Errorf("no %s declares the bug %s", mutationsFile, bug)
		}
	}
	return o.write(dir)
}

type overlay struct {
	bugs, applied []Bug
	fset          *token.FileSet
	changed       map[string]*ast.File // modified files, keyed by path
}

// applyMutations reads one mutations_test.go. It turns each mutant.Replace call for a selected
// bug into a function declaration, and adds the file to the package's non-test build.
func (o *overlay) applyMutations(path string) error {
	file, err := parser.ParseFile(o.fset, path, nil, parser.SkipObjectResolution)
	if err != nil {
		return err
	}
	for _, node := range slices.Collect(ast.Preorder(file)) {
		call, ok := node.(*ast.CallExpr)
		if !ok || sourceOf(call.Fun) != "mutant.Replace" {
			continue
		}
		bug := Bug(strings.TrimPrefix(sourceOf(call.Args[0]), "mutant."))
		if !slices.Contains(o.bugs, bug) {
			continue
		}
		literal, ok := call.Args[2].(*ast.FuncLit)
		if !ok {
			return fmt.Errorf("%s: the replacement must be a function literal", o.fset.Position(call.Pos()))
		}
		original, err := o.findFunc(filepath.Dir(path), sourceOf(call.Args[1]))
		if err != nil {
			return fmt.Errorf("%s: %w", o.fset.Position(call.Pos()), err)
		}
		file.Decls = append(file.Decls, substituteFunc(original, literal))
		o.changed[strings.TrimSuffix(path, "_test.go")+".go"] = file
		o.applied = append(o.applied, bug)
	}
	return nil
}

// findFunc returns the declaration of f, T.f or (*T).f in dir, and marks its file as changed.
func (o *overlay) findFunc(dir, name string) (*ast.FuncDecl, error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	for _, entry := range entries {
		path := filepath.Join(dir, entry.Name())
		if filepath.Ext(path) != ".go" || strings.HasSuffix(path, "_test.go") {
			continue
		}
		file := o.changed[path]
		if file == nil {
			if file, err = parser.ParseFile(o.fset, path, nil, parser.ParseComments|parser.SkipObjectResolution); err != nil {
				return nil, err
			}
		}
		for _, decl := range file.Decls {
			if f, ok := decl.(*ast.FuncDecl); ok && funcName(f) == name {
				o.changed[path] = file
				return f, nil
			}
		}
	}
	return nil, fmt.Errorf("%s is not declared in this package, or another bug replaces it", name)
}

func funcName(f *ast.FuncDecl) string {
	if f.Recv == nil {
		return f.Name.Name
	}
	receiver := sourceOf(f.Recv.List[0].Type)
	if strings.HasPrefix(receiver, "*") {
		receiver = "(" + receiver + ")"
	}
	return receiver + "." + f.Name.Name
}

// substituteFunc replaces a function f with a function literal. It renames f to fUnmutated, and
// returns a new declaration of f with the literal's body.
func substituteFunc(original *ast.FuncDecl, literal *ast.FuncLit) *ast.FuncDecl {
	name := original.Name.Name
	original.Name.Name += originalSuffix
	decl, callee := &ast.FuncDecl{Name: ast.NewIdent(name), Type: literal.Type, Body: literal.Body}, name
	params := literal.Type.Params.List
	if original.Recv != nil {
		decl.Recv = &ast.FieldList{List: params[:1]}
		decl.Type = &ast.FuncType{Params: &ast.FieldList{List: params[1:]}, Results: literal.Type.Results}
		if len(params[0].Names) > 0 {
			callee = params[0].Names[0].Name + "." + name
		}
	}
	for node := range ast.Preorder(literal.Body) {
		if call, ok := node.(*ast.CallExpr); ok && sourceOf(call.Fun) == callee {
			call.Fun = &ast.Ident{NamePos: call.Pos(), Name: callee + originalSuffix}
		}
	}
	return decl
}

func (o *overlay) write(dir string) (string, error) {
	replace := map[string]string{}
	for path, file := range o.changed {
		var text bytes.Buffer
		if err := printer.Fprint(&text, o.fset, file); err != nil {
			return "", err
		}
		replace[path] = filepath.Join(dir, fmt.Sprintf("%d_%s", len(replace), filepath.Base(path)))
		if err := os.WriteFile(replace[path], text.Bytes(), 0o600); err != nil {
			return "", err
		}
	}
	text, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		return "", err
	}
	path := filepath.Join(dir, "overlay.json")
	return path, os.WriteFile(path, text, 0o600)
}

// sourceOf returns the text of an expression. It spares the many tests that declare a bug from compiling go/types.
func sourceOf(e ast.Expr) string {
	var text strings.Builder
	_ = printer.Fprint(&text, token.NewFileSet(), e) // a Builder does not fail
	return text.String()
}
