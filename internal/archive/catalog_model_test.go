package archive

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"strconv"
	"strings"
	"testing"
)

// modelSegment is a segment as a half-open interval of event numbers.
type modelSegment struct {
	from, to int
	lost     bool
}

// modelReach returns the transaction at which a reader from txn must stop.
func modelReach(chains [][]modelSegment, txn int) int {
	for _, chain := range chains {
		entered := false
		for _, s := range chain {
			start := s.from / txnEvents
			if s.from%txnEvents != 0 { // only the segment's last boundary is known
				start = s.to / txnEvents
			}
			if entered = !s.lost && (entered || (start <= txn && start*txnEvents >= s.from)); entered && s.to/txnEvents > txn {
				return modelReach(chains, s.to/txnEvents)
			}
		}
	}
	return txn
}

func TestCatalog_Model(t *testing.T) {
	seed, err := strconv.ParseUint(os.Getenv("CDCD_SEED"), 10, 64)
	if err != nil {
		seed = rand.Uint64()
	}
	t.Logf("CDCD_SEED=%d", seed)
	rounds := uint64(9)
	if testsAll() {
		rounds = 600
	}
	for round := range rounds {
		t.Run(fmt.Sprint(round), func(t *testing.T) {
			checkModel(newScenario(t), rand.New(rand.NewPCG(seed, round)), strings.Fields(allModes)[round%3])
		})
	}
}

// checkModel writes chains that overlap, leave holes and change servers, and spoils some segments.
func checkModel(s *scenario, random *rand.Rand, mode string) {
	db, end := newModelServer(mode, 1).commit(200), 0
	var chains [][]modelSegment
	for range 1 + random.IntN(6) {
		start := max(0, end+[]int{0, 0, 0, -1, -4, -9, 1}[random.IntN(7)])
		if mode != "files" && start == end && random.IntN(3) == 0 {
			db = db.replica(end).commit(200)
		}
		c := s.begin(db, start, nil)
		var chain []modelSegment
		for i := range 1 + random.IntN(8) {
			from := c.next
			c.cut([]int{1, 1, 2, 4, 4, 7, 12}[random.IntN(7)])
			chain = append(chain, modelSegment{from, c.next, random.IntN(12) == 0})
			if chain[i].lost {
				s.spoil([]string{"missing", "header", "body", "truncated"}[random.IntN(4)], c.stored[i])
			}
		}
		chains, end = append(chains, chain), max(end, c.next/txnEvents)
	}
	for needed := 0; needed <= end; needed += 1 + random.IntN(8) {
		if random.IntN(2) == 0 {
			s.cache = cache{}
		}
		s.expire(db.at[needed])
		from := needed + random.IntN(3)
		want := modelReach(chains, from)
		err := s.wantRead(db.at[from], db.names(from, want))
		_, gap := errors.AsType[*GapError](err)
		for later := want; later < end && want > from && !gap; later++ {
			if modelReach(chains, later) > later {
				s.t.Fatalf("got %v at transaction %d, but %d is archived", err, want, later)
			}
		}
		if !gap && !errors.Is(err, ErrNotArchived) {
			s.t.Fatal(err)
		}
		last, ok, err := s.list().Reach(s.t.Context(), db.at[from])
		if want > from && (!ok || !mustGet(parsePoint(last.End)).equals(mustGet(parsePoint(db.at[want])))) {
			s.t.Fatalf("Reach returned %s, %t, %v, want %s", last.End, ok, err, db.at[want])
		}
	}
}
