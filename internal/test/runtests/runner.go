package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
	"syscall"
	"time"
)

// runner runs go test.
type runner struct {
	options
	dir string   // a temporary directory
	env []string // NAME=value pairs to add to the tests' environment
	out io.Writer
}

// runTier runs the tier's tests. The results are nil if it started none or was
// interrupted.
func (r runner) runTier(ctx context.Context) (*results, error) {
	packages, err := listPackages(ctx, r.patterns)
	if err != nil {
		return nil, err
	}
	earlier, err := readResults(r.results, coreTier, raceTier)
	if err != nil && r.tier == integrationsTier {
		return nil, err
	}
	jobs := r.plan(packages, earlier)
	if r.namesPackages() {
		printOmitted(r.out, packages, jobs)
	}
	if len(jobs) == 0 && len(r.affected) == 0 {
		return nil, errors.New("these packages have no tests in this tier; make test-integrations runs the remaining tests")
	}
	if !hasCCompiler() && slices.ContainsFunc(jobs, func(j job) bool { return j.race }) {
		return nil, errors.New("the race detector needs a C compiler; install gcc or set CC")
	}
	res, failed := r.runJobs(ctx, jobs, filepath.Join(r.results, r.tier))
	if res == nil || ctx.Err() != nil {
		return nil, failed
	}
	printFailures(r.out, res)
	if res.buildFailed {
		failed = errors.New("the build failed")
	}
	if failed != nil && r.rerun {
		failed = r.rerunFailures(ctx, jobs, res)
	}
	return res, errors.Join(failed, r.checkComplete(jobs, res), writeSlowest(r.results))
}

func hasCCompiler() bool {
	_, err := exec.LookPath(cmp.Or(os.Getenv("CC"), "gcc"))
	return err == nil
}

// runJobs tests the packages with and without the race detector at the same time, and saves the
// events in the file with the given base path. It returns results even if tests fail.
func (r runner) runJobs(ctx context.Context, jobs []job, base string) (*results, error) {
	if err := os.MkdirAll(filepath.Dir(base), 0o755); err != nil {
		return nil, err
	}
	file, err := os.Create(base + ".json")
	if err != nil {
		return nil, err
	}
	defer file.Close()
	log := &eventLog{file: file, out: r.out}
	bundled := r.buildBundle(ctx, jobs)
	race := slices.DeleteFunc(slices.Clone(jobs), func(j job) bool { return !j.race })
	plain := slices.DeleteFunc(slices.Clone(jobs), func(j job) bool { return j.race || bundled.Contains(j.ImportPath) })
	raceProcs := r.procs
	if len(plain) > 0 {
		raceProcs = 1
	}
	var running sync.WaitGroup
	var raceErr, bundledErr error
	running.Go(func() { bundledErr = r.runBundled(ctx, bundled, jobs, log) })
	running.Go(func() { raceErr = r.goTest(ctx, race, raceProcs, log) })
	plainErr := r.goTest(ctx, plain, r.procs, log)
	running.Wait()
	res, err := readResults(filepath.Split(base))
	return res, cmp.Or(ctx.Err(), err, raceErr, bundledErr, plainErr)
}

// goTest runs one go test command. The jobs must agree on the race detector.
func (r runner) goTest(ctx context.Context, jobs []job, procs int, log *eventLog) error {
	if len(jobs) == 0 {
		return nil
	}
	wrapper, err := r.wrapperCommand(jobs)
	if err != nil {
		return err
	}
	args := []string{"test", "-json", "-vet=off", "-exec", wrapper, "-p", strconv.Itoa(procs)} // make lint runs go vet
	args, env := append(args, r.testFlags()...), r.testEnv()
	if jobs[0].race {
		args, env = append(args, raceFlags()...), append(env, "CGO_ENABLED=1")
	}
	for _, j := range jobs {
		args = append(args, j.ImportPath)
	}
	cmd := exec.CommandContext(ctx, "go", args...)
	cmd.Env = env
	return runLogged(cmd, syscall.SIGINT, log)
}

// testFlags returns the flags for every test binary.
func (r runner) testFlags() []string {
	return []string{"-test.shuffle=on", "-test.timeout=" + r.timeout.String(), "-test.parallel=" + strconv.Itoa(r.parallel)}
}

