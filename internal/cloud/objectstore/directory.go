package objectstore

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"iter"
	"os"
	"path"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"cdcd/internal/problem"
)

// directory stores each object as a file. It never creates its root, because a missing root may
// be an unmounted volume.
type directory struct {
	Location
	calls        chan struct{} // a semaphore for the running calls, including abandoned ones
	stallTimeout time.Duration
}

// maxCalls limits the threads that retries can leave blocked in one hung directory.
const maxCalls = 64

// callsByRoot holds each root's semaphore, because abandoned calls outlive their store.
var callsByRoot sync.Map

func newDirectory(loc Location) *directory {
	calls, _ := callsByRoot.LoadOrStore(loc.Path, make(chan struct{}, maxCalls))
	return &directory{loc, calls.(chan struct{}), 30 * time.Second}
}

// hungError means that a file or directory does not respond. Its message omits the key.
type hungError struct{ key string }

func (hungError) Error() string { return "the filesystem made no progress; check the mount" }

func (hungError) Problem() problem.Kind {
	return problem.Kind{Code: "large.store"}
}

// NameHungFile adds the URL of the file or directory to an error that reports a hung filesystem. It
// returns other errors unchanged. Do not log the result if keys are derived from row values.
func NameHungFile(s Store, err error) error {
	if hung, ok := errors.AsType[hungError](err); ok {
		return fmt.Errorf("%w of %s", err, s.URL(hung.key))
	}
	return err
}

// watchStall returns a context that ends unless the timer is reset or stopped within the stall
// timeout.
func (d *directory) watchStall(ctx context.Context, key string) (_ context.Context, _ *time.Timer, stop func()) {
	ctx, cancel := context.WithCancelCause(ctx)
	timer := time.AfterFunc(d.stallTimeout, func() { cancel(hungError{key}) })
	return ctx, timer, func() {
		timer.Stop()
		cancel(nil)
	}
}

// contextError returns a hungError after a stall, and ctx.Err() otherwise.
func contextError(ctx context.Context) error {
	err := ctx.Err()
	if hung, ok := errors.AsType[hungError](context.Cause(ctx)); ok {
		return hung
	}
	return err
}

func (*directory) Close() error { return nil }

// withRoot calls f with the root directory, which it opens each time to follow a remount.
// A system call on a hung filesystem cannot be interrupted, so f is abandoned if ctx ends.
func (d *directory) withRoot(ctx context.Context, op Operation, f func(*os.Root) error) error {
	if err := contextError(ctx); err != nil {
		return d.Annotate(op, err)
	}
	select {
	case d.calls <- struct{}{}:
	case <-ctx.Done():
		return d.Annotate(op, contextError(ctx))
	}
	done := make(chan error, 1)
	go func() {
		defer func() { <-d.calls }()
		root, err := os.OpenRoot(d.Path)
		if err == nil {
			defer root.Close()
			err = f(root)
		} else if isMissing(err) {
			err = errors.New("the directory does not exist; create or mount it")
		}
		done <- err
	}()
	select {
	case err := <-done:
		return d.Annotate(op, withoutPath(err))
	case <-ctx.Done():
		return d.Annotate(op, contextError(ctx))
	}
}

func (d *directory) Put(ctx context.Context, key string, r io.Reader) error {
	if err := ValidateKeys(key); err != nil {
		return d.Annotate(OpPut, err)
	}
	ctx, timer, stop := d.watchStall(ctx, key)
	defer stop()
	// The pipe keeps an abandoned write from using r.
	content, w := io.Pipe()
	done := make(chan error, 1)
	go func() {
		defer content.Close()
		done <- d.withRoot(ctx, OpPut, func(root *os.Root) error { return writeFile(root, key, content) })
	}()
	size, err := io.Copy(w, progressReader{r, timer, d.stallTimeout})
	timer.Reset(d.stallTimeout + time.Duration(size>>20)*time.Second) // Sync may have to write the whole file.
	w.CloseWithError(err)
	return <-done
}

