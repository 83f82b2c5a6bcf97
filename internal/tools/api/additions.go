package main

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"cdcd/internal/test/suite/released"
)

const (
	releasedPath  = "testdata/released/" + string(released.Last) + "/api.txt"
	additionsPath = "internal/tools/api/additions.txt"
)

// checkAdditions requires that additions.txt lists exactly the names that the last release lacks,
// each with a reason.
func checkAdditions(names []string) error {
	old, err1 := os.ReadFile(releasedPath)
	list, err2 := os.ReadFile(additionsPath)
	if err := errors.Join(err1, err2); err != nil {
		return err
	}
	oldNames := strings.Fields(string(old))
	added := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return slices.Contains(oldNames, name) })
	var errs []error
	listed := map[string]bool{}
	for i, line := range strings.Split(string(list), "\n") {
		words := strings.Fields(line)
		if len(words) == 0 || strings.HasPrefix(words[0], "#") {
			continue
		}
		name, problem := words[0], ""
		switch {
		case listed[name]:
			problem = "is listed twice; remove the entry"
		case !slices.Contains(added, name):
			problem = "is not a new exported name; remove the entry"
		case len(words) == 1:
			problem = "has no reason; add one after the name"
		}
		listed[name] = true
		if problem != "" {
			errs = append(errs, fmt.Errorf("%s:%d: %s %s", additionsPath, i+1, name, problem))
		}
	}
	if unlisted := slices.DeleteFunc(added, func(name string) bool { return listed[name] }); len(unlisted) > 0 {
		errs = append(errs, fmt.Errorf("new exported names since release %s; unexport them, move them to an internal package, or list them with a reason in %s\n%s",
			released.Last, additionsPath, strings.Join(unlisted, "\n")))
	}
	return errors.Join(errs...)
}
