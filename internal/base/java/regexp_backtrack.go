package java

import (
	"errors"
	"fmt"
	"regexp/syntax"
	"time"

	"github.com/dlclark/regexp2/v2"

	"cdcd/internal/problem"
)

// Limits of one backtracking match. docs/reference/limits.md lists the main ones.
const (
	matchTimeout      = time.Second
	maxBacktrackSlots = 4 << 20 // entries of regexp2's stack, 8 bytes each
)

var (
	errMatchTimeout    = fmt.Errorf("the match exceeded the time limit of %v; avoid nested repetitions such as (a+)+", matchTimeout)
	errMatchMemory     = errors.New("the match exceeded the memory limit; repeat a character class instead of a group")
	errFoldedReference = problem.New("transform.regexp", "a case-insensitive back-reference is not supported on non-ASCII letters")
)

// backtracker matches a pattern with the backtracking engine regexp2.
//
// To enforce timeouts, regexp2 runs a background goroutine, which ends about two seconds after
// the last match. A test that uses this engine must call regexp2.StopTimeoutClock before
// checking for goroutine leaks, and must not start that goroutine inside a testing/synctest
// bubble.
type backtracker struct{ re *regexp2.Regexp }

func compileBacktracker(pattern string) (*backtracker, error) {
	re, err := regexp2.Compile(pattern, regexp2.OptionMaxBacktrackingStackSize(maxBacktrackSlots))
	if err != nil {
		// Drop err, because it quotes the translated pattern and not the one that the user
		// wrote.
		return nil, errors.New("the pattern combines regular expression features in an unsupported way; simplify it")
	}
	re.MatchTimeout = matchTimeout
	return &backtracker{re}, nil
}

// withoutPattern removes the pattern from a regexp syntax error. The pattern was translated to
// Go syntax, so the user would not recognize it.
func withoutPattern(err error) error {
	if e, ok := errors.AsType[*syntax.Error](err); ok {
		return errors.New(e.Code.String())
	}
	return err
}

// retryTimeout runs a match and retries it once if it times out. The timeout is in wall-clock
// time, so any pattern can exceed it if the process was suspended.
func retryTimeout(match func() error) error {
	err := match()
	if errors.Is(err, regexp2.ErrMatchTimeout) {
		err = match()
	}
	switch {
	case errors.Is(err, regexp2.ErrMatchTimeout):
		return errMatchTimeout
	case errors.Is(err, regexp2.ErrBacktrackingStackLimit):
		return errMatchMemory
	}
	return err
}

func (b *backtracker) match(text string) (matches bool, err error) {
	err = retryTimeout(func() (err error) {
		matches, err = b.re.MatchString(text)
		return err
	})
	return matches, err
}

// findAll returns the byte offsets in text of each match and its groups. If limit is positive,
// it is the maximum number of matches.
func (b *backtracker) findAll(text string, groups, limit int) (matches [][]int, err error) {
	runes := []rune(text)
	offsets := make([]int, 0, len(runes)+1)
	for i := range text {
		offsets = append(offsets, i)
	}
	offsets = append(offsets, len(text))
	err = retryTimeout(func() error {
		matches = nil
		// regexp2's timeout applies to each match separately, so the total time is limited
		// here.
		start, expired := time.Now(), false
		err := b.re.FindRunesMatches(runes, 0, func(m regexp2.MatchView) bool {
			at := make([]int, 0, 2*(groups+1))
			for group := range groups + 1 {
				if i, n, ok := m.GroupRange(group); ok {
					at = append(at, offsets[i], offsets[i+n])
				} else {
					at = append(at, -1, -1)
				}
			}
			matches, expired = append(matches, at), time.Since(start) > matchTimeout
			return len(matches) != limit && !expired
		})
		if expired {
			return regexp2.ErrMatchTimeout
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	return matches, nil
}
