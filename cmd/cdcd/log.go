package main

import (
	"io"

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
	return zap.New(zapcore.NewCore(zapcore.NewJSONEncoder(cfg), zapcore.Lock(zapcore.AddSync(w)), level))
}

// newTextLogger returns a logger for interactive use. Each line has the level, the message and
// the fields.
func newTextLogger(w io.Writer, level zapcore.Level) *zap.Logger {
	cfg := zap.NewProductionEncoderConfig()
	cfg.TimeKey, cfg.NameKey, cfg.ConsoleSeparator = zapcore.OmitKey, zapcore.OmitKey, ": "
	cfg.EncodeTime = zapcore.RFC3339TimeEncoder
	return zap.New(zapcore.NewCore(zapcore.NewConsoleEncoder(cfg), zapcore.Lock(zapcore.AddSync(w)), level))
}
