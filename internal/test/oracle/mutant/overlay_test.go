package mutant

import (
	"os/exec"
	"path/filepath"
	"testing"
)

func absolute(t *testing.T, path string) string {
	t.Helper()
	path, err := filepath.Abs(path)
	if err != nil {
		t.Fatal(err)
	}
	return path
}

func TestOverlay_ReplacesSelectedFunctions(t *testing.T) {
	root := absolute(t, "testdata/program")
	f := func(want string, bugs ...Bug) {
		t.Helper()
		overlay, err := Overlay(root, t.TempDir(), bugs...)
		if err != nil {
			t.Fatal(err)
		}
		if got, err := exec.Command("go", "run", "-overlay", overlay, root).CombinedOutput(); err != nil || string(got) != want {
			t.Errorf("%v: output %q, error %v, want %q", bugs, got, err, want)
		}
	}
	f("2 11\n")
	f("-2 11\n", Zombie)
	f("-2 110\n", Zombie, Stubborn)
	if _, err := Overlay(root, t.TempDir(), Crashes); err == nil {
		t.Error("a bug without a replacement was accepted")
	}
}

// Most bugs are built only by the long tests.
func TestOverlay_AllBugsAreDeclared(t *testing.T) {
	for _, bug := range []Bug{
		BehindMirror, EarlyState, NoSession, BlindEndTxn, MidCommit, AheadPosition,
		SharedState, MidReconnect, Zombie, Stubborn, AnySession, Crashes,
		OmitChangedRows, ForgetRestore, LossyMirrorAdvice, NewestChain, NoReplayAfterReset, NoReplayAtLeastOnce,
		ResetDropsDefinitions, UnknownTableEndsSnapshot, ResetDropsConditions, RenameEndsSnapshot, SwapEndsBackfill,
	} {
		if _, err := Overlay(absolute(t, "../../../.."), t.TempDir(), bug); err != nil {
			t.Error(err)
		}
	}
}
