package mark

import (
	"context"
	"encoding/json"
	"fmt"
	"hash/crc32"
	"hash/fnv"
	"slices"
)

// Backup is a sink that keeps a copy of the marks in its state topic, in case raft is lost. The copy
// is divided into pages, so that a change rewrites only a small part.
type Backup interface {
	// PutMarks adds pages to the next commit. That state record and all later ones contain the stamp.
	PutMarks(stamp string, pages map[int][]byte)
	// ReadMarks returns the last committed version of each page.
	ReadMarks(ctx context.Context) (map[int][]byte, error)
}

const (
	pageCount = 64
	// stampFormat has the version and the checksum of a backup. Its length is constant.
	stampFormat = "%016x-%016x"
	emptyPage   = "{}"
)

// pageSums holds a checksum of each page, which is 0 if the page is empty.
type pageSums [pageCount]uint64

func (s *pageSums) total() (sum uint64) {
	for _, page := range s {
		sum ^= page
	}
	return sum
}

// update sets the checksums of pages, and removes the unchanged pages from the map.
func (s *pageSums) update(pages map[int][]byte) {
	for i, data := range pages {
		var sum uint64
		if string(data) != emptyPage {
			h := fnv.New64a()
			_, _ = h.Write(data)
			sum = h.Sum64()
		}
		if s[i] == sum {
			delete(pages, i)
		}
		s[i] = sum
	}
}

// parseStamp returns zeros for "".
func parseStamp(stamp string) (version Serial, sum uint64) {
	_, _ = fmt.Sscanf(stamp, stampFormat, &version, &sum)
	return version, sum
}

func pageOf(name string) int { return int(crc32.ChecksumIEEE([]byte(name)) % pageCount) }

// encodePages returns the pages of s that u affects, or all pages if u is nil.
func encodePages(s *Set, u *Update) map[int][]byte {
	pages := map[int]*Update{}
	for _, i := range affectedPages(u) {
		pages[i] = &Update{Topics: map[string]string{}}
	}
	for key, m := range s.marks {
		if page := pages[pageOf(key.Output.String())]; page != nil {
			page.Put = append(page.Put, m)
		}
	}
	for name, value := range s.entries() {
		if page := pages[pageOf(name)]; page != nil {
			page.Topics[name] = value
		}
	}
	encoded := map[int][]byte{}
	for i, page := range pages {
		slices.SortFunc(page.Put, func(a, b Mark) int { return a.compare(b.Key) })
		encoded[i], _ = json.Marshal(page) //nolint:errchkjson // only a time after the year 9999 fails
	}
	return encoded
}

func affectedPages(u *Update) (pages []int) {
	if u == nil {
		for i := range pageCount {
			pages = append(pages, i)
		}
		return pages
	}
	for _, m := range u.Put {
		pages = append(pages, pageOf(m.Output.String()))
	}
	for _, d := range u.Delete {
		pages = append(pages, pageOf(d.Output.String()))
	}
	for name := range u.Topics {
		pages = append(pages, pageOf(name))
	}
	return pages
}

func readBackup(ctx context.Context, b Backup) (s Set, _ error) {
	pages, err := b.ReadMarks(ctx)
	if err != nil {
		return s, fmt.Errorf("read the marks in the state topic: %w", err)
	}
	for i, data := range pages {
		var page Update
		if err := json.Unmarshal(data, &page); err != nil {
			return s, fmt.Errorf("read page %d of the marks in the state topic: %w", i, err)
		}
		s.Apply(page)
	}
	return s, nil
}
