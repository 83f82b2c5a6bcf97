package archive

import (
	"slices"
	"strings"
	"testing"
	"time"

	"cdcd/event"
)

func TestExpire_KeepsWhatIsNeeded(t *testing.T) {
	forModes(t, allModes, func(s *scenario, db *modelServer) {
		c := s.begin(db, 2, nil).until(30).cut(1, 1)
		for _, needed := range [][]event.Position{nil, {db.at[20], {}}, {db.at[20], db.at[1]}, {db.replica(0).commit(9).at[1]}} {
			if s.expire(needed...) != 0 {
				s.t.Fatalf("deleted segments although %v is needed", needed)
			}
		}
		s.expire(db.at[20], db.at[7])
		s.wantExtent(db.at[6], db.at[30], 0)

		prepared, branch := db.at[28], event.Branch{File: db.at[13].File, Offset: db.at[13].Offset}
		if prepared.GTIDs != nil {
			branch.GTID, branch.Before = db.ids[13].String(), db.at[13].GTIDs.String()
		}
		prepared.Prepared = []event.Branch{{XID: "without rows"}, branch}
		s.expire(prepared)
		s.wantExtent(db.at[12], db.at[30], 0)

		s.expire(db.at[40])
		if !slices.Equal(s.memory.deleted, c.stored[:13]) {
			s.t.Errorf("deleted %v, want the segments before the head, in order", s.memory.deleted)
		}
	})
}

func TestExpire_AgeAndSize(t *testing.T) {
	forModes(t, "mysql", func(s *scenario, db *modelServer) {
		c := s.begin(db, 0, nil).until(20)
		now := s.memory.modified[c.stored[3]].Add(s.cfg.MaxAge)
		mustGet(s.Expire(t.Context(), s.list(), db.at[14:15], 1<<40, now))
		s.wantExtent(db.at[6], db.at[20], 0)
		for _, step := range [][2]int64{{0, 6}, {1, 8}, {1 << 40, 14}} {
			s.cfg.MaxBytes = s.list().Bytes()
			freed := mustGet(s.Expire(t.Context(), s.list(), db.at[14:15], step[0], now)).Freed
			s.wantExtent(db.at[step[1]], db.at[20], 0)
			if want := s.cfg.MaxBytes - s.list().Bytes(); freed != want {
				s.t.Errorf("freed %d bytes, want %d", freed, want)
			}
		}
	})
}

func TestExpire_KeepsSegmentsOfUnknownAge(t *testing.T) {
	forModes(t, "mysql", func(s *scenario, db *modelServer) {
		s.begin(db, 0, nil).until(20)
		clear(s.memory.modified)
		if n := s.expire(db.at[20]); n != 0 {
			s.t.Errorf("deleted %d segments", n)
		}
	})
}

func TestExpire_ForeignFilesAndUploads(t *testing.T) {
	forModes(t, "mysql", func(s *scenario, db *modelServer) {
		name := s.begin(db, 0, nil).until(2).stored[0]
		largeValue := "2020-01-01/" + strings.Repeat("0", 64) // the stores may overlap
		for _, key := range []string{largeValue, largeValue + ".tmp-OLD", "README", "notes.tmp-1", "copy/" + name, name + ".bak", name + ".tmp-OLD", name + ".tmp-NEW"} {
			mustSucceed(s.store.Put(t.Context(), key, strings.NewReader("x")))
		}
		s.memory.modified[name+".tmp-NEW"] = time.Now().Add(2 * time.Hour)
		s.wantExtent(db.at[0], db.at[2], 0)
		s.expire(db.at[2])
		if !slices.Equal(s.memory.deleted, []string{name + ".tmp-OLD"}) {
			s.t.Errorf("deleted %v", s.memory.deleted)
		}
	})
}

func TestExpire_BacklogInSteps(t *testing.T) {
	s, db := newScenario(t), newModelServer("files", 1).commit(2*maxExpired+10)
	s.begin(db, 0, nil).until(len(db.ids))
	for _, left := range []int{5, 1} {
		result := mustGet(s.Expire(t.Context(), s.list(), db.at[len(db.ids):], 0, time.Now()))
		if n := s.list().Segments(); n != left || result.More != (left > 1) {
			t.Errorf("got %+v and %d segments, want %d", result, n, left)
		}
	}
}
