package simulation

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"time"
)

// arguments holds the checked arguments of a step.
type arguments []string

func (a arguments) number(i int) int { return must(strconv.Atoi(a[i])) }

func (a arguments) duration(i int) time.Duration { return must(time.ParseDuration(a[i])) }

// argument describes one argument of an action.
type argument struct {
	draw  func(*rand.Rand) string
	check func(string) error // validates a value in a file
}

// oneOf draws a choice more often if it is repeated.
func oneOf(choices ...string) argument {
	return argument{
		func(r *rand.Rand) string { return pick(r, choices...) },
		func(text string) error {
			if !slices.Contains(choices, text) {
				return fmt.Errorf("got %q, want one of %s", text, strings.Join(slices.Compact(slices.Clone(choices)), ", "))
			}
			return nil
		},
	}
}

func numberBelow(limit int) argument {
	return argument{
		func(r *rand.Rand) string { return strconv.Itoa(r.IntN(limit)) },
		func(text string) error {
			if n, err := strconv.Atoi(text); err != nil || n < 0 || n >= limit {
				return fmt.Errorf("got %q, want a number from 0 to %d", text, limit-1)
			}
			return nil
		},
	}
}

func durationUpTo(longest time.Duration) argument {
	return argument{func(r *rand.Rand) string { return drawDuration(r, longest/100, longest).String() }, checkDuration}
}

func checkDuration(text string) error {
	_, err := time.ParseDuration(text)
	return err
}

// anyTable prefers one table, so that actions meet on it.
func anyTable() argument {
	return argument{
		func(r *rand.Rand) string { return pick(r, contractTable, pick(r, baseTables()...)) },
		func(text string) error { return oneOf(allTables()...).check(text) },
	}
}

// editOf draws an assignment to one of the given options or, without any, to an editable one.
func editOf(names ...string) argument {
	assignments := func() (all []string) {
		for _, o := range options() {
			for _, v := range o.values {
				if o.editable && (names == nil || slices.Contains(names, o.name)) {
					all = append(all, o.name+"="+v.name)
				}
			}
		}
		return all
	}
	return argument{
		func(r *rand.Rand) string { return pick(r, assignments()...) },
		func(text string) error { return oneOf(assignments()...).check(text) },
	}
}
