// Package scenario defines the text form of what happened to one family of tables in the audit.
package scenario

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/suite/audit/oracle"
)

const (
	// Database stands for the family's database in the text of a step.
	Database = "family_db"
	// SecretColumn is the column that a connector may hide.
	SecretColumn = "secret"
)

// Settings are shared by the families of one connector.
type Settings struct {
	Server     mysqltest.Version
	TimeZone   string // the server's default
	Metadata   string // binlog_row_metadata
	Format     oracle.Format
	Partitions int
	Hide       bool // SecretColumn is hidden from the start
}

const settingsFormat = "server=%q zone=%s metadata=%s format=%s partitions=%d hide=%t"

func (s Settings) String() string {
	return fmt.Sprintf(settingsFormat, s.Server, s.TimeZone, s.Metadata, s.Format, s.Partitions, s.Hide)
}

// Verb is the first word of a step.
type Verb string

// These verbs affect one family. The comments show the text that follows.
const (
	Session  Verb = "session"  // ASSIGNMENTS: the variables of the round's next statements, besides the defaults
	SQL      Verb = "sql"      // STATEMENT, which the server may refuse
	Percona  Verb = "percona"  // TABLE CLAUSES: runs pt-online-schema-change
	Expire   Verb = "expire"   // TABLE COUNT: deletes the records up to the COUNT oldest live ones, as retention does
	Snapshot Verb = "snapshot" // TABLE: takes an incremental snapshot
	Hide     Verb = "hide"     // true or false: edits the rule for SecretColumn
	Capture  Verb = "capture"  // true or false: edits table.include.list
	Key      Verb = "key"      // TABLE COLUMN,...: edits message.key.columns
)

// These verbs affect all families of the connector.
const (
	Set    Verb = "set"    // PROPERTY=VALUE
	Kill   Verb = "kill"   // kills the node, which starts again after the round's steps
	Pause  Verb = "pause"  // waits for a read view, once in a round, so that the next cascades are looked up
	Repair Verb = "repair" // how the round's repairs start; by default, a request skips the daemon's delay
)

// The texts of [Repair].
const (
	Manually    = "manually"    // with the printed commands
	Unprompted  = "unprompted"  // after the daemon's delay
	Interrupted = "interrupted" // by a request, which a kill follows
)

var verbs = []Verb{Session, SQL, Percona, Expire, Snapshot, Hide, Capture, Key, Set, Kill, Pause, Repair}

// Step is one action.
type Step struct {
	Verb Verb
	Text string
}

// With returns a step whose text is the words, separated by spaces.
func (v Verb) With(words ...any) Step {
	return Step{v, strings.TrimSpace(fmt.Sprintln(words...))}
}

// Scenario is the history of one family.
type Scenario struct {
	Settings Settings
	Fails    oracle.Check // in the last round; "" if all checks pass
	// Rounds contains the steps between two checks. The first round precedes the connector.
	Rounds [][]Step
}

// String returns the text that [Parse] reads.
func (s Scenario) String() string {
	lines := []string{"settings " + s.Settings.String()}
	if s.Fails != "" {
		lines = append(lines, "fails "+string(s.Fails))
	}
	for _, round := range s.Rounds {
		lines = append(lines, "", "round")
		for _, step := range round {
			lines = append(lines, strings.TrimSpace(string(step.Verb)+" "+strings.ReplaceAll(step.Text, "\n", "\n\t")))
		}
	}
	return strings.Join(lines, "\n") + "\n"
}

// Parse reads a scenario. A line that starts with a tab continues the previous one, and # starts a comment line.
func Parse(text string) (s Scenario, _ error) {
	const lineBreak = "\x00"
	for line := range strings.Lines(strings.ReplaceAll(text, "\n\t", lineBreak)) {
		word, rest, _ := strings.Cut(strings.TrimSpace(line), " ")
		switch last := len(s.Rounds) - 1; {
		case word == "", word[0] == '#':
		case word == "settings":
			v := &s.Settings
			if _, err := fmt.Sscanf(rest, settingsFormat, &v.Server, &v.TimeZone, &v.Metadata, &v.Format, &v.Partitions, &v.Hide); err != nil {
				return s, fmt.Errorf("the settings must have the form %s: %w", settingsFormat, err)
			}
		case word == "fails":
			s.Fails = oracle.Check(rest)
		case word == "round" && s.Settings != Settings{}:
			s.Rounds = append(s.Rounds, nil)
		case last >= 0 && slices.Contains(verbs, Verb(word)):
			s.Rounds[last] = append(s.Rounds[last], Step{Verb(word), strings.ReplaceAll(rest, lineBreak, "\n")})
		default:
			return s, fmt.Errorf("unexpected %q; expected settings, and then rounds with the steps %v", word, verbs)
		}
	}
	if s.Rounds == nil {
		return s, errors.New("the scenario has no round")
	}
	return s, nil
}
