package main

import "testing"

func TestResolveRenames(t *testing.T) {
	t.Chdir("../../..")
	got := resolveRenames("- ./connector.F: func(Examined, cdcd/sink/format.JSON, JSON, other.Examined, cdcd/internal/base/java.Matcher)")
	if want := "- ./connector.F: func(CheckResult, cdcd/sink/format.Encoder, JSON, other.Examined, cdcd/internal/java.Matcher)"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
