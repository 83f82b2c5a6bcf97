package offsets

import (
	"reflect"
	"testing"
)

func TestPruneTables(t *testing.T) {
	all := []Table{table(1, "a"), table(2, "scratch"), table(3, "a"), table(4, "b"), table(5, "c")}
	c := PruneTables{Connector: "c", Session: 2, Floor: 4, Entries: 4, Keep: []TableVersion{1, 4}, Marker: table(2, "marker")}
	if got, err := Decode(encoded(t, c)); err != nil || !reflect.DeepEqual(got, c) || Needs(c) != Level4 {
		t.Errorf("decoded %v, %v at level %d", got, err, Needs(c))
	}
	owner, put := session("c", 2, 1), PutTables{"c", 2, all}
	refused(t, play(t, owner, put, session("c", 3, 1)), c, ErrStaleSession)
	refused(t, play(t, owner, put, Reset{"c", 2, Offset{N: 1, Schema: 3}}), c, ErrChanged)

	concurrent := c
	concurrent.Keep = []TableVersion{3, 4}
	s := play(t, owner, put, c, c, concurrent)
	if got, want := s.Tables("c", 9), []Table{all[0], c.Marker, all[3], all[4]}; !reflect.DeepEqual(got, want) || s.Defines(all[1].Hash) {
		t.Errorf("got %v, want only %v", got, want)
	}
}
