package topic

import (
	"crypto/sha256"
	"fmt"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"cdcd/internal/cloud/objectstore"
	"cdcd/internal/large/largevalue"
	"cdcd/internal/test/env/kafkatest"
)

// newPart returns one byte of value as a part.
func newPart(value string, index int) *kgo.Record {
	r := kgo.KeyStringRecord(value, value[index:index+1])
	for name, v := range map[string]any{
		largevalue.IDHeader: value, largevalue.IndexHeader: index, largevalue.CountHeader: len(value),
		largevalue.SizeHeader: len(value), largevalue.ChecksumHeader: fmt.Sprintf("%x", sha256.Sum256([]byte(value))),
	} {
		r.Headers = append(r.Headers, kgo.RecordHeader{Key: name, Value: fmt.Append(nil, v)})
	}
	return r
}

func TestRead_Parts(t *testing.T) {
	f := newFixture(t, kafkatest.Fake(t), 1, Config{})
	f.produce(f.producer(), newPart("abc", 0), newPart("abc", 1), newPart("abc", 2), newPart("de", 0), newPart("de", 1), record("x"))
	for split := range int64(7) {
		f.wantRead("0:abc 3:de 5:x", 0, split, 6)
	}
	f.wantReadAt("0:abc 3:de", 0, 3)

	check(t, f.cluster.Fake().DeleteRecords("t", 0, 1))
	f.wantRead("2:"+missingParts+" 3:de", 1, 4)
	f.wantReadAt("2:"+missingParts, 2)
	f.cluster.Fake().Compact()
	f.wantRead("4:"+missingParts+" 5:x", 3, 6)
}

func TestRead_InterleavedParts(t *testing.T) {
	f := newFixture(t, kafkatest.Fake(t), 1, Config{})
	f.produce(f.producer(), newPart("ab", 0), record("x"), newPart("cd", 0), newPart("ab", 1), newPart("ef", 0), newPart("cd", 1), record("y"))
	f.wantRead("0:ab 1:x 2:cd 4:"+missingParts+" 6:y", 0, 7)
	f.wantReadAt("0:ab 2:cd 6:y", 0, 2, 6)
}

func TestRead_References(t *testing.T) {
	url := "file://" + t.TempDir()
	f := newFixture(t, kafkatest.Fake(t), 1, Config{Store: objectstore.Config{URL: url}})
	check(t, f.store.Put(t.Context(), "good", strings.NewReader("value")))
	check(t, f.store.Put(t.Context(), "long", strings.NewReader("values")))
	valid, p := fmt.Sprintf("later=1,size=5,sha256=%x", sha256.Sum256([]byte("value"))), f.producer()
	for i, c := range []struct{ address, header, want string }{
		{url + "/good", valid, "value"},
		{url + "/long", valid, corruptValue},
		{url + "/gone", valid, missingObject},
		{url + "-other/good", valid, foreignObject},
		{url + "/a/../good", valid, foreignObject},
		{url + "/good", "size=x", invalidHeaders},
	} {
		r := record(c.address)
		r.Headers = []kgo.RecordHeader{{Key: largevalue.BackedHeader, Value: []byte{1}}, {Key: largevalue.ReferenceHeader, Value: []byte(c.header)}}
		f.produce(p, r)
		f.wantReadAt(fmt.Sprintf("%d:%s", i, c.want), int64(i))
	}
}
