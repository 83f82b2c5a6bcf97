// Package fuzztest fuzzes a parser briefly in an ordinary test run. Without it, go test runs
// only the seeds, and -fuzz recompiles every dependency.
package fuzztest

import (
	"math/rand/v2"
	"slices"
	"testing"
)

const mutationsPerSeed = 1000

// Run is like [testing.F.Fuzz], but also checks mutations of each seed. They are the same in
// every run.
func Run(f *testing.F, check func(t *testing.T, input string), seeds ...string) {
	f.Helper()
	for _, seed := range seeds {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, original string) {
		check(t, original)
		if !slices.Contains(seeds, original) {
			return
		}
		input := original
		t.Cleanup(func() {
			if t.Failed() {
				t.Logf("input: %q", input)
			}
		})
		r := rand.New(rand.NewPCG(1, 1))
		for i := 0; i < mutationsPerSeed && !t.Failed(); i++ {
			if i%4 == 0 {
				input = original
			}
			input = mutate(r, input, seeds[r.IntN(len(seeds))])
			check(t, input)
		}
	})
}

// mutate replaces one byte of input at random, or a short range with a range of donor.
func mutate(r *rand.Rand, input, donor string) string {
	start, end := chooseRange(r, input)
	if start < len(input) && r.IntN(3) == 0 {
		return input[:start] + string([]byte{byte(r.Uint32())}) + input[start+1:]
	}
	from, to := chooseRange(r, donor)
	return input[:start] + donor[from:to] + input[end:]
}

func chooseRange(r *rand.Rand, s string) (start, end int) {
	start = r.IntN(len(s) + 1)
	return start, min(len(s), start+r.IntN(8))
}
