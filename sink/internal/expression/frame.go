package expression

import (
	"errors"
	"fmt"
	"time"
	"unsafe"

	"cdcd/sink/internal/rowerror"
	"cdcd/sink/shape"
)

// Limits of one evaluation. docs/reference/limits.md lists them.
const (
	// An evaluation may allocate maxMemory, plus memoryPerColumnByte times the size of the
	// largest value that it reads.
	maxMemory           = 32 << 20
	memoryPerColumnByte = 16
	maxDuration         = 10 * time.Second

	// workPerClockCheck is the number of bytes that an evaluation processes between checks of
	// its time limit. A typical evaluation processes fewer, so it never calls time.Now.
	workPerClockCheck = 1 << 20
	valueSize         = int(unsafe.Sizeof(value{}))
)

// errLimit is wrapped by the errors for all limits of an evaluation.
var errLimit = errors.New("the expression exceeds the limit")

// frame is the state of one evaluation.
type frame struct {
	row       *shape.Row // the current row; nil while constants are precomputed
	variables []value
	arena     []value // memory for operands and for the items of lists and structs
	returned  bool    // a return statement has run
	usage
}

type usage struct {
	allocated     int
	largestColumn int
	work          int // bytes processed since the clock was last read
	deadline      time.Time
}

func newFrame(e *Expression) *frame { return &frame{variables: make([]value, e.variables)} }

// reset prepares the frame for the next row. It drops all references to the previous row.
func (f *frame) reset() {
	clear(f.variables)
	clear(f.arena)
	f.row, f.arena, f.returned, f.usage = nil, f.arena[:0], false, usage{}
}

// reserve allocates n null values that are valid until the frame is reset. It adds their size
// to the memory usage, but does not check the memory limit itself.
func (f *frame) reserve(n int) []value {
	start := len(f.arena)
	if start+n > cap(f.arena) { // no copy: slices returned earlier keep using the old array
		f.arena, start = make([]value, 0, max(2*cap(f.arena), n, 16)), 0
	}
	f.arena = f.arena[:start+n]
	f.allocated += n * valueSize
	return f.arena[start : start+n : start+n]
}

func (f *frame) memoryLimit() int { return maxMemory + memoryPerColumnByte*f.largestColumn }

// allocate adds size bytes to the evaluation's memory usage, and returns an error if a limit is
// exceeded. Call it before the memory is allocated.
func (f *frame) allocate(size int) error {
	if f.allocated += size; f.allocated > f.memoryLimit() {
		return errMemoryLimit()
	}
	return f.chargeWork(size)
}

// checkWorstCase returns an error if the largest possible size of a result is far above the
// memory limit. It is for operations whose exact size is not known in advance. The worst case
// is rare, so up to eight times the limit is allowed.
func (f *frame) checkWorstCase(size float64) error {
	if size > 8*float64(f.memoryLimit()) {
		return errMemoryLimit()
	}
	return nil
}

func errMemoryLimit() error {
	return rowerror.Mark(fmt.Errorf("%w of %d MiB of memory for one row; simplify the expression, or skip large values in it", errLimit, maxMemory>>20))
}

// chargeWork records that size bytes were processed. After every workPerClockCheck bytes, it
// checks the evaluation's time and memory limits.
func (f *frame) chargeWork(size int) error {
	if f.work += size; f.work < workPerClockCheck {
		return nil
	}
	return f.checkLimits()
}

func (f *frame) checkLimits() error {
	switch now := time.Now(); {
	case f.allocated > f.memoryLimit():
		return errMemoryLimit()
	case f.deadline.IsZero():
		f.deadline = now.Add(maxDuration)
	case now.After(f.deadline):
		return fmt.Errorf("%w of %v for one row", errLimit, maxDuration)
	}
	f.work = 0
	return nil
}
