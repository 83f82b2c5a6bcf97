package property

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os/exec"
	"slices"
	"strings"
	"time"
)

// programTimeout limits how long a program may take to print a secret.
const programTimeout = 10 * time.Second

// runProgram resolves ${exec:/path/to/program arguments} to the program's output, without
// trailing newlines. Arguments are split at whitespace, and no shell is used. The program must
// be on the allowlist, or any user who can change a connector could run arbitrary commands.
// Standard error is discarded because it may contain secrets.
func runProgram(command string, allowed []string) (string, error) {
	words := strings.Fields(command)
	if len(words) == 0 || !slices.Contains(allowed, words[0]) {
		return "", errors.New("cdcd.yaml does not allow the program; add its path to secrets.programs")
	}
	ctx, cancel := context.WithTimeout(context.Background(), programTimeout) //nolint:forbidigo // the callers have no context
	defer cancel()
	cmd := exec.CommandContext(ctx, words[0], words[1:]...) //nolint:gosec // the program is on the allowlist
	cmd.WaitDelay = time.Second                             // limit the wait for child processes that keep stdout open
	var out limitedOutput
	cmd.Stdout = &out
	switch err := cmd.Run(); {
	case out.exceeded:
		return "", errResolvedLimit
	case errors.Is(err, fs.ErrNotExist), errors.Is(err, fs.ErrPermission):
		return "", err
	case err != nil:
		if ctx.Err() != nil {
			err = fmt.Errorf("the program timed out after %s", programTimeout)
		}
		return "", fmt.Errorf("%w: %w", errUnavailable, err)
	}
	return strings.TrimRight(out.buffer.String(), "\r\n"), nil
}
