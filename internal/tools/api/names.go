package main

import (
	"context"
	"go/importer"
	"go/token"
	"go/types"
	"io"
	"maps"
	"os"
	"slices"
	"strings"
)

// listNames returns the sorted exported names of the module in the working directory, such as
// sink/kafka.Config.Brokers.
func listNames(ctx context.Context) ([]string, error) {
	paths, err := runCommand(ctx, "go", "list", "-f", `{{if and .GoFiles (ne .Name "main")}}{{.ImportPath}}{{end}}`, "./...")
	if err != nil {
		return nil, err
	}
	public := slices.DeleteFunc(strings.Fields(paths), func(path string) bool { return !isPublic(path) })
	exports, err := runCommand(ctx, append([]string{"go", "list", "-export", "-f", "{{.ImportPath}} {{.Export}}"}, public...)...)
	if err != nil {
		return nil, err
	}
	names := nameSet{}
	for line := range strings.Lines(exports) {
		path, file, _ := strings.Cut(strings.TrimSpace(line), " ")
		open := func(string) (io.ReadCloser, error) { return os.Open(file) }
		pkg, err := importer.ForCompiler(token.NewFileSet(), "gc", open).Import(path)
		if err != nil {
			return nil, err
		}
		for _, name := range pkg.Scope().Names() {
			names.addObject(strings.TrimPrefix(path, "cdcd/"), pkg.Scope().Lookup(name), nil)
		}
	}
	return slices.Sorted(maps.Keys(names)), nil
}

// isPublic reports whether a package belongs to this module, and is outside internal and clients.
func isPublic(path string) bool {
	path += "/"
	return strings.HasPrefix(path, "cdcd/") && !strings.HasPrefix(path, "cdcd/clients/") && !strings.Contains(path, "/internal/")
}

// nameSet collects exported names. In its methods, parents lists the enclosing types, to end cycles.
type nameSet map[string]bool

func (s nameSet) addObject(prefix string, o types.Object, parents []types.Type) {
	if !o.Exported() {
		return
	}
	name := prefix + "." + o.Name()
	s[name] = true
	if _, ok := o.(*types.TypeName); ok {
		s.addMembers(name, o.Type(), parents)
	} else {
		s.addUnnamed(name, o.Type(), parents)
	}
}

// addMembers adds the fields and methods of t, including the promoted ones.
func (s nameSet) addMembers(prefix string, t types.Type, parents []types.Type) {
	t = dereference(t)
	if slices.Contains(parents, t) {
		return
	}
	parents = append(slices.Clip(parents), t)
	for _, name := range listSelectors(t, map[types.Type]bool{}) {
		if member, _, _ := types.LookupFieldOrMethod(t, true, nil, name); member != nil {
			s.addObject(prefix, member, parents)
		}
	}
	for _, part := range listParts(t.Underlying()) {
		s.addUnnamed(prefix, part, parents)
	}
}

// addUnnamed adds the members of the anonymous and unexported types in t, which a caller can use
// without naming the type.
func (s nameSet) addUnnamed(prefix string, t types.Type, parents []types.Type) {
	if named, ok := dereference(t).(*types.Named); ok {
		for argument := range named.TypeArgs().Types() {
			s.addUnnamed(prefix, argument, parents)
		}
		if o := named.Obj(); o.Exported() || o.Pkg() == nil || !isPublic(o.Pkg().Path()) {
			return
		}
	}
	s.addMembers(prefix, t, parents)
}

// listSelectors returns the names of the methods and fields of t and its embedded types. Some may
// be ambiguous.
func listSelectors(t types.Type, seen map[types.Type]bool) (names []string) {
	if seen[t] {
		return nil
	}
	seen[t] = true
	for _, receiver := range []types.Type{t, types.NewPointer(t)} {
		for method := range types.NewMethodSet(receiver).Methods() {
			names = append(names, method.Obj().Name())
		}
	}
	if s, ok := t.Underlying().(*types.Struct); ok {
		for field := range s.Fields() {
			names = append(names, field.Name())
			if field.Embedded() {
				names = append(names, listSelectors(dereference(field.Type()), seen)...)
			}
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// listParts returns the types of the keys, elements, parameters and results of t.
func listParts(t types.Type) (parts []types.Type) {
	switch t := t.(type) {
	case *types.Map:
		return []types.Type{t.Key(), t.Elem()}
	case interface{ Elem() types.Type }:
		return []types.Type{t.Elem()}
	case *types.Signature:
		for _, tuple := range []*types.Tuple{t.Params(), t.Results()} {
			for v := range tuple.Variables() {
				parts = append(parts, v.Type())
			}
		}
	}
	return parts
}

// dereference resolves aliases and pointers.
func dereference(t types.Type) types.Type {
	t = types.Unalias(t)
	if p, ok := t.(*types.Pointer); ok {
		return dereference(p.Elem())
	}
	return t
}
