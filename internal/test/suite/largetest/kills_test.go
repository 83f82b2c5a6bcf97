package largetest

import (
	"context"
	"errors"
	"math/rand/v2"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"
	"time"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/wait"
	"cdcd/sink/registry"
)

// testKills publishes rows in both modes and both formats, in a snapshot and then streamed.
func testKills(t *testing.T, f *fixture) {
	t.Helper()
	schemas := httptest.NewServer(registry.NewMemory())
	defer schemas.Close()
	var readers []*reader
	for _, mode := range []string{"store", "chunk"} {
		readers = append(readers, f.addConnector(mode+"-json", mode, map[string]string{"snapshot.mode": "initial", "provide.transaction.metadata": "true"}),
			f.addConnector(mode+"-avro", mode, map[string]string{
				"snapshot.mode": "initial", "schema.name.adjustment.mode": "avro",
				"value.converter": "io.confluent.connect.avro.AvroConverter", "value.converter.schema.registry.url": schemas.URL,
			}))
	}
	random := rand.New(rand.NewPCG(daemontest.Seed(t), 0))
	sizes, rounds := []int{1000, 100_000, 749_700, 999_800, mb, 2 * mb, 5 * mb}, 1
	faults := []func(){func() { f.Kill(); f.Start() }, f.s3.Restart}
	if daemontest.Everything() {
		sizes, rounds = append(sizes, 16*mb, 30*mb, 100*mb), 3
		faults = append(faults, func() {
			if err := errors.Join(f.kafka.Kill(0), f.kafka.Resume(t.Context(), 0)); err != nil {
				t.Fatal(err)
			}
		})
	}
	for _, phase := range []string{"snapshot", "stream"} {
		for range rounds {
			random.Shuffle(len(sizes), func(i, j int) { sizes[i], sizes[j] = sizes[j], sizes[i] })
			f.insert(sizes[:3]...)
			for _, size := range sizes[3:] {
				f.insert(size)
			}
		}
		f.Start()
		busy := 0
		for _, i := range random.Perm(rounds * len(faults)) {
			if f.awaitLargeValue(time.Duration(rounds*rounds) * time.Second) {
				busy++
			}
			time.Sleep(time.Duration(random.IntN(30*rounds*rounds)) * time.Millisecond) //nolint:forbidigo // the timing of a fault is the test's input
			faults[i%len(faults)]()
		}
		for _, r := range readers {
			r.awaitRows()
		}
		f.insert(1000, 1000, 1000, 2*mb) // a duplicate would precede these rows
		for _, r := range readers {
			r.awaitRows()
		}
		f.Stop()
		t.Logf("%s: %d rows so far; %d kills, %d of them while large values were written", phase, len(f.sizes), rounds*len(faults), busy)
	}
}

// awaitLargeValue reports whether a connector writes a large value within the timeout. It polls
// without a backoff, so that the next fault can interrupt the write.
func (f *fixture) awaitLargeValue(timeout time.Duration) bool {
	samples := regexp.MustCompile(`cdcd_large_value(s|_parts)_total\{.*\} [1-9].*`)
	count := func() string {
		_, body := f.Get("/metrics")
		return strings.Join(samples.FindAllString(body, -1), "")
	}
	before := count()
	ctx, cancel := context.WithTimeout(f.t.Context(), timeout)
	defer cancel()
	for range wait.Ticks(ctx, 10*time.Millisecond) {
		if count() != before {
			return true
		}
	}
	return false
}
