package sqlfiles

import (
	"regexp"
	"strings"
)

// annotation matches a line that starts a section for goose, sql-migrate or dbmate. Like these
// tools, it also matches inside strings and comments. For dbmate, another spelling is a comment.
var annotation = regexp.MustCompile(`(?m)^(?:(?i:[ \t\x{feff}]*--[ \t]*\+(?:goose|migrate)[ \t]+(up|down|StatementBegin|StatementEnd))(?:[ \t\r].*)?` +
	`|--[ \t]*migrate:(?:(up)(?:[ \t\r].*)?|(down)(?:[ \t]+\S+)?[ \t\r]*))$`)

// splitMigration splits the whole text. If sections is true, it omits the down sections.
func (s *splitter) splitMigration(sections bool) error {
	var sawUp, down, block bool
	for {
		end, next, word := len(s.text), len(s.text), ""
		if sections {
			if m := annotation.FindStringSubmatchIndex(s.text[s.offset:]); m != nil {
				end, next, word = s.offset+m[0], s.offset+m[1], strings.ToLower(string(annotation.ExpandString(nil, "$1$2$3", s.text[s.offset:], m)))
			}
		}
		if !down {
			if err := s.splitUntil(end, block); err != nil {
				return err
			}
		}
		switch {
		case block != (word == "statementend"):
			return s.errorAt(end, "StatementBegin and StatementEnd annotations must form pairs")
		case word == "down" && !sawUp:
			return s.errorAt(end, "the down annotation must follow an up annotation")
		case (word == "" || word == "down") && s.accepted != nil:
			return s.errorAt(s.acceptOffset, misplacedAccept)
		case word == "":
			return nil
		case word == "up", word == "down":
			sawUp, down = true, word == "down"
		}
		s.offset, block = next, word == "statementbegin"
	}
}

// acceptComment matches a cdcd:accept comment. A reason may follow the codes.
var acceptComment = regexp.MustCompile(`(?i)^(?:--|#|/\*)\s*cdcd:\s*accept\b[ \t]*([\w-]+(?:[ \t]*,[ \t]*[\w-]+)*)?`)

const misplacedAccept = "a cdcd:accept comment must be on its own line before a statement"

// readAccept stores the codes of a cdcd:accept comment at the current offset. It rejects one at
// the end of a statement's line, which would apply to a statement that its author did not mean.
func (s *splitter) readAccept(comment string) error {
	m := acceptComment.FindStringSubmatch(comment)
	if m == nil {
		return nil
	}
	before := strings.TrimRight(s.text[:s.offset], " \t")
	if s.start >= 0 || (before != "" && !strings.HasSuffix(before, "\n")) {
		return s.errorAt(s.offset, misplacedAccept)
	}
	if m[1] == "" {
		return s.errorAt(s.offset, "cdcd:accept requires the code of a finding")
	}
	s.acceptOffset = s.offset
	for code := range strings.SplitSeq(m[1], ",") {
		s.accepted = append(s.accepted, strings.ToLower(strings.TrimSpace(code)))
	}
	return nil
}
