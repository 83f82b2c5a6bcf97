package archive

import (
	"encoding/binary"
	"fmt"
	"testing"
)

func sampleFileName(n uint32) string { return fmt.Sprintf("binlog.%06d", n) }

func (r *segmentRig) appendRotate(w *Writer, file uint32) {
	r.check(w.Append(sampleEvent(4, 4, append(make([]byte, 8), sampleFileName(file)...))))
}

// appendFormat begins a file whose creation time equals its number.
func (r *segmentRig) appendFormat(w *Writer, file uint32) {
	e := sampleEvent(typeFormat, 4, make([]byte, 60))
	binary.LittleEndian.PutUint32(e.Data, file)
	r.check(w.Append(e))
	w.SetFile(File{sampleFileName(file), e.Data})
}

// flushAt ends a segment at a boundary, and returns it.
func (r *segmentRig) flushAt(w *Writer, file uint32, offset uint64) entry {
	end := sampleBoundary(1)
	end.File, end.Offset = sampleFileName(file), offset
	w.Mark(end, 1)
	r.check(w.Flush())
	return mustGet(parseEntry(r.stored[len(r.stored)-1]))
}

func TestScanFiles_CutAfterRotateEvent(t *testing.T) {
	r := newSegmentRig(t, 0)
	w := r.newWriter(WriterConfig{Start: *sampleBoundary(0)})
	r.appendFormat(w, 1)
	r.appendRotate(w, 2)
	r.check(w.Flush())
	r.appendFormat(w, 2)
	r.appendRotate(w, 3)
	r.appendFormat(w, 3)
	var last string
	r.check(r.archive.ScanFiles(t.Context(), r.flushAt(w, 3, 100).Header, func(f File) {
		if last = sampleFileName(binary.LittleEndian.Uint32(f.Format)); f.Name != last {
			t.Errorf("%s has the format description of %s", f.Name, last)
		}
	}))
	if last != sampleFileName(3) {
		t.Errorf("the last file is %q", last)
	}
}

// A server that is restored from a disk snapshot has a shorter copy of its file. It repeats the
// lost GTIDs and offsets in the next file.
func TestTimelines_OffsetInAnotherFile(t *testing.T) {
	for _, restored := range []bool{false, true} {
		r, commit := newSegmentRig(t, 0), sampleEvent(typeXID, 500, nil)
		w := r.newWriter(WriterConfig{Start: *sampleBoundary(0)})
		r.appendFormat(w, 1)
		r.check(w.Append(commit))
		earlier := r.flushAt(w, 1, commit.End)

		w = r.newWriter(WriterConfig{Start: *sampleBoundary(0)})
		r.appendFormat(w, 1)
		if !restored {
			r.check(w.Append(commit))
		}
		r.appendRotate(w, 2)
		r.appendFormat(w, 2)
		r.check(w.Append(commit))
		later := r.flushAt(w, 2, commit.End)
		same, err := r.archive.hasSameBinlog(t.Context(), earlier, &run{first: later, last: later})
		if err != nil || same == restored {
			t.Errorf("restored %t: got %t and %v", restored, same, err)
		}
	}
}