// progressReader runs a timer between two reads, while the bytes are being written.
type progressReader struct {
	r       io.Reader
	timer   *time.Timer
	timeout time.Duration
}

func (p progressReader) Read(b []byte) (int, error) {
	p.timer.Stop()
	defer p.timer.Reset(p.timeout)
	return p.r.Read(b)
}

// timedReader runs a timer only during a read, so that a slow caller causes no timeout.
type timedReader progressReader

func (t timedReader) Read(b []byte) (int, error) {
	t.timer.Reset(t.timeout)
	defer t.timer.Stop()
	return t.r.Read(b)
}

func writeFile(root *os.Root, key string, r io.Reader) error {
	temp := key + ".tmp-" + rand.Text()
	f, err := createFile(root, temp)
	if err != nil {
		return err
	}
	if _, err = io.Copy(f, r); err == nil {
		err = f.Sync()
	}
	if err = errors.Join(err, f.Close()); err == nil {
		err = root.Rename(temp, key)
	}
	if err != nil {
		_ = removeFile(root, temp) // List reports the file if it remains.
		return err
	}
	// Another writer may have created a parent and not synced it, so all parents are synced.
	for dir := key; dir != "." && err == nil; {
		dir = path.Dir(dir)
		err = syncDirectory(root, dir)
	}
	return err
}

// createFile creates a file and its parents. It retries if a concurrent Delete removes a parent
// that is still empty.
func createFile(root *os.Root, name string) (f *os.File, err error) {
	for range 100 {
		if err = root.MkdirAll(path.Dir(name), 0o770); err == nil {
			f, err = root.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o640)
		}
		if !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, fs.ErrExist) {
			break
		}
	}
	if err == nil {
		shareWithGroup(root, name)
	}
	return f, err
}

// sharedMode marks a root that its group shares. Write permission alone may result from a umask.
const sharedMode = fs.ModeSetgid | 0o020

// shareWithGroup overrides the umask for a file and its parents if the root has sharedMode, so that
// nodes with different user IDs can use it. Errors are ignored, because only the owner can change a
// mode, and some filesystems have none.
func shareWithGroup(root *os.Root, name string) {
	top, err := root.Stat(".")
	if err != nil || top.Mode()&sharedMode != sharedMode {
		return
	}
	for want := fs.FileMode(0o040); name != "."; name, want = path.Dir(name), 0o070 {
		if info, err := root.Lstat(name); err == nil && info.Mode()&want != want && groupID(info) == groupID(top) {
			_ = root.Chmod(name, info.Mode()|want)
		}
	}
}

func groupID(info fs.FileInfo) uint32 { return info.Sys().(*syscall.Stat_t).Gid }

func syncDirectory(root *os.Root, name string) error {
	dir, err := root.Open(name)
	if err != nil {
		return err
	}
	defer dir.Close()
	return dir.Sync()
}

func (d *directory) Get(ctx context.Context, key string) (io.ReadCloser, error) {
	if err := ValidateKeys(key); err != nil {
		return nil, d.Annotate(OpGet, err)
	}
	content, w := io.Pipe()
	opened := make(chan error, 2)
	go func() {
		ctx, timer, stop := d.watchStall(ctx, key)
		defer stop()
		err := d.withRoot(ctx, OpGet, func(root *os.Root) error {
			if info, err := root.Stat(key); isMissing(err) || (err == nil && info.IsDir()) {
				return fs.ErrNotExist
			}
			f, err := root.Open(key)
			if err != nil {
				return err
			}
			defer f.Close()
			opened <- nil
			_, err = io.Copy(w, timedReader{f, timer, d.stallTimeout})
			return err
		})
		w.CloseWithError(err)
		opened <- err
	}()
	if err := <-opened; err != nil {
		return nil, err
	}
	return content, nil
}

