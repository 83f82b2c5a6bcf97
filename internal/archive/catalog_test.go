package archive

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"cdcd/event"
	"cdcd/internal/cloud/objectstore"
	"cdcd/internal/cloud/s3store"
	"cdcd/internal/position/gtid"
	"cdcd/internal/test/env/s3test"
)

func TestRead_EveryPosition(t *testing.T) {
	forModes(t, allModes, func(s *scenario, db *modelServer) {
		s.wantAll(db.at[0], nil)
		s.begin(db, 2, nil).cut(6, 1, 8, 1, 1, 1, 1, 41).until(30) // passes binlog.999999
		s.wantAll(db.at[1], nil)
		s.wantAll(db.at[31], nil)
		for i := 2; i <= 30; i++ {
			s.wantAll(db.at[i], db.names(i, 30))
			if db.at[i].GTIDs != nil {
				s.wantAll(withoutFile(db.at[i]), db.names(i, 30))
			}
		}
	})
}

func TestRead_StaleArchiverKeepsWriting(t *testing.T) {
	forModes(t, allModes, func(s *scenario, db *modelServer) {
		stale := s.begin(db, 0, nil).until(10)
		current := s.begin(db, 10, stale).until(15)
		stale.until(20)
		s.wantExtent(db.at[0], db.at[20], 0)
		s.wantAll(db.at[11], db.names(11, 20))
		current.until(30)
		s.wantExtent(db.at[0], db.at[30], 0)
		s.wantAll(db.at[1], db.names(1, 30))
	})
}

func TestRead_UnfinishedTail(t *testing.T) {
	forModes(t, allModes, func(s *scenario, db *modelServer) {
		first := s.begin(db, 0, nil).cut(9, 1, 1)
		s.wantExtent(db.at[0], db.at[2], 0)
		s.wantAll(db.at[0], db.names(0, 2))
		s.begin(db, 2, first).until(6)
		s.wantAll(db.at[0], db.names(0, 6))
	})
}

func TestRead_FirstPartOfTransactionExpired(t *testing.T) {
	forModes(t, allModes, func(s *scenario, db *modelServer) {
		c := s.begin(db, 0, nil).cut(5, 1, 1, 2, 7)
		s.spoil("missing", c.stored[0])
		s.wantExtent(db.at[2], db.at[4], 0)
		s.wantAll(db.at[2], db.names(2, 4))
		if err := s.wantRead(db.at[1], nil); !errors.Is(err, ErrNotArchived) || IsAbsent(err) || !strings.Contains(err.Error(), c.stored[0]) {
			s.t.Errorf("got %v, want the name of the first segment", err)
		}
	})
}

func TestRead_UnreadableSegment(t *testing.T) {
	for i, fault := range []string{"missing", "header", "body", "truncated"} {
		for index := range 5 {
			modes := strings.Fields(allModes)[(i+index)%3]
			if testsAll() {
				modes = allModes
			} else if index%2 == 1 {
				continue
			}
			t.Run(fmt.Sprint(fault, index), func(t *testing.T) {
				forModes(t, modes, func(s *scenario, db *modelServer) {
					stale := s.begin(db, 0, nil).until(10)
					c := s.begin(db, 10, stale).until(20)
					s.begin(db, 20, c).until(30)
					s.spoil(fault, c.stored[index])
					from, to := 10+2*index, 12+2*index
					s.wantAll(db.at[to], db.names(to, 30))
					s.wantGap(s.wantRead(db.at[1], db.names(1, from)), c.stored[index], db.at[from], db.at[to])
					s.wantGap(s.wantRead(db.at[from+1], nil), c.stored[index], db.at[from], db.at[to])
					s.wantExtent(db.at[to], db.at[30], 1)

					stale.until(21)
					s.cache = cache{}
					s.wantAll(db.at[10], db.names(10, 30))
					s.wantExtent(db.at[0], db.at[30], 0)
					s.expire(db.at[24])
					s.wantExtent(db.at[24], db.at[30], 0)
				})
			})
		}
	}
}

