package simulation

import (
	"fmt"
	"slices"
	"strings"

	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"
)

// entry is a log message of cdcd, or the output of a command.
type entry struct {
	message string
	fields  map[string]any
	text    string // the message with its fields
	isDebug bool
}

func newEntry(message string, fields ...zap.Field) entry {
	encoder := zapcore.NewMapObjectEncoder()
	var text strings.Builder
	text.WriteString(message)
	for _, f := range fields {
		f.AddTo(encoder)
		if f.Key != "" {
			fmt.Fprintf(&text, " %s=%v", f.Key, encoder.Fields[f.Key])
		}
	}
	return entry{message: message, fields: encoder.Fields, text: text.String()}
}

// field returns the text of a field, or "".
func (e entry) field(name string) string {
	if v, ok := e.fields[name]; ok {
		return fmt.Sprint(v)
	}
	return ""
}

// newLogger returns a logger that passes each message of the default level to a function. It adds the
// debug message of a mark that is repaired by key.
func newLogger(receive func(entry)) *zap.Logger {
	return zap.New(logCore{LevelEnabler: zap.DebugLevel, receive: receive})
}

type logCore struct {
	zapcore.LevelEnabler
	receive func(entry)
	fields  []zap.Field
}

func (c logCore) With(fields []zap.Field) zapcore.Core {
	c.fields = slices.Concat(c.fields, fields)
	return c
}

func (c logCore) Check(e zapcore.Entry, checked *zapcore.CheckedEntry) *zapcore.CheckedEntry {
	if e.Level >= zap.InfoLevel || e.Message == markedMessage {
		return checked.AddCore(e, c)
	}
	return checked
}

func (c logCore) Write(e zapcore.Entry, fields []zap.Field) error {
	if e.LoggerName != "" {
		e.Message = e.LoggerName + ": " + e.Message
	}
	logged := newEntry(e.Message, slices.Concat(c.fields, fields)...)
	logged.isDebug = e.Level == zap.DebugLevel
	c.receive(logged)
	return nil
}

func (logCore) Sync() error { return nil }
