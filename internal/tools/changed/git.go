package main

import (
	"context"
	"fmt"
	"os/exec"
	"strings"
)

func defaultBase(ctx context.Context) string {
	upstream, err := runGit(ctx, "rev-parse", "--abbrev-ref", "main@{upstream}")
	if err != nil {
		return "main"
	}
	return strings.TrimSpace(upstream)
}

// listChanges returns the files that differ from the common ancestor of HEAD and base, including
// untracked ones. A renamed file appears with both names.
func listChanges(ctx context.Context, base string) ([]string, error) {
	tracked, err := runGit(ctx, "diff", "-z", "--name-only", "--no-renames", "--merge-base", "--end-of-options", base, "--")
	if err != nil {
		return nil, fmt.Errorf("%w; set BASE to a branch or commit", err)
	}
	untracked, err := runGit(ctx, "ls-files", "-z", "--others", "--exclude-standard")
	return strings.FieldsFunc(tracked+untracked, func(r rune) bool { return r == 0 }), err
}

func runGit(ctx context.Context, args ...string) (string, error) {
	var stderr strings.Builder
	cmd := exec.CommandContext(ctx, "git", args...)
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("git %s: %w: %s", args[0], err, strings.TrimSpace(stderr.String()))
	}
	return string(out), nil
}
