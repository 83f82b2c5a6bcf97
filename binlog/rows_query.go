package binlog

import (
	"cmp"

	"go.uber.org/zap"

	"cdcd/binlog/sqlcommenter"
	"cdcd/event"
	"cdcd/schema"
)

// origin is what is kept of the statement that rows come from.
type origin struct {
	query string   // see [event.Meta]
	tags  []string // the same
}

// told are the tags as an event has them.
func (o *origin) told() *event.Tags {
	if o.tags == nil {
		return nil
	}
	tags := event.Tags(o.tags)
	return &tags
}

// tagger reads the tags of statements. It outlives the readers of a Tailer.
type tagger struct {
	names  []string // whose values are wanted; none for no tags
	logger *zap.Logger
	told   bool // that a value was too long
}

func newTagger(names []string, logger *zap.Logger) *tagger {
	return &tagger{names: names, logger: cmp.Or(logger, zap.NewNop())}
}

// reads tells whether anybody wants tags.
func (t *tagger) reads() bool { return len(t.names) > 0 }

// tags are those of a statement that the session has sent.
func (t *tagger) tags(text string, s sqlcommenter.Session) []string {
	if !t.reads() {
		return nil
	}
	values, long := sqlcommenter.Values(text, s, t.names)
	if long != "" && !t.told {
		t.told = true
		t.logger.Warn("the comment of a statement has a value that is too long for a header: it is left out, as others will be without a word",
			zap.String("name", long), zap.Int("limit", sqlcommenter.MaxValue))
	}
	return values
}

// session is what the variables tell of how the server reads statements. It writes the
// character set after sql_mode, and leaves out neither.
func (v *statusVars) session() sqlcommenter.Session {
	charset, known := schema.CollationCharset(uint64(v.clientCharset))
	return sqlcommenter.Session{Known: known, Mode: v.sqlMode, Charset: charset}
}

// endsStatement is the flag of a rows event after which another statement begins.
// Source: MySQL rows_event.h, STMT_END_F.
const endsStatement = 1
