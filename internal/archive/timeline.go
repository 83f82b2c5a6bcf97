package archive

import (
	"context"
	"encoding/binary"
)

// maxOverlaps limits the cached results of compareFiles.
const maxOverlaps = 1024

// joinTimelines renames each timeline that the next one provably continues. An archiver that
// cannot read the head, for example without its key, begins a timeline although no reset occurred.
func (a *Archive) joinTimelines(ctx context.Context, runs []*run) error {
	var head, previous *run // the runs that reach furthest in the current and the previous timeline
	for _, r := range runs {
		if head == nil || head.first.Timeline != r.first.Timeline {
			head, previous = r, head
		} else if r.last.end.covers(head.last.end) {
			head = r
		}
		if previous == nil {
			continue
		}
		same, err := a.hasSameBinlog(ctx, previous.last, r)
		if err != nil && !isUnreadable(err) {
			return err
		}
		if same {
			renameTimeline(runs, previous.first.Timeline, r.first.Timeline)
			previous = nil
		}
	}
	return nil
}

func renameTimeline(runs []*run, from, to string) {
	for _, r := range runs {
		if r.first.Timeline == from {
			r.first.Timeline, r.last.Timeline = to, to
		}
	}
}

// hasSameBinlog reports whether r contains the end of an earlier segment, in the same binlog file.
func (a *Archive) hasSameBinlog(ctx context.Context, earlier entry, r *run) (bool, error) {
	p := earlier.end
	if earlier.Instance != r.first.Instance || !p.sharesFiles(r.last.end) || p.CompareOffset(r.first.start.Point) < 0 || p.CompareOffset(r.last.end.Point) > 0 {
		return false, nil
	}
	e, consistent, err := a.searchOffset(ctx, r, p)
	if !consistent {
		return false, err
	}
	pair := [2]Name{earlier.Name, e.Name}
	same, known := a.cache.findOverlap(pair)
	if !known {
		if same, err = a.compareFiles(ctx, earlier, e); err != nil {
			return false, err
		}
		a.cache.addOverlap(pair, same)
	}
	return same, nil
}

// compareFiles reports whether two segments share a binlog file, and agree on its creation time and
// on the event boundary at which the earlier one ends.
func (a *Archive) compareFiles(ctx context.Context, earlier, later entry) (bool, error) {
	before, err := a.readCreationTimes(ctx, earlier.Header)
	if err != nil {
		return false, err
	}
	after, err := a.readCreationTimes(ctx, later.Header)
	if err != nil {
		return false, err
	}
	for name, created := range before {
		if other, shared := after[name]; !shared {
			delete(before, name)
		} else if other != created {
			return false, nil
		}
	}
	if len(before) == 0 {
		return false, nil
	}
	return a.hasOffset(ctx, later, earlier.end)
}

// readCreationTimes returns the timestamp of the format description of each file in a segment.
func (a *Archive) readCreationTimes(ctx context.Context, h Header) (map[string]uint32, error) {
	times := map[string]uint32{}
	err := a.ScanFiles(ctx, h, func(f File) { times[f.Name] = binary.LittleEndian.Uint32(f.Format) })
	return times, err
}

// ScanFiles calls visit, in order, with each binlog file whose name and format description a
// segment contains. The format is valid only during the call.
func (a *Archive) ScanFiles(ctx context.Context, h Header, visit func(File)) error {
	if len(h.File.Format) >= eventHeaderSize {
		visit(h.File)
		if h.File.Name == h.End.File {
			return nil
		}
	}
	return a.ScanEvents(ctx, h.Name, func(file string, e Event) {
		if file != "" && e.Data[eventTypeOffset] == typeFormat {
			visit(File{file, e.Data})
		}
	})
}

// ScanEvents calls visit with each event of a segment and the name of its binlog file. A segment
// may begin between a rotate event and its format description. The previous segment then has the
// name, which is "" if that segment is deleted or unreadable.
func (a *Archive) ScanEvents(ctx context.Context, name Name, visit func(file string, e Event)) error {
	const typeRotate, rotateNameOffset = 4, 27
	file, first := "", true
	trackRotation := func(_ *Header, e Event) {
		if e.Data[eventTypeOffset] == typeRotate && len(e.Data) >= rotateNameOffset {
			file = string(e.Data[rotateNameOffset:])
		}
	}
	var previousErr error
	err := a.scanSegment(ctx, name, func(h *Header, e Event) {
		if first {
			file = h.File.Name
		}
		if first && e.Data[eventTypeOffset] == typeFormat && name.Index > 0 {
			if previousErr = a.scanSegment(ctx, Name{name.Chain, name.Index - 1}, trackRotation); previousErr != nil {
				file = ""
			}
		}
		first = false
		visit(file, e)
		trackRotation(h, e)
	})
	if err == nil && !isUnreadable(previousErr) {
		return previousErr
	}
	return err
}
