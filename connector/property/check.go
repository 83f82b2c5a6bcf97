package property

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"cdcd/internal/verify/repair"
)

// check validates a non-blank value against the property's type and Check function.
func (d Definition) check(value string) error {
	if d.Type != Text && d.Type != Password {
		value = strings.TrimSpace(value)
	}
	if d.Type == Choice && d.Check != nil { // Check has the more specific message
		return cmp.Or(d.Check(value), d.checkType(value))
	}
	if err := d.checkType(value); err != nil {
		return err
	}
	if d.Check != nil {
		return d.Check(value)
	}
	return nil
}

func (d Definition) checkType(value string) error {
	switch d.Type {
	case Text, List, Class, Password:
		return nil
	case Bool:
		return oneOf(value, "true", "false")
	case Int:
		return checkInteger(value, 32)
	case Long, Millis:
		return checkInteger(value, 64)
	case Patterns:
		_, err := ParseMatcher(value)
		return err
	case Choice:
		return oneOf(value, d.Choices...)
	}
	return fmt.Errorf("unknown property type %q", d.Type)
}

func oneOf(value string, choices ...string) error {
	if containsFold(choices, value) {
		return nil
	}
	return fmt.Errorf("want one of %s", strings.Join(choices, ", "))
}

func checkInteger(value string, bits int) error {
	if _, err := strconv.ParseInt(value, 10, bits); err != nil {
		return fmt.Errorf("not a %d-bit integer", bits)
	}
	return nil
}

// checkOperations validates skipped.operations.
// Source: CommonConnectorConfig.validateSkippedOperation.
func checkOperations(value string) error {
	if value == "none" {
		return nil
	}
	for op := range strings.SplitSeq(value, ",") {
		if !slices.Contains([]string{"c", "u", "d", "t", "r"}, strings.TrimSpace(op)) {
			return errors.New("must be none, or a list of the operations c (insert), u (update), d (delete) and t (truncate)")
		}
	}
	return nil
}

// checkContextNames validates the header names in cdcd.context.headers.
func checkContextNames(value string) error {
	names := splitList(value)
	slices.Sort(names)
	if len(names) > 64 || len(slices.Compact(slices.Clone(names))) != len(names) {
		return errors.New("must list at most 64 header names, without duplicates")
	}
	return nil
}

// between returns a check that accepts the integers from low to high, inclusive.
func between(low, high int64) func(string) error {
	return func(value string) error {
		n, err := strconv.ParseInt(value, 10, 64)
		if err != nil || n < low || n > high {
			if low == high {
				return fmt.Errorf("must be %d", low)
			}
			return fmt.Errorf("must be an integer from %d to %d", low, high)
		}
		return nil
	}
}

// atLeast returns a check that accepts integers of at least low.
func atLeast(low int64) func(string) error {
	return func(value string) error {
		n, err := strconv.ParseInt(value, 10, 64)
		if err != nil || n < low {
			return fmt.Errorf("must be an integer of at least %d", low)
		}
		return nil
	}
}

func checkRepairLimit(value string) error {
	_, err := repair.ParseLimit(value)
	return err
}

func checkVerifyInterval(value string) error {
	const year = 366 * 24 * time.Hour
	if between(0, 0)(value) != nil && between(time.Second.Milliseconds(), year.Milliseconds())(value) != nil {
		return errors.New("must be 0, or from 1000 (a second) to 31622400000 (a year)")
	}
	return nil
}

// notCustom returns a check that rejects the value "custom", which requires a Java class.
func notCustom(remedy string) func(string) error {
	return func(value string) error {
		if strings.EqualFold(value, "custom") {
			return errors.New("this mode requires a Java class, which cdcd cannot run; " + remedy)
		}
		return nil
	}
}

// matchesRegexp returns a check that accepts only values that match re. The second argument is
// the error message for all other values.
func matchesRegexp(re *regexp.Regexp, want string) func(string) error {
	return func(value string) error {
		if !re.MatchString(value) {
			return errors.New(want)
		}
		return nil
	}
}

func containsFold(list []string, value string) bool {
	return slices.ContainsFunc(list, func(item string) bool { return strings.EqualFold(item, value) })
}
