package incremental

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"

	"go.uber.org/zap"

	"cdcd/connector/signal"
	"cdcd/textfile"
)

// takenSuffix is appended to the name of the signal file while it is being processed.
const takenSuffix = ".taken"

// maxSignalLine is the maximum length of a line in the signal file, in bytes.
const maxSignalLine = 1 << 20

// fileChannel reads one signal from each line of a file. Delivery is at least once, even after
// a crash:
//
//  1. The file is renamed by appending takenSuffix. The next writer creates a new file.
//  2. Each complete line is applied. Once its effect is durable, the line is overwritten
//     with spaces.
//  3. The next poll reads the renamed file again, because a writer that opened it before
//     step 1 may have appended to it. If the file has not grown, it is removed.
//
// After a crash, the next poll resumes at step 2 with the non-blank lines, so only the line in
// progress can be repeated. A signal is lost only if its writer kept the file open for longer
// than a poll interval, so writers must open the file for each signal, as a shell's >> does.
// Debezium truncates the file right after reading it, and loses lines appended in between.
// Source: FileSignalChannel.
type fileChannel struct {
	path string
	send func(context.Context, signal.Signal) error // returns when the signal is durable or ctx ends
	healthLogger

	// lastSize is the size of the ".taken" file at the last poll, or 0 before it is read.
	lastSize int64
}

// poll processes the available signals.
func (f *fileChannel) poll(ctx context.Context) {
	err := f.drainClaimedFile(ctx)
	if err == nil {
		err = f.claimFile(ctx)
	}
	if ctx.Err() == nil {
		f.reportHealth(err)
	}
}

// claimFile renames and processes the signal file if it exists and is not empty.
func (f *fileChannel) claimFile(ctx context.Context) error {
	if _, err := os.Stat(f.path + takenSuffix); !errors.Is(err, fs.ErrNotExist) {
		return err // the previous file is still being processed
	}
	switch info, err := os.Stat(f.path); {
	case errors.Is(err, fs.ErrNotExist):
		return nil
	case err != nil:
		return err
	case !info.Mode().IsRegular():
		return fmt.Errorf("signal file %s is not a regular file; check signal.file", f.path)
	case info.Size() == 0:
		return nil
	}
	if err := os.Rename(f.path, f.path+takenSuffix); err != nil {
		return err
	}
	return f.drainClaimedFile(ctx)
}

// drainClaimedFile processes the signal file that claimFile renamed, and removes it if it has
// not grown since the last poll.
func (f *fileChannel) drainClaimedFile(ctx context.Context) error {
	file, err := os.OpenFile(f.path+takenSuffix, os.O_RDWR, 0)
	if errors.Is(err, fs.ErrNotExist) {
		f.lastSize = 0
		return nil
	}
	if err != nil {
		return err
	}
	defer file.Close()
	size, err := f.processLines(ctx, file)
	if err != nil {
		return err
	}
	if size != f.lastSize {
		f.lastSize = size
		return nil
	}
	f.lastSize = 0
	return os.Remove(file.Name())
}

// processLines sends the signals in a file, blanks their lines, and returns the file's size. An
// unterminated last line is processed only if it is valid JSON or the file has not grown.
func (f *fileChannel) processLines(ctx context.Context, file *os.File) (size int64, err error) {
	for r := bufio.NewReaderSize(file, maxSignalLine+1); ; {
		line, err := r.ReadSlice('\n')
		if errors.Is(err, bufio.ErrBufferFull) {
			return size, fmt.Errorf("the line at byte %d of %s exceeds the limit of 1 MiB; shorten it, or delete the file", size, file.Name())
		}
		if err != nil && !errors.Is(err, io.EOF) {
			return size, err
		}
		at := size
		size += int64(len(line))
		text, ended := bytes.CutSuffix(line, []byte("\n"))
		if ended || json.Valid(text) || size == f.lastSize {
			if err := f.sendLine(ctx, text); err != nil {
				return at, err
			}
			if _, err := file.WriteAt(bytes.Repeat([]byte(" "), len(text)), at); err != nil {
				return at, err
			}
		}
		if !ended {
			return size, nil
		}
	}
}

// sendLine sends the signal in a line. It logs and skips an invalid line.
func (f *fileChannel) sendLine(ctx context.Context, text []byte) error {
	// In a UTF-16LE file, splitting at '\n' leaves the newline's zero byte at the start of the
	// next line. Remove it.
	if len(text)%2 != 0 {
		text = bytes.TrimPrefix(text, []byte{0})
	}
	text = bytes.TrimSpace(textfile.Decode(text))
	if len(text) == 0 {
		return nil
	}
	s, err := signal.ParseMessage(text)
	if err != nil {
		f.log.Warn("ignoring an invalid signal", zap.Error(err))
		return nil
	}
	if err := f.send(ctx, withID(s, string(text))); !errors.Is(err, ErrNotCaptured) {
		return err
	}
	return nil // the stream has applied the signal and logged the ignored tables
}