func TestRead_DamageAtBothEndsAndRepair(t *testing.T) {
	forModes(t, allModes, func(s *scenario, db *modelServer) {
		c := s.begin(db, 0, nil).until(10)
		backup := s.memory.content[c.stored[4]]
		s.spoil("header", c.stored[0])
		s.spoil("truncated", c.stored[4])
		s.wantGap(s.wantRead(db.at[1], nil), c.stored[0], db.at[1], db.at[2])
		s.wantGap(s.wantRead(db.at[2], db.names(2, 8)), c.stored[4], db.at[8], event.Position{})
		s.wantExtent(db.at[2], db.at[8], 2)
		mustSucceed(s.store.Put(t.Context(), c.stored[4], bytes.NewReader(backup)))
		s.wantAll(db.at[2], db.names(2, 10))
	})
}

func TestRead_MissingChain(t *testing.T) {
	forModes(t, allModes, func(s *scenario, db *modelServer) {
		lost := s.begin(db, 4, s.begin(db, 0, nil).until(4)).until(6)
		s.begin(db, 6, lost).until(10)
		s.spoil("missing", lost.stored[0])
		s.wantGap(s.wantRead(db.at[0], db.names(0, 4)), lost.stored[0], db.at[4], db.at[6])
	})
}

func TestList_RemovedKey(t *testing.T) {
	forModes(t, "mysql", func(s *scenario, db *modelServer) {
		old := s.begin(db, 0, nil).until(30)
		s.keys[0].id[0]++
		s.begin(db, 30, old).until(40)
		s.wantExtent(db.at[30], db.at[40], 1)
		if n := s.memory.gets.Load(); n > 4 {
			s.t.Errorf("List read %d headers of two chains", n)
		}
		if err := s.wantRead(db.at[3], nil); !errors.Is(err, ErrUnknownKey) {
			s.t.Errorf("got %v, want ErrUnknownKey", err)
		}
		if s.expire(db.at[3]) != 0 {
			s.t.Error("deleted segments that the key would make readable")
		}
		s.expire(db.at[30])
		s.wantExtent(db.at[30], db.at[40], 0)
	})
}

func TestRead_OtherServerWithoutGTIDs(t *testing.T) {
	forModes(t, "files", func(s *scenario, db *modelServer) {
		other := db.replica(20)
		s.begin(db, 0, nil).until(10)
		s.begin(other, 10, nil).until(20)
		s.wantGap(s.wantRead(db.at[0], db.names(0, 10)), "", db.at[10], other.at[10])
		s.wantAll(other.at[12], db.names(12, 20))
	})
}

// reset returns the server after RESET MASTER and 40 transactions of the given size.
func (s *modelServer) reset(txnSize uint64) *modelServer {
	return (&modelServer{id: s.id, timeline: "reset", txnSize: txnSize, at: s.at[:1:1]}).commit(40)
}

func TestRead_ResetIsNotAContinuation(t *testing.T) {
	for _, size := range []uint64{87, 113} {
		forModes(t, allModes, func(s *scenario, db *modelServer) {
			after := db.reset(size)
			s.begin(db, 0, nil).until(15)
			c := s.begin(after, 0, nil).until(4)
			s.wantAll(after.at[7], nil) // ahead of the archiver
			c.until(30)
			s.wantExtent(after.at[0], after.at[30], 1)
			s.wantGap(s.wantRead(db.at[3], db.names(3, 15)), "", db.at[15], after.at[0])
			s.wantGap(s.wantRead(db.at[17], nil), "", db.at[15], after.at[0])
			s.wantAll(after.at[3], after.names(3, 30))
			s.expire(db.at[5])
			s.wantGap(s.wantRead(db.at[5], db.names(5, 15)), "", db.at[15], after.at[0])
			s.expire(after.at[3])
			s.wantExtent(after.at[2], after.at[30], 0)
		})
	}
}

