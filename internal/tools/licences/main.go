// Command licences prints the licences and notices of all modules linked into cdcd, which must
// be distributed with the binary. Run it in the root of the repository. The optional argument
// is the binary's platform, such as darwin/arm64; the default is this machine's.
package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	if err := run(ctx, os.Args[1:], os.Stdout); err != nil {
		fmt.Fprintln(os.Stderr, "licences:", err)
		stop()
		os.Exit(1) //nolint:gocritic // stop, the only deferred call, has already run
	}
}

func run(ctx context.Context, args []string, w io.Writer) error {
	goos, goarch := runtime.GOOS, runtime.GOARCH
	if len(args) > 0 {
		goos, goarch, _ = strings.Cut(args[0], "/")
	}
	if len(args) > 1 || goos == "" || goarch == "" {
		return errors.New("usage: licences [GOOS/GOARCH]")
	}
	packages, err := listLinkedPackages(ctx, goos, goarch)
	if err != nil {
		return err
	}
	texts, err := collectLicences(packages)
	if err != nil {
		return err
	}
	_, err = w.Write(formatDocument(texts))
	return err
}

// pkg is a package as go list prints it.
type pkg struct {
	Dir      string
	Standard bool
	Module   *struct {
		Path, Version, Dir string
		Main               bool
		Replace            struct{ Path string }
	}
}

// listLinkedPackages returns the third-party packages linked into a platform's binary.
func listLinkedPackages(ctx context.Context, goos, goarch string) ([]pkg, error) {
	cmd := exec.CommandContext(ctx, "go", "list", "-deps", "-json=Dir,Standard,Module", "./cmd/cdcd")
	cmd.Env = append(os.Environ(), "GOOS="+goos, "GOARCH="+goarch, "CGO_ENABLED=0")
	cmd.Stderr = os.Stderr
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("list the packages: %w", err)
	}
	var all []pkg
	for d := json.NewDecoder(bytes.NewReader(out)); ; {
		var p pkg
		switch err := d.Decode(&p); {
		case errors.Is(err, io.EOF):
			return all, nil
		case err != nil:
			return nil, fmt.Errorf("parse the output of go list: %w", err)
		case !p.Standard && !p.Module.Main && !strings.HasPrefix(p.Module.Replace.Path, "./internal/unlinked/"):
			all = append(all, p)
		}
	}
}

var legal = regexp.MustCompile(`(?i)^(licen[cs]e|copying|notice)`)

// collectLicences maps each licence or notice text to the modules that contain it. It searches
// each package's directory and its parents within the module. A module without such a file is
// an error.
func collectLicences(packages []pkg) (map[string][]string, error) {
	texts := map[string][]string{}
	licensed := map[string]bool{}
	seen := map[string]bool{}
	for _, p := range packages {
		module := p.Module.Path + " " + p.Module.Version
		for dir := p.Dir; strings.HasPrefix(dir, p.Module.Dir) && !seen[dir]; dir = filepath.Dir(dir) {
			seen[dir] = true
			found, err := legalTexts(dir)
			if err != nil {
				return nil, err
			}
			for _, text := range found {
				texts[text] = append(texts[text], module)
			}
			licensed[module] = licensed[module] || len(found) > 0
		}
	}
	for module, hasLicence := range licensed {
		if !hasLicence {
			return nil, fmt.Errorf("%s has no licence", module)
		}
	}
	return texts, nil
}

// legalTexts reads the licences and notices in a directory.
func legalTexts(dir string) (texts []string, err error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	for _, e := range entries {
		if e.IsDir() || !legal.MatchString(e.Name()) || filepath.Ext(e.Name()) == ".go" {
			continue
		}
		text, err := os.ReadFile(filepath.Join(dir, e.Name()))
		if err != nil {
			return nil, err
		}
		texts = append(texts, strings.TrimSpace(strings.ReplaceAll(string(text), "\r\n", "\n")))
	}
	return texts, nil
}

func formatDocument(texts map[string][]string) []byte {
	var b bytes.Buffer
	b.WriteString(`cdcd is licensed under the Apache License 2.0; see LICENSE. Its binary also contains the
modules below and Go's standard library, which has the same licence as golang.org/x/text.
Each text applies to the modules listed above it. To get the source of a module, run
"go mod download MODULE@VERSION".
`)
	for text, modules := range texts {
		slices.Sort(modules)
		texts[text] = slices.Compact(modules)
	}
	order := slices.SortedFunc(maps.Keys(texts), func(a, b string) int {
		return strings.Compare(texts[a][0]+a, texts[b][0]+b)
	})
	for _, text := range order {
		fmt.Fprintf(&b, "\n%s\n%s\n\n%s\n", strings.Repeat("=", 80), strings.Join(texts[text], "\n"), text)
	}
	return b.Bytes()
}
