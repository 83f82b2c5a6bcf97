package main

import (
	"go/parser"
	"go/token"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"cdcd/internal/test/env/tier"
)

const suitePackage = "cdcd/internal/test/runtests/testdata/suite"

// TestMain lets the test binary act as the wrapper that the runner passes to go test.
func TestMain(m *testing.M) {
	if len(os.Args) > 1 && os.Args[1] == execCommand {
		main()
	}
	m.Run()
}

func suiteRunner(t *testing.T) runner {
	t.Helper()
	o := options{tier: coreTier, results: t.TempDir(), procs: 1, parallel: 2, timeout: time.Minute, patterns: []string{suitePackage}}
	return runner{options: o, dir: t.TempDir(), out: io.Discard}
}

func mustList(t *testing.T, patterns ...string) []testPackage {
	t.Helper()
	packages, err := listPackages(t.Context(), patterns)
	if err != nil {
		t.Fatal(err)
	}
	return packages
}

func mustParse(t *testing.T, events string) *results {
	t.Helper()
	dir := t.TempDir()
	writeFile(t, filepath.Join(dir, "events.json"), events)
	r, err := readResults(dir, "events")
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func TestRunTier_EachTestRunsOnce(t *testing.T) {
	tier.Slow(t)
	r := suiteRunner(t)
	r.patterns = []string{"./testdata/tiers"}
	expect := func(name, env, program, wantErr string, want ...string) {
		t.Helper()
		r.tier, r.env = name, []string{tier.IntegrationsEnv + "=" + env, "TIERS_PROGRAM=" + program}
		res, err := r.runTier(t.Context())
		checkError(t, err, wantErr)
		var got []string
		for id, outcome := range res.outcomes {
			if id.name != "" {
				got = append(got, id.name+" "+outcome)
			}
		}
		slices.Sort(got)
		if !slices.Equal(got, want) {
			t.Errorf("%s: -want +got:\n%s", name, cmp.Diff(want, got))
		}
	}
	expect(coreTier, "0", "absent", "",
		"TestServers pass", "TestServers/core_(1.0) pass", "TestServers/other deferred", "TestSlow deferred", "TestUnit pass")
	expect(integrationsTier, "1", "sh", "", "TestServers pass", "TestServers/other pass", "TestSlow pass")
	expect(integrationsTier, "1", "absent", "not available on this machine: no absent:\n    cdcd/internal/test/runtests/testdata/tiers TestServers/other",
		"TestServers pass", "TestServers/other unavailable", "TestSlow pass")
	expect(integrationsTier, "0", "sh", "a test with sh runs in a later tier:\n    cdcd/internal/test/runtests/testdata/tiers TestServers/other",
		"TestServers pass", "TestServers/other deferred", "TestSlow pass")
	r.only = "TestMisspelled"
	expect(coreTier, "1", "sh", `no test named "TestMisspelled" ran`)
	if text, err := os.ReadFile(filepath.Join(r.results, "slowest")); !strings.Contains(string(text), "testdata/tiers") {
		t.Errorf("slowest packages: %q (%v)", text, err)
	}
}

func TestRunTier_Affected(t *testing.T) {
	r := suiteRunner(t)
	r.patterns, r.affected = []string{"cdcd/retry", "cdcd/digits/..."}, []string{"./digits"}
	if jobs := r.plan(mustList(t, r.patterns...), nil); len(jobs) != 1 || jobs[0].ImportPath != "cdcd/digits" {
		t.Errorf("got jobs %+v, want only digits", jobs)
	}
	r.tier = raceTier // digits has no tests in it
	_, err := r.runTier(t.Context())
	checkError(t, err, "")
}

func TestPlan_NamedPackages(t *testing.T) {
	o := options{tier: raceTier, patterns: []string{"cdcd/digits", "cdcd/internal/test/suite/e2e"}}
	packages := mustList(t, o.patterns...)
	jobs := o.plan(packages, nil)
	if len(jobs) != 1 || jobs[0].ImportPath != "cdcd/digits" || !jobs[0].race {
		t.Errorf("got jobs %+v, want digits with the race detector", jobs)
	}
	var out strings.Builder
	printOmitted(&out, packages, jobs)
	if want := "skip          cdcd/internal/test/suite/e2e: run it with make test-integrations PKGS=cdcd/internal/test/suite/e2e\n"; out.String() != want {
		t.Errorf("got %q, want %q", out.String(), want)
	}
}

func TestPlan_CombinationRunsInFullAfterRace(t *testing.T) {
	earlier := mustParse(t, `{"Action":"pass","Package":"`+combinationPackage+`"}`)
	jobs := options{tier: integrationsTier}.plan(mustList(t, combinationPackage), earlier)
	if len(jobs) != 1 || jobs[0].race || len(jobs[0].flags) > 0 {
		t.Errorf("got jobs %+v, want all tests without the race detector", jobs)
	}
}

func TestPlan_Repository(t *testing.T) {
	packages := mustList(t, "cdcd/...")
	planned := func(tier string) map[string]job {
		jobs := map[string]job{}
		for _, j := range (options{tier: tier, patterns: []string{"./..."}}).plan(packages, mustParse(t, "")) {
			jobs[strings.TrimPrefix(j.ImportPath, "cdcd/")] = j
		}
		return jobs
	}
	race := planned(raceTier)
	for name, want := range map[string]bool{
		"connector": true, "internal/archive": true, "internal/archive/archiver": true, "internal/verify": true,
		"sink/target": true, "digits": false, "internal/test/suite/e2e": false,
	} {
		if race[name].race != want {
			t.Errorf("%s runs with the race detector: %v, want %v", name, !want, want)
		}
	}
	core := planned(coreTier)
	for pkg := range mainJob() {
		if len(core[strings.TrimPrefix(pkg, "cdcd/")].required) == 0 {
			t.Errorf("make test omits the main job in %s", pkg)
		}
	}
	for name, want := range map[string]bool{"binlog": true, "internal/test/lint/layers": true, "internal/test/oracle/model": false} {
		if _, got := core[name]; got != want {
			t.Errorf("make test includes %s: %v, want %v", name, got, want)
		}
	}
	for _, p := range packages {
		name := strings.TrimPrefix(p.ImportPath, "cdcd/")
		isProduct := !strings.HasPrefix(name, "internal/test/") && !strings.HasPrefix(name, "internal/tools/")
		if isProduct && !slices.Equal(core[name].flags, []string{"-test.short"}) {
			t.Errorf("make test omits unit tests of %s", name)
		}
	}
	if got := len(planned(integrationsTier)); got != len(packages) {
		t.Errorf("without earlier results, the last tier has %d packages, want %d", got, len(packages))
	}
}

func TestCheckComplete(t *testing.T) {
	r := mustParse(t, `{"Action":"pass","Package":"p"} {"Action":"pass","Package":"p","Test":"TestA"} {"Action":"skip","Package":"p","Test":"TestB"}`)
	for name, want := range map[string]string{"TestA": "", "TestB": "required by the main job:\n    p TestB", "TestRenamed": "main job:\n    p TestRenamed"} {
		checkError(t, options{}.checkComplete([]job{{testPackage: testPackage{ImportPath: "p"}, required: []string{name}}}, r), want)
	}
	checkError(t, options{}.checkComplete([]job{{testPackage: testPackage{ImportPath: "q"}}}, r), "go test ended early:\n    q")
}

func TestReadResults_TruncatedFile(t *testing.T) {
	dir := t.TempDir()
	writeFile(t, filepath.Join(dir, "core.json"), `{"Action":"sta`)
	_, err := readResults(dir, coreTier)
	checkError(t, err, "unexpected EOF")
}

func TestStartsGoroutines(t *testing.T) {
	for body, want := range map[string]bool{
		"go f()": true, "group.Go(f)": true, "context.AfterFunc(ctx, f)": true, "httptest.NewServer(h)": true, "kafkatest.Fake(t)": true,
		"f() // go f()": false, `print("go f()")`: false,
	} {
		file, err := parser.ParseFile(token.NewFileSet(), "", "package p; func g() {\n"+body+"\n}", 0)
		if err != nil {
			t.Fatal(err)
		}
		if got := startsGoroutines(file); got != want {
			t.Errorf("%s: got %v, want %v", body, got, want)
		}
	}
}
