package main

import (
	"bufio"
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/fetch"
	"cdcd/internal/test/env/wait"
	"cdcd/internal/test/lint/docs"
)

// readOnly matches the commands that may be repeated until their output is complete.
var readOnly = regexp.MustCompile(`^(events|cdcd status)\b.*\n$`)

// TestTutorial types each shell block of the tutorial into one shell. Its output must equal the
// block that follows it, or be empty if that is another shell block.
func TestTutorial(t *testing.T) {
	page, err := os.ReadFile("../../../docs/guides/tutorial.md")
	if err != nil {
		t.Fatal(err)
	}
	blocks := docs.Parse(page).Blocks
	if len(blocks) < 2 || blocks[0].Text != "make tutorial\n" {
		t.Fatal("the tutorial must start with make tutorial")
	}
	run := startShell(t)
	for blocks = blocks[1:]; len(blocks) > 0; {
		command, want := blocks[0], ""
		if blocks = blocks[1:]; len(blocks) > 0 && blocks[0].Language != "sh" {
			want, blocks = blocks[0].Text, blocks[1:]
		}
		var got string
		wait.Within(wait.Timeout, func() bool {
			got = run(command.Text)
			return matches(got, want) || !readOnly.MatchString(command.Text)
		})
		if !matches(got, want) {
			t.Fatalf("line %d: %sgot:\n%swant:\n%slog:\n%s", command.Line, command.Text, got, want, run("cat cdcd.log"))
		}
		if strings.HasPrefix(command.Text, "cdcd init") { // a concurrent test may choose the same ports
			run(fmt.Sprintf("sed -i 's/listen: .*:8...$/listen: %s/; s/listen: .*:7...$/listen: %s/' cdcd.yaml", daemontest.Address(t), daemontest.Address(t)))
		}
	}
}

// matches compares output with its printed form. "…" stands for a part of a line that varies, or
// for any lines if it is alone. The width of a table's columns is ignored.
func matches(got, printed string) bool {
	pattern := strings.NewReplacer("\n…\n", "\n(?s:.*)", "…", ".+").Replace(regexp.QuoteMeta(printed))
	pattern = regexp.MustCompile(`  +`).ReplaceAllString(pattern, "  +")
	return regexp.MustCompile("^" + pattern + "$").MatchString(got)
}

// startShell returns a function that runs commands in the shell of make tutorial. It returns their
// output, with a line for each command that failed.
func startShell(t *testing.T) func(commands string) string {
	t.Helper()
	fetch.Command(t, "jq")
	fetch.Command(t, "kcat")
	must := func(err error) {
		if err != nil {
			t.Fatal(err)
		}
	}
	var s sandbox
	t.Cleanup(func() { must(s.close()) })
	fetch.Require(t, s.start(t.Context(), t.Logf))
	shell, err := s.newShell(t.Context())
	fetch.Require(t, err)
	input, err := shell.StdinPipe()
	must(err)
	output, w, err := os.Pipe()
	must(err)
	defer w.Close()
	shell.Stdout, shell.Stderr = w, w
	must(shell.Start())
	t.Cleanup(func() {
		_ = shell.Wait() // the end of the test's context hangs up the shell
		must(output.Close())
	})
	_, err = fmt.Fprintln(input, `set -o pipefail; trap 'echo "exit status $?"' ERR`)
	must(err)
	reader := bufio.NewReader(output)
	jobNotice := regexp.MustCompile(`.*: line \d+: +\d+ Killed .*\n`)
	return func(commands string) string {
		must(output.SetReadDeadline(time.Now().Add(wait.Timeout)))
		_, err := fmt.Fprintf(input, "%s\nprintf '\\0'\n", commands)
		must(err)
		text, err := reader.ReadString(0)
		if err != nil {
			t.Fatalf("%s%s%v", commands, text, err)
		}
		return jobNotice.ReplaceAllString(strings.TrimSuffix(text, "\x00"), "")
	}
}
