package sqlfiles

import (
	"fmt"
	"regexp"
	"strings"
	"unicode/utf8"
)

// splitter divides the text of one file into statements.
type splitter struct {
	file, text string
	offset     int
	limit      int                     // the maximum number of statements
	expand     func(sql string) string // replaces placeholders; nil if they have no meaning
	dump       bool                    // the text may contain a client's messages
	statements []Statement

	delimiter   string
	noBackslash bool // sql_mode contains NO_BACKSLASH_ESCAPES

	// The current statement.
	start, end   int  // offsets of its tokens; start is -1 before the first
	executable   bool // the offset is inside /*! */
	body         compound
	accepted     []string
	acceptOffset int

	located, line, column int // the last argument and results of locate
}

func newSplitter(file, text string, limit int) *splitter {
	return &splitter{file: file, text: text, limit: limit, delimiter: ";", start: -1, line: 1, column: 1}
}

// locate returns the position of an offset. Offsets must not decrease between calls.
func (s *splitter) locate(offset int) (line, column int) {
	for _, r := range s.text[s.located:offset] {
		s.column++
		if r == '\n' {
			s.line, s.column = s.line+1, 1
		}
	}
	s.located = offset
	return s.line, s.column
}

func (s *splitter) errorAt(offset int, message string) error {
	line, column := s.locate(offset)
	return &Error{File: s.file, Line: line, Column: column, Message: message}
}

// splitUntil reads the statements before an offset. The last one needs no delimiter. If
// delimited is true, the offset also ends a compound statement.
func (s *splitter) splitUntil(end int, delimited bool) error {
	for s.offset < end {
		n, err := s.scan(s.text[s.offset:end])
		if err != nil {
			return err
		}
		s.offset += n
	}
	s.body.add(";")
	if s.body.isOpen() && !delimited {
		return s.errorAt(s.start, "cannot find the END of this compound statement; if it is complete, enclose it in DELIMITER commands")
	}
	return s.finishStatement()
}

var (
	delimiterCommand = regexp.MustCompile(`(?i)^(?:delimiter\b|\\d)[ \t]*(\S*)`)
	// lineCommand matches the client commands that need no delimiter.
	lineCommand = regexp.MustCompile(`(?i)^(?:use[ \t]+(?:\w+|` + "`[^`\n]+`" + `)[ \t\r]*\n|(?:source|\\\.)[ \t][^;\n]*)`)
	setSQLMode  = regexp.MustCompile(`(?i)^(?:/\*!\d*\s*)?SET\s+(?:[^;]*,\s*)?(?:SESSION\s+|@@SESSION\.|@@)?sql_mode\s*:?=\s*(REPLACE)?`)
)

// scan processes the element at the start of rest, and returns its length.
func (s *splitter) scan(rest string) (int, error) {
	if n := len(rest) - len(strings.TrimLeft(rest, " \t\r\n\v\f\ufeff")); n > 0 {
		return n, nil
	}
	if s.dump {
		if n, err := s.scanClientOutput(rest); n > 0 || err != nil {
			return n, err
		}
	}
	switch {
	case s.delimiter != ";" && strings.HasPrefix(rest, s.delimiter):
		return len(s.delimiter), s.finishStatement()
	case strings.HasPrefix(rest, `\g`), strings.HasPrefix(rest, `\G`):
		return 2, s.finishStatement()
	case rest[0] == ';':
		// The server splits at semicolons even if the client uses another delimiter.
		s.body.add(";")
		if s.body.isOpen() {
			return 1, nil
		}
		return 1, s.finishStatement()
	}
	switch n, ok := commentLength(rest, s.start < 0); {
	case !ok:
		return 0, s.errorAt(s.offset, "unterminated comment")
	case n > 0:
		return n, s.readAccept(rest[:n])
	case s.start < 0:
		return s.startStatement(rest)
	}
	return s.scanToken(rest)
}

// startStatement scans a client command or the first token of a statement.
func (s *splitter) startStatement(rest string) (int, error) {
	if m := delimiterCommand.FindStringSubmatch(rest); m != nil {
		if s.delimiter = strings.Trim(m[1], "'\"`"); s.delimiter == "" || len(s.delimiter) > 15 {
			return 0, s.errorAt(s.offset, "DELIMITER requires a delimiter of 1 to 15 bytes")
		}
		return len(m[0]), nil
	}
	s.start = s.offset
	if command := strings.TrimSpace(lineCommand.FindString(rest)); command != "" {
		s.end = s.start + len(command)
		return len(command), s.finishStatement()
	}
	return s.scanToken(rest)
}

func (s *splitter) scanToken(rest string) (int, error) {
	n := executablePrefixLength(rest)
	switch {
	case n > 0:
		s.executable = true
	case s.executable && strings.HasPrefix(rest, "*/"):
		s.executable, n = false, 2
	default:
		var ok bool
		if n, ok = s.tokenLength(rest); !ok {
			return 0, s.errorAt(s.offset, "unterminated string or quoted name")
		}
		if err := s.checkToken(rest[:n]); err != nil {
			return 0, err
		}
		s.body.add(rest[:n])
	}
	s.end = s.offset + n
	return n, nil
}

// checkToken rejects a keyword or name that would be misread. A string may contain any bytes.
func (s *splitter) checkToken(token string) error {
	switch {
	case token[0] == '\'', token[0] == '"', token[0] == '$' && strings.HasSuffix(token, "$"):
	case token[0] < ' ', !utf8.ValidString(token):
		return s.errorAt(s.offset, "invalid character; the file must be uncompressed text in UTF-8 or UTF-16")
	case token[0] != '`' && strings.Contains(token, "\u00a0"):
		return s.errorAt(s.offset+strings.Index(token, "\u00a0"), "non-breaking space (U+00A0); replace it with a regular space")
	case s.expand != nil && strings.Contains(token, "${"):
		if m := placeholder.FindStringSubmatch(s.expand(token)); m != nil {
			return s.errorAt(s.offset, fmt.Sprintf("placeholder %s has no value; pass --placeholder %s=VALUE", m[0], m[1]))
		}
	}
	return nil
}

// finishStatement appends the current statement, unless it is empty.
func (s *splitter) finishStatement() error {
	s.body = compound{}
	switch {
	case s.start < 0:
		return nil
	case s.executable:
		return s.errorAt(s.start, "unterminated versioned comment")
	case len(s.statements) >= s.limit:
		return s.errorAt(s.start, fmt.Sprintf("the SQL has more than %d statements; create a dump with --no-data, or exclude data migrations with --ignore", maxStatements))
	}
	sql := s.text[s.start:s.end]
	parts := []Statement{{SQL: sql}}
	if s.expand != nil && strings.Contains(sql, "${") {
		// A value may contain several statements, or turn this one into a comment.
		inner := newSplitter(s.file, s.expand(sql), s.limit-len(s.statements))
		inner.noBackslash = s.noBackslash
		inner.line, inner.column = s.locate(s.start)
		if err := inner.splitUntil(len(inner.text), true); err != nil {
			return err
		}
		parts = inner.statements
	}
	line, column := s.locate(s.start)
	for _, part := range parts {
		s.statements = append(s.statements, Statement{File: s.file, Line: line, Column: column, SQL: part.SQL, Accepted: s.accepted})
	}
	if m := setSQLMode.FindStringSubmatch(sql); m != nil {
		s.noBackslash = m[1] == "" && strings.Contains(strings.ToUpper(sql), "NO_BACKSLASH_ESCAPES")
	}
	s.start, s.accepted = -1, nil
	return nil
}
