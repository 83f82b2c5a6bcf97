package docs

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"github.com/goccy/go-yaml"
)

// curl checks a request against docs/openapi.yaml without sending it. For the host "registry",
// whose API is not ours, it checks only the syntax of the URL and the body.
func (c checker) curl(args []string) error {
	var address string
	for i := 0; i < len(args); i++ {
		switch arg := args[i]; {
		case slices.Contains([]string{"-X", "-H", "-d", "--data", "-u"}, arg):
			i++
		case !strings.HasPrefix(arg, "-"):
			address = arg
		case strings.Trim(arg, "-fsSi") != "" && arg != "--fail-with-body":
			return fmt.Errorf("unknown option %s: add it to curl in internal/test/lint/docs/curl_test.go", arg)
		}
	}
	if address == "@" { // "$@": a function passes on its caller's request
		return nil
	}
	if !strings.Contains(address, "://") {
		address = "http://" + address
	}
	u, err := url.Parse(address)
	if err != nil {
		return err
	}
	method, body := "GET", cmp.Or(flagValue(args, "-d"), flagValue(args, "--data"))
	if body != "" {
		method = "POST"
		if !slices.Contains(args, "Content-Type: application/json") {
			return errors.New("a body needs -H 'Content-Type: application/json'")
		}
		if body != Unknown && body[0] != '@' {
			err = errors.Join(json.Unmarshal([]byte(body), new(any)), c.json(body))
		}
	}
	if err != nil || u.Hostname() == "registry" {
		return err
	}
	return c.route(cmp.Or(flagValue(args, "-X"), method), u.RequestURI())
}

var pathParameter = regexp.MustCompile(`\{\w+\}`)

// route checks a method, a path and the names of its query parameters.
func (c checker) route(method, target string) error {
	u, err := url.Parse(target)
	if err != nil {
		return err
	}
	type parameter struct{ Name string }
	type operation struct{ Parameters []parameter }
	var api struct {
		Paths map[string]struct {
			Parameters                    []parameter
			Get, Post, Put, Patch, Delete *operation
		}
	}
	c.must(yaml.Unmarshal([]byte(c.read("docs/openapi.yaml")), &api))
	for template, p := range api.Paths {
		op := map[string]*operation{"GET": p.Get, "POST": p.Post, "PUT": p.Put, "PATCH": p.Patch, "DELETE": p.Delete}[method]
		if op == nil || !regexp.MustCompile("^"+pathParameter.ReplaceAllString(template, "[^/]+")+"$").MatchString(u.Path) {
			continue
		}
		for name := range u.Query() {
			if !slices.Contains(slices.Concat(p.Parameters, op.Parameters), parameter{name}) {
				return fmt.Errorf("docs/openapi.yaml has no parameter %s for %s %s", name, method, template)
			}
		}
		return nil
	}
	return fmt.Errorf("docs/openapi.yaml has no %s %s", method, u.Path)
}
