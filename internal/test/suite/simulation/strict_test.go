package simulation

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/suite/simulation/exact"
)

// TestStrict_Probe damages each record of passing runs in every way, and requires that the checker detects all of it.
func TestStrict_Probe(t *testing.T) {
	const steps = "\n0s early-traffic 20 4s 1\n2s crash\n1s traffic 40 1s 2\n500ms crash"
	scenarios := []scenario{
		must(parseScenario("options profile=strict tables=all contract=on topology=list" + steps)),
		must(parseScenario("options profile=strict server=mariadb tables=orders throttle=on" + steps)),
	}
	for seed := uint64(0); daemontest.Everything() && len(scenarios) < 40; seed++ {
		if s := generate(seed); s.settings.isStrict() {
			scenarios = append(scenarios, s)
		}
	}
	probed := tally{}
	for _, s := range scenarios {
		r := simulate(t, s)
		if len(r.violations) > 0 {
			t.Fatalf("%s\n%s", s, describe(r))
		}
		for _, topic := range r.compared {
			damageRecords(topic, func(how string, victim exact.Record, got [][]exact.Record) {
				probed[how+" "+victim.Op]++
				if exact.Check(exact.Topic{Want: topic.Want, Got: got}) == nil {
					t.Fatalf("undetected in %s: %s %v\n%s", topic.Want.Topic, how, victim, s)
				}
			})
		}
	}
	for _, how := range []string{"lose", "repeat", "swap", "move", "alter"} {
		for _, op := range []string{"r", "c", "u", "d", "tombstone"} {
			if probed[how+" "+op] == 0 {
				t.Errorf("no case of %s %s", how, op)
			}
		}
	}
	t.Logf("detected:\n%s", probed)
}

// damageRecords calls try with copies of a topic that each have one defect.
func damageRecords(topic comparedTopic, try func(how string, victim exact.Record, got [][]exact.Record)) {
	for p, raw := range topic.raw {
		raw = slices.DeleteFunc(slices.Clone(raw), func(r *kgo.Record) bool { return r.Attrs.IsControl() })
		records := topic.Got[p]
		for i, r := range records {
			replace := func(n int, with ...exact.Record) [][]exact.Record {
				got := slices.Clone(topic.Got)
				got[p] = slices.Concat(records[:i], with, records[i+n:])
				return got
			}
			try("lose", r, replace(1))
			try("repeat", r, replace(1, r, r))
			if i+1 < len(records) && (!topic.Want.Parallel || records[i+1].Op != "r") {
				try("swap", r, replace(2, records[i+1], r))
			}
			moved, other := replace(1), (p+1)%len(topic.Got)
			moved[other] = append(slices.Clone(moved[other]), r)
			try("move", r, moved)
			for _, altered := range alterRecord(raw[i]) {
				decoded := exact.Decode(altered)
				decoded.Commit = r.Commit
				try("alter", r, replace(1, decoded))
			}
			if r.Op == "tombstone" { // its transaction certainly has another record
				r.Commit++
				try("split", r, replace(1, r))
			}
		}
	}
}

var (
	scalarField = regexp.MustCompile(`"(\w+)":("[^"]*"|-?\d+|null)`)
	// uncomparedField matches the times, the constants of the connector, and the transaction metadata.
	uncomparedField = regexp.MustCompile(`^"(ts_.s|time|connector|name|sequence|thread|query|transaction|\w+_order)"|^"(version|id)":"`)
)

// alterRecord returns copies of a record that differ in the key, the headers, or one field of the value.
func alterRecord(r *kgo.Record) []*kgo.Record {
	withValue := func(value []byte) *kgo.Record { return &kgo.Record{Key: r.Key, Headers: r.Headers, Value: value} }
	altered := []*kgo.Record{{Key: []byte(`{"id":1}`), Headers: r.Headers, Value: r.Value}, withValue([]byte{})}
	if r.Value != nil {
		altered = append(altered, withValue(nil))
	}
	if exact.Decode(r).OtherKey != "" {
		altered = append(altered, &kgo.Record{Key: r.Key, Value: r.Value})
	}
	for _, at := range scalarField.FindAllSubmatchIndex(r.Value, -1) {
		other := `"other"`
		if n, err := strconv.Atoi(string(r.Value[at[4]:at[5]])); err == nil {
			other = strconv.Itoa(n + 1)
		}
		if !uncomparedField.Match(r.Value[at[0]:at[1]]) {
			altered = append(altered, withValue(slices.Concat(r.Value[:at[4]], []byte(other), r.Value[at[5]:])))
		}
	}
	return altered
}

// TestStrict_NoExcuse requires that the damage that the other profile accepts fails a strict run.
func TestStrict_NoExcuse(t *testing.T) {
	for steps, want := range map[string]string{
		"1s truncate shop.orders\n2s dismiss":                           "mark: raft has stored",
		"options level=3\n1s truncate shop.orders":                      markedMessage,
		"1s statement-format shop.orders 1":                             "stop: ",
		"1s snapshot shop.orders incremental all":                       "wrong record: ",
		"options delivery=at-least-once\n2s traffic 9 0s 2\n0.2s crash": "wrong record: ",
	} {
		r := simulate(t, must(parseScenario("options profile=strict\n0s traffic 1 0s 1\n"+steps)))
		if !strings.Contains(fmt.Sprint(r.violations), want) {
			t.Errorf("%q: got %v, want %q", steps, r.violations, want)
		}
	}
}
