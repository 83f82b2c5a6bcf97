package daemon

import (
	"context"
	"encoding/json"

	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"

	"cdcd/api/connect"
	"cdcd/cluster"
)

// levelFilterCore filters log entries by the per-logger levels that were set over HTTP.
type levelFilterCore struct {
	zapcore.Core
	loggers *connect.Loggers
}

// With adds fields and keeps the level filter.
func (l levelFilterCore) With(fields []zapcore.Field) zapcore.Core {
	return levelFilterCore{l.Core.With(fields), l.loggers}
}

// Check drops an entry that is below the level of its logger.
func (l levelFilterCore) Check(e zapcore.Entry, to *zapcore.CheckedEntry) *zapcore.CheckedEntry {
	if !l.loggers.Logs(e.LoggerName, e.Level) {
		return to
	}
	return l.Core.Check(e, to)
}

// ignoringLevels returns a logger that is not affected by log level changes made through the
// REST API.
func ignoringLevels(log *zap.Logger) *zap.Logger {
	return log.WithOptions(zap.WrapCore(func(c zapcore.Core) zapcore.Core {
		if l, ok := c.(levelFilterCore); ok {
			return l.Core
		}
		return c
	}))
}

// logLevelChange is the message that broadcasts a logger's new level to the other nodes.
type logLevelChange struct {
	Logger string `json:"logger"`
	Level  string `json:"level"`
}

// SetLogger broadcasts a logger's new level to the other nodes.
func (c connectWorker) SetLogger(ctx context.Context, name, level string) error {
	message, err := json.Marshal(logLevelChange{name, level})
	if err != nil {
		return err
	}
	return wrapUnavailable(c.node.Tell(ctx, message))
}

var _ cluster.Listener = (*runner)(nil)

// Hear applies a log level change that another node broadcast. It ignores other messages, which
// a later release may send.
func (r *runner) Hear(message []byte) {
	var o logLevelChange
	if err := json.Unmarshal(message, &o); err == nil && o.Logger != "" {
		r.loggers.Set(o.Logger, o.Level)
	}
}