func TestRead_AmbiguousPosition(t *testing.T) {
	forModes(t, allModes, func(s *scenario, db *modelServer) {
		s.begin(db, 0, nil).until(10)
		s.begin(db.reset(db.txnSize), 0, nil).until(20)
		s.expire(db.at[5])
		for _, p := range []event.Position{db.at[5], db.at[10], withoutFile(db.at[5])} {
			if err := s.wantRead(p, nil); !p.IsZero() && !errors.Is(err, ErrAmbiguous) {
				s.t.Errorf("%s: got %v, want ErrAmbiguous", p, err)
			}
		}
	})
}

func TestRead_ReloadKeepsGTIDs(t *testing.T) {
	forModes(t, gtidModes, func(s *scenario, db *modelServer) {
		reloaded := db.reset(50)
		s.begin(reloaded, 10, s.begin(db, 0, nil).until(10)).until(20)
		s.wantAll(db.at[3], db.names(3, 20))
		s.wantAll(db.at[13], db.names(13, 20))
	})
}

func TestRead_DifferentCommitOrder(t *testing.T) {
	forModes(t, gtidModes, func(s *scenario, db *modelServer) {
		other := db.replica(2).apply(db.ids[3], db.ids[5], db.ids[7], db.ids[2], db.ids[4], db.ids[6]).commit(4)
		s.begin(other, 4, s.begin(other, 0, nil).until(4)).until(12)
		s.expire(db.at[3])
		s.wantAll(db.at[3], slices.Concat(other.names(2, 5), other.names(6, 12)))
		if last, ok, err := s.list().Reach(t.Context(), db.at[3]); !ok || last.End.String() != other.at[12].String() {
			s.t.Errorf("Reach returned %s, %t, %v", last.End, ok, err)
		}
	})
}

func TestRead_DivergedChain(t *testing.T) {
	forModes(t, gtidModes, func(s *scenario, db *modelServer) {
		promoted := db.replica(10).commit(20)
		s.begin(db, 0, nil).until(16)
		c := s.begin(promoted, 8, nil)
		for _, end := range []int{10, 11, 16, 30} {
			c.until(end)
			s.wantExtent(db.at[0], promoted.at[end], 0)
			s.wantAll(db.at[8], promoted.names(8, end))
		}
		s.expire(promoted.at[18])
		if ranges := s.list().Ranges(); len(ranges) != 1 {
			s.t.Errorf("%d ranges remain, want only the new chain", len(ranges))
		}
	})
}

func TestRead_MariaDBSequenceOutOfOrder(t *testing.T) {
	s, db := newScenario(t), newModelServer("mariadb", 1)
	db.apply(gtid.MariaDB{Server: 1, Seq: 100}, gtid.MariaDB{Server: 2, Seq: 5}, gtid.MariaDB{Server: 2, Seq: 6}, gtid.MariaDB{Server: 1, Seq: 101})
	s.begin(db, 0, nil).cut(4, 4, 4, 4)
	s.expire(db.at[1])
	s.wantExtent(db.at[1], db.at[4], 0)
}

func TestRead_GTIDModeTurnedOn(t *testing.T) {
	forModes(t, "mysql", func(s *scenario, db *modelServer) {
		for i := range 11 {
			db.at[i].GTIDs = nil
		}
		first := s.begin(db, 0, nil).until(10)
		db.at[10].GTIDs = event.GTIDText("")
		s.begin(db, 10, first).until(20)
		s.wantExtent(db.at[0], db.at[20], 0)
		s.wantAll(db.at[3], db.names(3, 20))
		s.expire(withoutFile(db.at[14]))
		s.wantExtent(db.at[14], db.at[20], 0)
	})
}

func TestList_RacesShowNoGap(t *testing.T) {
	forModes(t, "mysql", func(s *scenario, db *modelServer) {
		first := s.begin(db, 0, nil).until(10)
		s.memory.unlisted = first.stored[3] // uploaded during the listing
		s.wantExtent(db.at[0], db.at[10], 0)

		second := s.begin(db, 10, first).until(20)
		expire := sync.OnceValue(func() error { return s.store.Delete(t.Context(), append(first.stored, second.stored[0])...) })
		s.memory.beforeGet = func(context.Context, string) error { return expire() }
		s.wantExtent(db.at[12], db.at[20], 0)
	})
}

