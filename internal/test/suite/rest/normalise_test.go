package rest

import (
	"encoding/json"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// rules are what may differ between two answers: see the README beside them.
type rules struct {
	Headers []string
	Rules   []rule
	Views   map[string]view
}

type rule struct {
	At     string
	Beside string
	Match  string
	To     string
	Set    any
	Null   bool
	Drop   bool
	Sort   bool
	By     string
}

type view struct {
	Keep   []string
	List   string
	If     string
	Fields map[string]string
}

// at returns what a JSON pointer leads to, nil for nothing.
func at(v any, pointer string) any {
	for _, key := range strings.Split(pointer, "/")[1:] {
		switch inner := v.(type) {
		case map[string]any:
			v = inner[strings.NewReplacer("~1", "/", "~0", "~").Replace(key)]
		case []any:
			i, err := strconv.Atoi(key)
			if err != nil || i < 0 || i >= len(inner) {
				return nil
			}
			v = inner[i]
		default:
			return nil
		}
	}
	return v
}

// normalise applies the rules to a body.
func (r rules) normalise(body any) any {
	box := map[string]any{"": body}
	for _, one := range r.Rules {
		one.apply(box, "", strings.Split(one.At, "/")[1:])
	}
	return box[""]
}

// apply changes what a path leads to from in[key].
func (r rule) apply(in map[string]any, key string, path []string) {
	if len(path) == 0 {
		r.change(in, key)
		return
	}
	if path[0] == "**" {
		r.apply(in, key, path[1:])
	}
	inner, store := children(in[key])
	for _, k := range slices.Sorted(maps.Keys(inner)) {
		switch path[0] {
		case "**":
			r.apply(inner, k, path)
		case "*", k:
			r.apply(inner, k, path[1:])
		}
	}
	store(in, key)
}

// children are the values in an object or a list, by key, and how to put them back.
func children(v any) (inner map[string]any, store func(in map[string]any, key string)) {
	list, ok := v.([]any)
	if !ok {
		inner, _ = v.(map[string]any)
		return inner, func(map[string]any, string) {}
	}
	inner = map[string]any{}
	for i, one := range list {
		inner[strconv.Itoa(i)] = one
	}
	return inner, func(map[string]any, string) {
		for i := range list {
			list[i] = inner[strconv.Itoa(i)]
		}
	}
}

func (r rule) change(in map[string]any, key string) {
	v, there := in[key]
	if _, beside := in[r.Beside]; !there || (r.Beside != "" && !beside) {
		return
	}
	text, isText := v.(string)
	list, isList := v.([]any)
	switch {
	case r.Drop:
		delete(in, key)
	case r.Set != nil && (v != nil || r.Null):
		in[key] = r.Set
	case r.Match != "" && isText:
		in[key] = regexp.MustCompile(r.Match).ReplaceAllString(text, r.To)
	case r.Sort && isList:
		slices.SortStableFunc(list, func(a, b any) int { return strings.Compare(r.order(a), r.order(b)) })
	}
}

// order is the text that an item is sorted by.
func (r rule) order(v any) string {
	by := ""
	if r.By != "" {
		by, _ = at(v, r.By).(string)
	}
	return by + "\x00" + compact(v)
}

func compact(v any) string {
	text, err := json.Marshal(v)
	if err != nil {
		return err.Error()
	}
	return string(text)
}

// of returns a part of a body.
func (w view) of(body any) any {
	object, ok := body.(map[string]any)
	if !ok {
		return body
	}
	if w.Keep != nil {
		return kept(object, w.Keep)
	}
	entries, ok := object[w.List].([]any)
	if !ok {
		return body
	}
	out, some := maps.Clone(object), []any{}
	for _, entry := range entries {
		if at(entry, w.If) == nil {
			continue
		}
		fields := map[string]any{}
		for name, pointer := range w.Fields {
			fields[name] = at(entry, pointer)
		}
		some = append(some, fields)
	}
	out[w.List] = some
	return out
}

// kept are the entries of an object that are named.
func kept(object map[string]any, names []string) map[string]any {
	out := map[string]any{}
	for name, value := range object {
		if slices.Contains(names, name) {
			out[name] = value
		}
	}
	return out
}
