package binlog

import (
	"cmp"

	"go.uber.org/zap"

	"cdcd/binlog/sqlcommenter"
	"cdcd/event"
	"cdcd/schema"
)

// origin holds the text and tags of the statement that produced a rows event.
type origin struct {
	query string   // original SQL; "" unless Config.Queries is set
	tags  []string // values of the configured sqlcommenter tags, or nil
}

// eventTags returns the tags for event.Meta, or nil if there are none.
func (o *origin) eventTags() *event.Tags {
	if o.tags == nil {
		return nil
	}
	tags := event.Tags(o.tags)
	return &tags
}

// tagger extracts sqlcommenter tags from SQL statements. A Tailer keeps the same tagger across
// reconnects.
type tagger struct {
	names  []string // the tags to extract; empty disables extraction
	logger *zap.Logger
	warned bool // the warning about an oversized tag value was logged
}

func newTagger(names []string, logger *zap.Logger) *tagger {
	return &tagger{names: names, logger: cmp.Or(logger, zap.NewNop())}
}

func (t *tagger) isEnabled() bool { return len(t.names) > 0 }

// extractTags returns the values of the configured tags in a statement.
func (t *tagger) extractTags(text string, s sqlcommenter.Session) []string {
	if !t.isEnabled() {
		return nil
	}
	values, long := sqlcommenter.Values(text, s, t.names)
	if long != "" && !t.warned {
		t.warned = true
		t.logger.Warn("a tag value in a statement's comment is too long for a header and was omitted; further cases will not be logged",
			zap.String("name", long), zap.Int("limit", sqlcommenter.MaxValue))
	}
	return values
}

// sessionSettings returns the settings that affect how the server parses statements. The server
// always logs sql_mode before the character set, so a known character set implies a known
// sql_mode.
func (v *statusVars) sessionSettings() sqlcommenter.Session {
	charset, known := schema.CollationCharset(uint64(v.clientCharset))
	return sqlcommenter.Session{Known: known, Mode: v.sqlMode, Charset: charset}
}

// endsStatement is the flag of a statement's last rows event. Source: MySQL rows_event.h,
// STMT_END_F.
const endsStatement = 1