// testEnv returns the environment of go test and the test binaries. Fewer garbage collections save
// a quarter of the CPU time with the race detector, which by default also delays each exit by a second.
func (r runner) testEnv() []string {
	return slices.Concat([]string{"GOGC=400", "GORACE=atexit_sleep_ms=10"}, os.Environ(), r.env)
}

// runLogged runs a command that prints test events. The end of its context sends the stop signal.
func runLogged(cmd *exec.Cmd, stop syscall.Signal, log *eventLog) error {
	cmd.Stderr = os.Stderr
	// go test does not forward a signal to the test binaries, so interrupt the whole group.
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, stop) }
	cmd.WaitDelay = 10 * time.Second
	events, err := cmd.StdoutPipe()
	if err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return err
	}
	copyErr := log.copyFrom(events)
	_, _ = io.Copy(io.Discard, events) // after an error, go test must still be able to exit
	if err := cmp.Or(cmd.Wait(), copyErr); err != nil {
		return fmt.Errorf("go test: %w", err)
	}
	return nil
}

// raceFlags returns the build flags for the race detector. Third-party parsers and test-only
// libraries are not instrumented, because they would take most of the compile and run time.
// Inlining is disabled in them (-l), so that the detector still sees the synchronization in the
// packages that they call.
func raceFlags() []string {
	// Every call is expensive here, so override the Makefile and inline all but some large libraries.
	flags := []string{"-race", "-gcflags=all=-dwarf=false"}
	for _, owner := range []string{
		"apache", "aws", "bufbuild", "chromedp", "go-json-experiment", "go-mysql-org", "goccy", "hashicorp",
		"oiweiwei", "prometheus/procfs", "RoaringBitmap", "segmentio", "yuin",
	} {
		flags = append(flags, "-gcflags=github.com/"+owner+"/...=-dwarf=false -l")
	}
	for _, pattern := range []string{
		"encoding/json", "regexp", "strconv", "github.com/pingcap/tidb/pkg/parser/...",
		"github.com/twmb/franz-go/...", "github.com/ory/dockertest/...", "github.com/docker/...",
		"github.com/gogo/...", "google.golang.org/protobuf/...",
	} {
		flags = append(flags, "-gcflags="+pattern+"=-race=false -l")
	}
	return flags
}

// execCommand is the first argument with which go test calls this program to start a test binary.
const execCommand = "exec-test-binary"

// binaryOptions holds the additional flags and environment variables of one test binary.
type binaryOptions struct{ Flags, Env []string }

// wrapperCommand returns the value for go test's -exec flag. go test passes the same flags to
// every package, so this program adds each job's own flags in [execTestBinary].
func (r runner) wrapperCommand(jobs []job) (string, error) {
	byDir := map[string]binaryOptions{}
	for _, j := range jobs {
		dir, err := filepath.EvalSymlinks(j.Dir)
		if err != nil {
			return "", err
		}
		// The race detector's cgo setting must not apply to the programs that a test builds.
		o := binaryOptions{Flags: j.flags, Env: []string{"CGO_ENABLED=" + os.Getenv("CGO_ENABLED")}}
		if j.isSuite() { // its cdcd processes would inherit the setting of testEnv
			o.Env = append(o.Env, "GOGC="+os.Getenv("GOGC"))
		}
		byDir[dir] = o
	}
	self, err := os.Executable()
	if err != nil {
		return "", err
	}
	file, err := os.CreateTemp(r.dir, "options")
	if err != nil {
		return "", err
	}
	err = errors.Join(json.NewEncoder(file).Encode(byDir), file.Close())
	return fmt.Sprintf("'%s' %s '%s'", self, execCommand, file.Name()), err
}

// execTestBinary replaces this process with a test binary. It adds the options that the file lists
// for the working directory, which is the package's directory.
func execTestBinary(optionsFile string, command []string) error {
	text, err := os.ReadFile(optionsFile)
	if err != nil {
		return err
	}
	var byDir map[string]binaryOptions
	if err := json.Unmarshal(text, &byDir); err != nil {
		return err
	}
	dir, err := syscall.Getwd() // unlike os.Getwd, it returns no symbolic links
	if err != nil {
		return err
	}
	o, ok := byDir[dir]
	if !ok {
		return fmt.Errorf("no options for the package in %s", dir)
	}
	return syscall.Exec(command[0], append(command, o.Flags...), append(o.Env, os.Environ()...))
}
