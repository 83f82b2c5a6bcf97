package main

import (
	"context"
	"io"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
)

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
	for line, want := range map[string]string{"connectors pause": "cdcd connectors pause CONNECTOR", "offsets show": "cdcd offsets show CONNECTOR", "archive ls a --connector b": "cdcd archive ls CONNECTOR"} {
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
