package main

import "testing"

func TestResolveRenames(t *testing.T) {
	t.Chdir("../../..")
	got := resolveRenames("- ./connector.F: func(Examined, cdcd/sink/format.JSON, JSON, other.Examined)")
	if want := "- ./connector.F: func(CheckResult, cdcd/sink/format.Encoder, JSON, other.Examined)"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
