package sqlfiles

import (
	"fmt"
	"io"
	"os"
	"regexp"
	"strings"

	"cdcd/internal/base/message"
	"cdcd/textfile"
)

// Limits for one dump, or for all migrations together. docs/reference/limits.md lists them.
const (
	maxBytes      = 64 << 20
	maxStatements = 1_000_000
)

// Stdin is the path that selects [Options.Stdin].
const Stdin = "-"

// Statement is one SQL statement or client command.
type Statement struct {
	File         string
	Line, Column int      // the 1-based position of the first character; a column is one code point
	SQL          string   // without leading comments and the delimiter
	Accepted     []string // the codes in the preceding cdcd:accept comments
	// ResetsDatabase means that the tool selects the default database again before this statement.
	ResetsDatabase bool
}

// Error is a problem at a position in a file.
type Error = message.PositionError

// Options selects the migrations to read.
type Options struct {
	After        string            // version of the last applied migration; "" if all are pending
	ReadApplied  bool              // also read the migrations up to After
	Ignore       []string          // patterns for the base names of files and directories to skip
	Placeholders map[string]string // values for ${name}, keyed in lower case
	Stdin        io.Reader
}

// Read returns the statements of the migrations in the files and directories.
func (o Options) Read(paths ...string) (applied, pending []Statement, err error) {
	files, err := listFiles(paths, o.Ignore)
	if err != nil {
		return nil, nil, err
	}
	before, after, err := orderFiles(files, o.After)
	if err != nil {
		return nil, nil, err
	}
	r := reader{Options: o}
	if o.ReadApplied {
		if applied, err = r.readMigrations(before); err != nil {
			return nil, nil, err
		}
	}
	pending, err = r.readMigrations(after)
	return applied, pending, err
}

// reader applies the limits to a series of files.
type reader struct {
	Options
	bytes, statements int // read so far
}

func (r *reader) readMigrations(files []file) (all []Statement, err error) {
	reset, previous := false, file{}
	for _, f := range files {
		if f.program {
			return nil, f.notSQLError()
		}
		s, err := r.open(f.path)
		if err != nil {
			return nil, err
		}
		s.expand = r.expandPlaceholders
		if err := s.splitMigration(f.sections); err != nil {
			return nil, err
		}
		// Flyway resets the database before a migration's beforeEachMigrate callbacks.
		reset = reset || (f.role != unversioned && !f.numbered && !strings.HasPrefix(previous.event, "beforeEach"))
		previous = f
		if len(s.statements) > 0 {
			s.statements[0].ResetsDatabase, reset = reset, false
		}
		r.statements += len(s.statements)
		all = append(all, s.statements...)
	}
	return all, nil
}

// open reads and decodes a file.
func (r *reader) open(path string) (*splitter, error) {
	in, name := r.Stdin, "stdin"
	if path != Stdin || in == nil {
		f, err := os.Open(path)
		if err != nil {
			return nil, err
		}
		defer f.Close()
		in, name = f, path
	}
	data, err := io.ReadAll(io.LimitReader(in, int64(maxBytes-r.bytes+1)))
	if err != nil {
		return nil, err
	}
	if r.bytes += len(data); r.bytes > maxBytes {
		return nil, fmt.Errorf("%s: the SQL %w of %d MiB; create a dump with --no-data, or exclude data migrations with --ignore", name, textfile.ErrLimit, maxBytes>>20)
	}
	if len(data) == 0 && path == Stdin {
		return nil, fmt.Errorf("%s is empty; check the command that writes to it", name)
	}
	text := string(textfile.Decode(data))
	if !strings.Contains(text, "\n") {
		text = strings.ReplaceAll(text, "\r", "\n")
	}
	return newSplitter(name, text, maxStatements-r.statements), nil
}

// placeholder matches Flyway's ${name}, and goose's ${name:-default}.
var placeholder = regexp.MustCompile(`\$\{([\w.:-]+?)(:-[^${}\n]*)?\}`)

// expandPlaceholders replaces the placeholders that have a value. As in Flyway, names ignore
// letter case.
func (o Options) expandPlaceholders(sql string) string {
	return placeholder.ReplaceAllStringFunc(sql, func(text string) string {
		match := placeholder.FindStringSubmatch(text)
		if value, ok := o.Placeholders[strings.ToLower(match[1])]; ok {
			return value
		}
		if value, ok := strings.CutPrefix(match[2], ":-"); ok {
			return value
		}
		return text
	})
}