func TestList_StoreFailureIsNotDamage(t *testing.T) {
	forModes(t, "mysql", func(s *scenario, db *modelServer) {
		s.begin(db, 0, nil).until(10)
		s.memory.beforeGet = func(context.Context, string) error { return io.ErrUnexpectedEOF }
		if _, err := s.List(t.Context()); !errors.Is(err, ErrUnavailable) {
			s.t.Errorf("got %v, want ErrUnavailable", err)
		}
		s.memory.beforeGet = nil
		s.wantAll(db.at[0], db.names(0, 10))
	})
}

func TestList_PagesOnS3(t *testing.T) {
	if !testsAll() {
		t.Skip("set CDCD_TEST_ALL=1; internal/cloud/objectstore tests paging too")
	}
	s, db := newScenario(t), newModelServer("mysql", 1).commit(20)
	s.store = mustGet(objectstore.Open(t.Context(), s3test.Start(t).Bucket(t), s3store.Driver{}))
	defer s.Close()
	mustSucceed(runParallel(t.Context(), 995, 8, func(ctx context.Context, i int) error { // these precede the chain
		return s.store.Put(ctx, fmt.Sprint("0-", i), bytes.NewReader(nil))
	}))
	s.begin(db, 0, nil).until(20)
	s.wantExtent(db.at[0], db.at[20], 0)
	s.wantAll(db.at[5], db.names(5, 20))
}

func TestRead_FewRequests(t *testing.T) {
	s, db := newScenario(t), newModelServer("mysql", 1).commit(560)
	c := s.begin(db, 0, nil).until(520)
	for i := 520; i < 560; i += 4 {
		c = s.begin(db, i, c).until(i + 4)
	}
	s.wantAll(db.at[500], db.names(500, 560))
	const segments, chains, search = 30, 11, 9
	if gets, lists := s.memory.gets.Load(), s.memory.lists.Load(); gets > segments+4*chains+search || lists > 2 {
		t.Errorf("got %d downloads and %d listings", gets, lists)
	}
}

func TestCursor_FollowsGrowingChain(t *testing.T) {
	forModes(t, "mysql", func(s *scenario, db *modelServer) {
		chain, pos := s.begin(db, 0, nil).cut(5), db.at[0]
		c := mustGet(s.Read(t.Context(), pos))
		<-c.chain.prefetch.done
		chain.until(20)
		if got, err := s.consume(c, &pos); !slices.Equal(got, db.names(0, 20)) || s.memory.lists.Load() != 1 {
			s.t.Errorf("got %v and %v after %d listings", got, err, s.memory.lists.Load())
		}
	})
}

func TestCursor_CancelLosesNothing(t *testing.T) {
	forModes(t, "mysql", func(s *scenario, db *modelServer) {
		chain, pos := s.begin(db, 0, nil).cut(1, 7), db.at[0]
		s.list()
		prefetched, release := make(chan bool, 2), make(chan bool)
		s.memory.beforeGet = func(ctx context.Context, key string) error {
			if key == chain.stored[1] {
				prefetched <- true
				<-release
			}
			return ctx.Err()
		}
		ctx, cancel := context.WithCancel(t.Context())
		c := mustGet(s.Read(ctx, pos))
		<-prefetched
		cancel()
		if _, err := c.Next(ctx); !errors.Is(err, context.Canceled) {
			s.t.Errorf("got %v, want a cancellation", err)
		}
		close(release)
		if got, err := s.consume(c, &pos); !slices.Equal(got, db.names(0, 2)) {
			s.t.Errorf("got %v and %v", got, err)
		}
	})
}

