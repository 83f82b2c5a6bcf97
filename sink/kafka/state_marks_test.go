package kafka

import (
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestPutMarks(t *testing.T) {
	brokers, r := fakeCluster(t).ListenAddrs(), &raft{}
	x, _ := owned(t, brokers, r, nil)
	x.PutMarks("first", map[int][]byte{0: []byte("old"), 63: []byte("kept")})
	mustTransact(t, x, shop, 0, 1)
	x.PutMarks("second", map[int][]byte{0: []byte("new")})
	x.PutMarks("third", map[int][]byte{7: []byte("added")})
	mustTransact(t, x, shop, 1, 2)
	x.PutMarks("uncommitted", map[int][]byte{0: []byte("lost")})
	for n := 2; n < 4; n++ { // a session without new marks keeps the stamp
		x, _ = owned(t, brokers, r, nil)
		pages, err := x.ReadMarks(t.Context())
		check(t, err)
		if diff := cmp.Diff(map[int][]byte{0: []byte("new"), 7: []byte("added"), 63: []byte("kept")}, pages); diff != "" || r.claim.Last.MarkStamp != "third" {
			t.Errorf("stamp %q, pages (-want +got):\n%s", r.claim.Last.MarkStamp, diff)
		}
		mustTransact(t, x, shop, n, n+1)
	}
}
