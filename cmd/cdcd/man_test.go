package main

import (
	"io"
	"strings"
	"testing"
)

func TestMan(t *testing.T) {
	var page strings.Builder
	if err := run(t.Context(), []string{"man"}, &page, io.Discard); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{
		".TH CDCD 1 ",
		".SS \"cdcd connectors pause CONNECTOR\"\n",
		".TP\n.B \"\\-\\-yes\"\nskip the confirmation\n",
		".nf\n  last ",
	} {
		if !strings.Contains(page.String(), want) {
			t.Errorf("the page lacks %q", want)
		}
	}
	if strings.Contains(page.String(), "cdcd man") {
		t.Error("the page lists a hidden command")
	}
}

func TestRoff_TextStaysText(t *testing.T) {
	got := escapeRoff(".so a.b\n.x\n'y \\n --z…")
	if want := "\\&.so a.b\n\\&.x\n\\(aqy \\en \\-\\-z\\[u2026]"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
