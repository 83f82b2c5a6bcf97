package java

import (
	"errors"
	"fmt"
	"regexp/syntax"
	"time"

	"github.com/dlclark/regexp2/v2"
)

// Limits of one backtracking match. docs/reference/limits.md lists them.
const (
	matchTimeout      = time.Second
	maxBacktrackSlots = 4 << 20 // a slot is 8 bytes
)

var (
	errMatchTimeout    = fmt.Errorf("the match exceeded the time limit of %v; avoid nested repetitions such as (a+)+", matchTimeout)
	errMatchMemory     = errors.New("the match exceeded the memory limit; repeat a character class instead of a group")
	errFoldedReference = errors.New("a case-insensitive back-reference is not supported on non-ASCII letters")
)

// backtracker matches with regexp2.
//
// To measure the time, regexp2 runs one goroutine in the process, which ends about two seconds
// after the last match. A test that backtracks must call regexp2.StopTimeoutClock before a check
// for goroutine leaks, and must not start that goroutine inside a testing/synctest bubble.
type backtracker struct{ re *regexp2.Regexp }

func compileBacktracker(pattern string) (*backtracker, error) {
	re, err := regexp2.Compile(pattern, regexp2.OptionMaxBacktrackingStackSize(maxBacktrackSlots))
	if err != nil {
		return nil, errors.New("unsupported combination of constructs") // err quotes the translation
	}
	re.MatchTimeout = matchTimeout
	return &backtracker{re}, nil
}

// withoutPattern removes the translated pattern from an error of package regexp.
func withoutPattern(err error) error {
	if e, ok := errors.AsType[*syntax.Error](err); ok {
		return errors.New(e.Code.String())
	}
	return err
}

// retryTimeout calls match, and again after a timeout: the limit is in wall-clock time, so a
// process that was suspended exceeds it with any pattern.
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

// findAll returns the byte offsets of the first limit matches and of their groups.
func (b *backtracker) findAll(text string, groups, limit int) (matches [][]int, err error) {
	runes := []rune(text)
	offsets := make([]int, 0, len(runes)+1)
	for i := range text {
		offsets = append(offsets, i)
	}
	offsets = append(offsets, len(text))
	err = retryTimeout(func() error {
		matches = nil
		start, expired := time.Now(), false // regexp2 limits only each single match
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
