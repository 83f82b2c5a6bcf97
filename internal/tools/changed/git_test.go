package main

import (
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
)

func TestListChanges(t *testing.T) {
	t.Chdir(t.TempDir())
	t.Setenv("GIT_CONFIG_GLOBAL", os.DevNull)
	const script = `
		unset $(git rev-parse --local-env-vars)
		commit() { git add . && git -c user.name=a -c user.email=a@example.com commit -m a; }
		git init -b main
		for name in same edited deleted old; do echo $name >$name; done
		echo ignored >.gitignore; commit; git branch work
		touch only-on-main; commit
		git switch work; git mv old renamed; commit
		touch staged ignored 'untracked é'; git add staged; rm deleted; echo >edited`
	if out, err := exec.Command("sh", "-ec", script).CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	got, err := listChanges(t.Context(), defaultBase(t.Context()))
	want := []string{"deleted", "edited", "old", "renamed", "staged", "untracked é"}
	if err != nil || !slices.Equal(got, want) {
		t.Errorf("got %q (%v), want %q", got, err, want)
	}
	for _, base := range []string{"absent", "same", "--cached"} {
		if _, err := listChanges(t.Context(), base); err == nil || !strings.Contains(err.Error(), "set BASE") {
			t.Errorf("base %s: got %v, want an error that names BASE", base, err)
		}
	}
}
