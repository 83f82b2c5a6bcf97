package main

import (
	"encoding/json"
	"io"
	"slices"
	"strings"

	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"
)

// Minimum log levels: normal for the daemon, and quiet for interactive commands.
const (
	normal = zapcore.InfoLevel
	quiet  = zapcore.WarnLevel
)

// newLogger returns a logger that writes one JSON object per line.
func newLogger(w io.Writer, level zapcore.Level) *zap.Logger {
	cfg := zap.NewProductionEncoderConfig()
	cfg.EncodeTime = zapcore.RFC3339NanoTimeEncoder
	return zap.New(truncatingCore{zapcore.NewCore(zapcore.NewJSONEncoder(cfg), zapcore.Lock(zapcore.AddSync(w)), level)})
}

// newTextLogger returns a logger for interactive use. Each line has the level, the message and
// the fields.
func newTextLogger(w io.Writer, level zapcore.Level) *zap.Logger {
	cfg := zap.NewProductionEncoderConfig()
	cfg.TimeKey, cfg.NameKey, cfg.ConsoleSeparator = zapcore.OmitKey, zapcore.OmitKey, ": "
	cfg.EncodeTime = zapcore.RFC3339TimeEncoder
	return zap.New(zapcore.NewCore(zapcore.NewConsoleEncoder(cfg), zapcore.Lock(zapcore.AddSync(w)), level))
}

const maxLogField = 64 << 10 // bytes

// truncatingCore limits each field of a log entry, because names and IDs can come from a request.
type truncatingCore struct{ zapcore.Core }

func (c truncatingCore) With(fields []zap.Field) zapcore.Core {
	return truncatingCore{c.Core.With(truncateFields(fields))}
}

func (c truncatingCore) Check(e zapcore.Entry, checked *zapcore.CheckedEntry) *zapcore.CheckedEntry {
	if !c.Enabled(e.Level) {
		return checked
	}
	return checked.AddCore(e, c)
}

func (c truncatingCore) Write(e zapcore.Entry, fields []zap.Field) error {
	return c.Core.Write(e, truncateFields(fields))
}

// truncateFields keeps commands complete, because the operator runs them.
func truncateFields(fields []zap.Field) []zap.Field {
	fields = slices.Clone(fields)
	for i, f := range fields {
		if text := formatField(f); len(text) > maxLogField && f.Key != "fix" && f.Key != "command" {
			fields[i] = zap.String(f.Key, strings.ToValidUTF8(text[:maxLogField], "")+"…")
		}
	}
	return fields
}

// formatField returns a field's string or JSON, or "" for a number.
func formatField(f zap.Field) string {
	if f.Interface == nil {
		return f.String
	}
	values := zapcore.NewMapObjectEncoder()
	f.AddTo(values)
	if text, ok := values.Fields[f.Key].(string); ok {
		return text
	}
	text, _ := json.Marshal(values.Fields[f.Key]) // the log's encoder reports the error
	return string(text)
}