func TestCursor_ClosedConnectionIsNotTheEnd(t *testing.T) {
	forModes(t, "mysql", func(s *scenario, db *modelServer) {
		chain, pos := s.begin(db, 0, nil).until(6), db.at[0]
		s.memory.beforeGet = func(_ context.Context, key string) error { return map[string]error{chain.stored[1]: io.EOF}[key] }
		if _, err := s.consume(mustGet(s.Read(t.Context(), pos)), &pos); !errors.Is(err, ErrUnavailable) || errors.Is(err, io.EOF) {
			s.t.Errorf("got %v, want only ErrUnavailable", err)
		}
	})
}

func TestCatalog_LocateOffsetOfTwoServers(t *testing.T) {
	forModes(t, "mysql", func(s *scenario, db *modelServer) {
		other := db.replica(40)
		other.at[4] = withoutFile(other.at[4])
		s.begin(other, 4, s.begin(db, 0, nil).until(8)).until(20)
		for txn, want := range map[int]string{1: db.timeline, 5: "", 7: "", 15: other.timeline} {
			_, got, err := s.list().Locate(t.Context(), Limit{Position: event.Position{File: db.at[txn].File, Offset: db.at[txn].Offset}})
			if got != want || errors.Is(err, ErrAmbiguous) != (want == "") {
				s.t.Errorf("transaction %d: got timeline %q and %v, want %q", txn, got, err, want)
			}
		}
	})
}

func TestCatalog_FindBefore(t *testing.T) {
	forModes(t, "mysql", func(s *scenario, db *modelServer) {
		s.begin(db, 10, s.begin(db, 0, nil).until(10)).until(20)
		for txn, want := range map[int64]int{0: -1, 1: 0, 5: 4, 10: 8, 14: 14, 99: 18} {
			got, err := s.list().findBefore(t.Context(), time.Unix(1+txn, 0))
			if ok := !got.IsZero(); err != nil || ok != (want >= 0) || (ok && got.String() != db.at[want].String()) {
				s.t.Errorf("transaction %d: got %s, %t, %v", txn, got, ok, err)
			}
		}
	})
}

func TestVerify_ReportsEveryProblem(t *testing.T) {
	forModes(t, "mysql", func(s *scenario, db *modelServer) {
		chain := s.begin(db, 0, nil).until(20)
		chain.w.header.Start = db.at[21]
		chain.until(30)
		for i, fault := range []string{"missing", "header", "body", "truncated"} {
			s.spoil(fault, chain.stored[1+2*i])
		}
		c, unreadable, err := s.Verify(t.Context(), func(int64, int64) {})
		if err != nil || len(unreadable) != 4 || len(c.Gaps()) != 5 {
			s.t.Errorf("got %v, %v and %v", unreadable, c.Gaps(), err)
		}
	})
}

// Each server has a transaction of an excluded source that the other lacks.
func TestCatalog_FailoverWithExcludedSources(t *testing.T) {
	local := func(id byte) gtid.ID { return &gtid.MySQL{SID: gtid.SID{UUID: [16]byte{id}}, GNO: 1} }
	for _, missed := range []int{0, 1} {
		s, db := newScenario(t), newModelServer("mysql", 1).apply(local(8)).commit(20)
		other := db.replica(0).apply(local(9)).apply(db.ids[1:]...)
		c := s.begin(other, 8+missed, s.begin(db, 4, s.begin(db, 2, nil).until(4)).until(8))
		c.w.header.Skipped = local(9).String()
		s.begin(other, 12, c.until(12)).until(16)
		s.expire(db.at[2])
		from, end := db.at[2], other.at[16]
		if missed > 0 {
			from, end = other.at[9], db.at[8]
		}
		s.wantExtent(from, other.at[16], missed)
		if last, _, err := s.list().Reach(t.Context(), db.at[3]); last.End.String() != end.String() {
			t.Errorf("Reach returned %s and %v, want %s", last.End, err, end)
		}
		// A connector skips the GTIDs itself, if its configuration still excludes them.
		if err := s.wantRead(db.at[3], db.names(3, 8)); !IsAbsent(err) {
			t.Errorf("got %v, want an absent range", err)
		}
	}
}
