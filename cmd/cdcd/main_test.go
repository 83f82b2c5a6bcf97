package main

import (
	"context"
	"errors"
	"io"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"cdcd/internal/test/lint/docs"
)

func TestHelp_EveryCommandHasValidExamples(t *testing.T) {
	for queue := []*cobra.Command{rootCommand()}; len(queue) > 0; queue = append(queue[1:], queue[0].Commands()...) {
		path := queue[0].CommandPath()
		examples, err := docs.Commands(queue[0].Example)
		if err != nil || len(examples) == 0 {
			t.Errorf("%s has no example: %v", path, err)
		}
		for _, example := range examples {
			cmd, args, err := rootCommand().Find(example.Args[1:])
			err = errors.Join(err, cmd.ParseFlags(args), cmd.ValidateArgs(cmd.Flags().Args()), cmd.ValidateRequiredFlags(), cmd.ValidateFlagGroups())
			if err != nil || !strings.HasPrefix(cmd.CommandPath(), path) {
				t.Errorf("%s: invalid example %q: %v", path, example.Args, err)
			}
		}
	}
}

func TestVersion_FlagAndCommand(t *testing.T) {
	for _, arg := range []string{"version", "--version"} {
		var out strings.Builder
		if err := run(t.Context(), []string{arg}, &out, &out); err != nil || out.String() != versionLine() {
			t.Errorf("cdcd %s: %q, %v", arg, &out, err)
		}
	}
}

func TestChooseConfig(t *testing.T) {
	f := folder{t: t, path: t.TempDir()}
	local, system := filepath.Join(f.path, "local"), filepath.Join(f.path, "system")
	for _, step := range []struct{ create, want string }{{"other", local}, {"system", system}, {"local", local}} {
		f.write(step.create, "")
		if got := chooseConfig(local, system); got != step.want {
			t.Errorf("after creating %s: got %s, want %s", step.create, got, step.want)
		}
	}
}

func TestDev_SnapshotAndFormat(t *testing.T) {
	f := devFlags{source: sourceFlags{dsn: "mysql://u@db", tables: "shop.t"}, format: formatFlag{text: "json"}}
	expect := func(mode, schemas string) {
		t.Helper()
		props, err := f.properties()
		if err != nil || props["snapshot.mode"] != mode || props["key.converter.schemas.enable"] != schemas || props["value.converter.schemas.enable"] != schemas {
			t.Errorf("got %v, %v; want snapshot.mode=%s, schemas.enable=%s", props, err, mode, schemas)
		}
	}
	expect("no_data", "false")
	f.snapshot, f.format.text = true, "json schemas.enable=true"
	expect("initial", "true")
	f.format.text = pretty
	if _, err := f.properties(); err == nil {
		t.Error("--format pretty was accepted")
	}
}

func TestArgs_ErrorShowsUsage(t *testing.T) {
	for line, want := range map[string]string{"connectors pause": "cdcd connectors pause NAME", "offsets show shop": "cdcd offsets show --connector NAME"} {
		if err := run(t.Context(), strings.Fields(line), io.Discard, io.Discard); err == nil || exitCode(err) != 1 || !strings.Contains(err.Error(), "usage: "+want) {
			t.Errorf("cdcd %s: %v", line, err)
		}
	}
}

func TestConfirm_Canceled(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	silent, _ := io.Pipe()
	defer silent.Close()
	cmd := offsetsResetCommand()
	cmd.SetContext(ctx)
	cmd.SetIn(silent)
	cmd.SetOut(io.Discard)
	if err := confirm(cmd, false, "shop"); err == nil {
		t.Error("a canceled prompt confirmed the change")
	}
}

func TestStartBroker_UsesHost(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("needs a second loopback address")
	}
	broker, err := startBroker("127.0.0.2:0")
	if err != nil {
		t.Fatal(err)
	}
	defer broker.Close()
	if got := broker.ListenAddrs()[0]; !strings.HasPrefix(got, "127.0.0.2:") {
		t.Errorf("the broker listens on %s", got)
	}
}