func (d *directory) List(ctx context.Context, prefix string) iter.Seq2[Object, error] {
	return func(yield func(Object, error) bool) { d.walk(ctx, "", prefix, yield) }
}

// walk yields the objects below dir, and reports whether the list continues.
func (d *directory) walk(ctx context.Context, dir, prefix string, yield func(Object, error) bool) bool {
	var entries []Object
	watched, timer, stop := d.watchStall(ctx, dir)
	err := d.withRoot(watched, OpList, func(root *os.Root) (err error) {
		entries, err = readDirectory(root, dir, prefix, func() { timer.Reset(d.stallTimeout) })
		return err
	})
	stop()
	if err != nil {
		yield(Object{}, err)
		return false
	}
	for _, entry := range entries {
		if strings.HasSuffix(entry.Key, "/") {
			if !d.walk(ctx, entry.Key, prefix, yield) {
				return false
			}
		} else if !yield(entry, nil) {
			return false
		}
	}
	return true
}

// readDirectory returns the files and subdirectories of dir that can match prefix, in key order.
// The key of a subdirectory ends with a slash. Symbolic links are not objects.
func readDirectory(root *os.Root, dir, prefix string, progress func()) ([]Object, error) {
	entries, err := readEntries(root, path.Clean(dir), progress)
	if err != nil && !isMissing(err) {
		return nil, err
	}
	var objects []Object
	for _, entry := range entries {
		progress()
		switch key := dir + entry.Name(); {
		case entry.IsDir() && (strings.HasPrefix(key, prefix) || strings.HasPrefix(prefix, key+"/")):
			objects = append(objects, Object{Key: key + "/"})
		case entry.Type().IsRegular() && strings.HasPrefix(key, prefix):
			if info, err := entry.Info(); err == nil {
				objects = append(objects, Object{key, info.Size(), info.ModTime()})
			} else if !isMissing(err) {
				return nil, err
			}
		}
	}
	slices.SortFunc(objects, func(a, b Object) int { return strings.Compare(a.Key, b.Key) })
	return objects, nil
}

// readEntries reads a directory in batches, and calls progress after each.
func readEntries(root *os.Root, dir string, progress func()) (entries []fs.DirEntry, err error) {
	f, err := root.Open(dir)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	for {
		batch, err := f.ReadDir(100)
		entries = append(entries, batch...)
		if errors.Is(err, io.EOF) {
			return entries, nil
		} else if err != nil {
			return entries, err
		}
		progress()
	}
}

func (d *directory) Delete(ctx context.Context, keys ...string) error {
	if err := ValidateKeys(keys...); err != nil {
		return d.Annotate(OpDelete, err)
	}
	for _, key := range keys {
		ctx, cancel := context.WithTimeoutCause(ctx, d.stallTimeout, hungError{key})
		err := d.withRoot(ctx, OpDelete, func(root *os.Root) error { return removeFile(root, key) })
		cancel()
		if err != nil {
			return err
		}
	}
	return nil
}

// removeFile removes a file and the parents that become empty.
func removeFile(root *os.Root, name string) error {
	if err := root.Remove(name); err != nil && !isMissing(err) && !errors.Is(err, syscall.ENOTEMPTY) {
		return err
	}
	for dir := path.Dir(name); dir != "." && removeEmptyDirectory(root, dir); {
		dir = path.Dir(dir)
	}
	return nil
}

func removeEmptyDirectory(root *os.Root, name string) bool {
	info, err := root.Lstat(name)
	return err == nil && info.IsDir() && root.Remove(name) == nil
}

func isMissing(err error) bool {
	return errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR)
}

// withoutPath returns the cause of a filesystem error, because its path contains the key.
func withoutPath(err error) error {
	if e, ok := errors.AsType[*fs.PathError](err); ok {
		return withoutPath(e.Err)
	}
	if e, ok := errors.AsType[*os.LinkError](err); ok {
		return withoutPath(e.Err)
	}
	return err
}
