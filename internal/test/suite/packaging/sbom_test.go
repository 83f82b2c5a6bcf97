package packaging

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"net/url"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/santhosh-tekuri/jsonschema/v6"
)

// checkSBOM compares an SBOM with the binary and the licences that are installed in prefix.
func checkSBOM(t *testing.T, path, prefix string) {
	t.Helper()
	if err := compileCycloneDXSchema(t).Validate(readJSON[any](t, path)); err != nil {
		t.Error(err)
	}
	type component struct {
		Name, Version, PURL string
		Hashes              []struct{ Content string }
	}
	bom := readJSON[struct {
		Metadata   struct{ Component component }
		Components []component
	}](t, path)
	digest := fmt.Sprintf("%x", sha256.Sum256([]byte(read(t, prefix, "bin/cdcd"))))
	if got := bom.Metadata.Component.Hashes; len(got) != 1 || got[0].Content != digest {
		t.Errorf("the SBOM has the hashes %v, want %s", got, digest)
	}
	var modules, replacements []string
	for _, c := range bom.Components {
		if c.PURL == "" {
			replacements = append(replacements, c.Name)
			continue
		}
		modules = append(modules, c.Name+" "+c.Version)
		if purl, _ := url.PathUnescape(c.PURL); purl != "pkg:golang/"+c.Name+"@"+c.Version {
			t.Errorf("%s %s has the package URL %s", c.Name, c.Version, c.PURL)
		}
	}
	if diff := cmp.Diff([]string{"cdcd/internal/unlinked/athenz", "cdcd/internal/unlinked/avro"}, replacements); diff != "" {
		t.Errorf("components without a package URL (-want +got):\n%s", diff)
	}

	// The licences are an independent list, because they come from the sources.
	want := regexp.MustCompile(`(?m)^\S+/\S+ v\d\S+$`).FindAllString(read(t, prefix, "share/doc/cdcd/licences.txt"), -1)
	want = append(want, "stdlib "+strings.TrimPrefix(runtime.Version(), "go"))
	// The tests' own binary is built with cgo, which adds this module.
	modules = slices.DeleteFunc(modules, func(m string) bool { return strings.HasPrefix(m, "github.com/DataDog/zstd ") })
	slices.Sort(want)
	slices.Sort(modules)
	if diff := cmp.Diff(slices.Compact(want), modules); diff != "" {
		t.Errorf("modules (-licences.txt +SBOM):\n%s", diff)
	}
}

// compileCycloneDXSchema loads the official schema from the library's module.
func compileCycloneDXSchema(t *testing.T) *jsonschema.Schema {
	t.Helper()
	const base = "http://cyclonedx.org/schema/" // only an identifier
	dir := strings.TrimSpace(run(t, checkout, "go", "list", "-m", "-f", "{{.Dir}}", "github.com/CycloneDX/cyclonedx-go"))
	c := jsonschema.NewCompiler()
	for _, name := range []string{"bom-1.6", "spdx", "jsf-0.82"} {
		if err := c.AddResource(base+name+".schema.json", readJSON[any](t, only(t, dir, "schema", name+".schema*.json"))); err != nil {
			t.Fatal(err)
		}
	}
	schema, err := c.Compile(base + "bom-1.6.schema.json")
	if err != nil {
		t.Fatal(err)
	}
	return schema
}

func readJSON[T any](t *testing.T, path string) (v T) {
	t.Helper()
	if err := json.Unmarshal([]byte(read(t, path)), &v); err != nil {
		t.Fatalf("%s: %v", path, err)
	}
	return v
}
