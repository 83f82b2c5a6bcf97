package rest

import (
	"fmt"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strings"
)

// What is cdcd's own in any answer, beside what differences.json has of single ones.

var (
	// named is a property in what is said to be wrong with a configuration.
	named = regexp.MustCompile(`(?:The '|configuration "?)([\w.]+)['":]| (hostname)$`)
	// unreachable is said of database.hostname, in other words.
	unreachable = regexp.MustCompile(`Unable to connect: |Error during connection validation: `)
)

// own takes from a recorded answer, or from one to be compared with it, what cdcd says in
// other words.
func own(r response) response {
	if r.Status == http.StatusInternalServerError { // the client's mistake, which is a 400
		r.Status = http.StatusBadRequest
		r.Body = map[string]any{"error_code": float64(r.Status), "message": "WORDS"}
	}
	switch body := r.Body.(type) {
	case map[string]any:
		r.Body = ownObject(body)
	case []any:
		if at(body, "/0/importance") != nil {
			r.Body = definitions(body, "")
		}
		if at(body, "/0/class") != nil {
			r.Body = plugins(body)
		}
	}
	if allowed, ok := r.Headers["Allow"]; ok { // a set
		methods := strings.Split(allowed, ",")
		slices.Sort(methods)
		r.Headers["Allow"] = strings.Join(methods, ",")
	}
	return r
}

// some are things by name of which cdcd and a real worker have others, too.
type some map[string]any

// plugins are the classes, whatever their version.
func plugins(list []any) some {
	out := some{}
	for _, one := range list {
		out[fmt.Sprint(at(one, "/class"), " ", at(one, "/type"))] = true
	}
	return out
}

func ownObject(body map[string]any) any {
	body, _ = traceless(body).(map[string]any)
	if text, ok := body["message"].(string); ok {
		body["message"] = ownMessage(text)
	}
	if _, ok := body["commit"]; ok {
		body["commit"] = "COMMIT"
	}
	if offsets, ok := body["offsets"].([]any); ok { // the time is for information, and cdcd has none
		for _, one := range offsets {
			if offset, ok := at(one, "/offset").(map[string]any); ok {
				delete(offset, "ts_sec")
			}
		}
	}
	if configs, ok := body["configs"].([]any); ok {
		delete(body, "groups") // those of properties that only one of the two has
		delete(body, "error_count")
		body["configs"] = definitions(configs, "/definition")
	}
	return body
}

// traceless has the reason of a failure replaced, which is a Java exception in a real worker.
func traceless(v any) any {
	switch v := v.(type) {
	case map[string]any:
		out := map[string]any{}
		for name, one := range v {
			out[name] = traceless(one)
			if name == "trace" {
				out[name] = "TRACE"
			}
		}
		return out
	case []any:
		out := make([]any, len(v))
		for i, one := range v {
			out[i] = traceless(one)
		}
		return out
	}
	return v
}

// ownMessage leaves of a refused configuration which properties are wrong: what is said of
// each, and how often, is not Kafka Connect's.
func ownMessage(text string) any {
	if known, _, ok := strings.Cut(text, "available connectors are: "); ok {
		return known
	}
	if done, _, ok := strings.Cut(text, ". However, if this connector manages offsets externally"); ok {
		return done
	}
	if !strings.HasPrefix(text, "Connector configuration is invalid") {
		return text
	}
	var wrong []string
	for line := range strings.Lines(text) {
		if unreachable.MatchString(line) {
			wrong = append(wrong, "database.hostname")
		} else if m := named.FindStringSubmatch(line); m != nil {
			wrong = append(wrong, m[1])
		} else if strings.HasPrefix(line, "Null value") {
			wrong = append(wrong, strings.TrimSpace(line))
		}
	}
	slices.Sort(wrong)
	return slices.Compact(wrong)
}

// otherDefaults are properties that have another default here; see docs/reference/properties.md.
// Key and value converters have one at all, which the worker's configuration gives them in
// Kafka Connect.
var otherDefaults = []string{
	"connector.plugin.version", "custom.sanitize.pattern", "database.ssl.mode", "exactly.once.support", "incremental.snapshot.watermarking.strategy",
	"snapshot.locking.mode", "topic.naming.strategy", "key.converter", "value.converter", "header.converter",
	"key.converter.plugin.version", "value.converter.plugin.version", "header.converter.plugin.version",
}

// definitions leaves of a list what a form needs of each property, and of one that is wrong
// that it is.
func definitions(list []any, pointer string) some {
	out := some{}
	connector := slices.ContainsFunc(list, func(v any) bool { return at(v, pointer+"/name") == "connector.class" })
	for _, one := range list {
		entry, _ := one.(map[string]any)
		if wrong, ok := entry["errors"]; ok && wrong != nil {
			name, _ := entry["name"].(string)
			out[name] = "WRONG"
			continue
		}
		d, _ := at(one, pointer).(map[string]any)
		if d == nil {
			continue
		}
		name, _ := d["name"].(string)
		is := map[string]any{"default": d["default_value"]}
		if d["default_value"] == "" || slices.Contains(otherDefaults, name) {
			is["default"] = nil
		}
		if connector {
			is["importance"], is["group"] = d["importance"], d["group"]
		}
		out[name] = is
	}
	return out
}

// shared leaves of two answers what both have, where each may have more. It is an error to
// have nothing in common.
func shared(a, b any) (any, any) {
	x, ok1 := a.(some)
	y, ok2 := b.(some)
	if v, ok := at(a, "/configs").(some); ok { // a validation
		if w, ok := at(b, "/configs").(some); ok {
			return common(v, w)
		}
	}
	if !ok1 || !ok2 {
		return a, b
	}
	return common(x, y)
}

func common(x, y some) (any, any) {
	both := kept(x, slices.Collect(maps.Keys(y)))
	if len(both) == 0 && len(x)+len(y) > 0 {
		return x, y
	}
	return both, kept(y, slices.Collect(maps.Keys(x)))
}
