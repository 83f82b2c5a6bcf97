package sqlfiles

import (
	"fmt"
	"io"
	"regexp"
	"strings"
)

// ReadDump returns the statements of a schema dump, or of the vertical output of SHOW CREATE TABLE.
// The file's name, annotations and placeholders have no special meaning.
func ReadDump(path string, stdin io.Reader) ([]Statement, error) {
	r := reader{Options: Options{Stdin: stdin}}
	s, err := r.open(path)
	if err != nil {
		return nil, err
	}
	s.dump = true
	err = s.splitUntil(len(s.text), false)
	if err == nil && len(s.statements) == 0 {
		err = fmt.Errorf("%s: the dump contains no statements; create it with mysqldump --no-data", s.file)
	}
	return s.statements, err
}

const toolPrefix = `(?:\S*[/\\])?(?:mysql|mysqldump|mariadb|mariadb-dump)(?:\.exe)? ?: `

// These patterns match the start of a line that a client prints around the SQL.
var (
	// toolWarning matches the messages after which the table definitions are still complete.
	toolWarning = regexp.MustCompile(`(?i)^(?:Warning: |Info: |In order to ensure a consistent backup|Enter password:\s*$|` +
		toolPrefix + `(?:\[Warning\]|Warning|Deprecated program name|Error: .* when trying to dump (?:tablespaces|masking policies)))`)
	toolError = regexp.MustCompile(`(?i)^(?:` + toolPrefix + `|ERROR \d+ \()`)
	// resultBoundary ends a value of a vertical result.
	resultBoundary = regexp.MustCompile(`(?i)^(?:\*{27} \d+\. row \*{27}|\d+ rows? in set|character_set_client: )`)
	prompt         = regexp.MustCompile(`(?i)^(?:mysql|(?:MariaDB|MySQL) \[[^\]]*\])>`)
	// plainCommand matches the commands that cannot select another database.
	plainCommand  = regexp.MustCompile(`(?i)^[^>]*>\s*(?:SHOW\s+CREATE\s+\w+\s+[^.;\\]+(?:\\G;?|;)|exit;?|quit;?|\\q)?\s*$`)
	resultDetail  = regexp.MustCompile(`(?i)^(?:(?:Table|View|Database|collation_connection): |(?:Bye|ERROR:|(?:ERROR: )?No query specified)\s*$)`)
	resultLabel   = regexp.MustCompile(`(?i)^Create (?:Table|View|Database): `)
	tabularResult = regexp.MustCompile(`(?i)^(?:\+-+\+-|\w+\tCreate Table\b)`)
)

// scanClientOutput returns the length of the text at the start of rest that is not SQL, or 0. The
// splitter never calls it inside a string.
func (s *splitter) scanClientOutput(rest string) (int, error) {
	if before := strings.TrimRight(s.text[:s.offset], " \t"); before != "" && !strings.HasSuffix(before, "\n") {
		return 0, nil
	}
	line, _, _ := strings.Cut(rest, "\n")
	switch {
	case s.body.program: // a label resembles a message
		return 0, nil
	case toolWarning.MatchString(line):
		return len(line), s.finishStatement()
	case toolError.MatchString(line):
		return 0, s.errorAt(s.offset, "this line is an error from the client, so tables may be missing; fix its cause and create the dump again")
	case prompt.MatchString(line) && !plainCommand.MatchString(line):
		return 0, s.errorAt(s.offset, "this command may select another database; remove the line, and pass the database or add a USE statement")
	case resultBoundary.MatchString(line), prompt.MatchString(line):
		return len(line), s.finishStatement()
	case s.start >= 0:
		return 0, nil
	case resultDetail.MatchString(line):
		return len(line), nil
	case tabularResult.MatchString(line):
		return 0, s.errorAt(s.offset, `cannot read a result in columns; end SHOW CREATE TABLE with \G, or use mysqldump --no-data`)
	}
	return len(resultLabel.FindString(line)), nil
}
