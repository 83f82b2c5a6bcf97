package pulsar

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"sync"

	"github.com/apache/pulsar-client-go/pulsar/log"
	"go.uber.org/zap"
)

// clientLogger adapts the library's log to zap. The library logs payloads and properties, and
// repeats each failure for every partition and retry. The adapter therefore drops everything
// except the causes that the library does not return to its caller.
type clientLogger struct {
	logger      *zap.Logger
	onSendError func(error)
	warnOnce    *sync.Once // shared by all loggers of a client
	broker      any
	cause       error
}

func newClientLogger(logger *zap.Logger, onSendError func(error)) *clientLogger {
	return &clientLogger{logger: cmp.Or(logger, zap.NewNop()), onSendError: onSendError, warnOnce: new(sync.Once)}
}

func (l *clientLogger) SubLogger(fields log.Fields) log.Logger {
	sub := *l
	if broker, ok := fields["remote_addr"]; ok {
		sub.broker = broker
	}
	return &sub
}

func (l *clientLogger) WithError(err error) log.Entry {
	sub := *l
	sub.cause = err
	return &sub
}

func (l *clientLogger) Warn(args ...any) {
	if len(args) != 1 {
		return
	}
	switch args[0] {
	case "Failed to connect to broker.", "Failed to perform initial handshake", "Failed to load auth credentials":
		l.warnConnection(l.cause)
	}
}

func (l *clientLogger) Warnf(format string, args ...any) {
	switch {
	case strings.HasPrefix(format, "Failed to establish connection with broker") && len(args) == 1:
		l.warnConnection(fmt.Errorf("rejected: %v", args[0]))
	case strings.HasPrefix(format, "Received send error from server") && len(args) == 2 && l.onSendError != nil:
		l.onSendError(classify("", serverError(args[0], args[1])))
	}
}

func (l *clientLogger) warnConnection(cause error) {
	if errors.Is(cause, context.Canceled) || errors.Is(cause, net.ErrClosed) {
		return // the client is closed
	}
	l.warnOnce.Do(func() {
		l.logger.Warn("cannot connect to a Pulsar broker", zap.Any("broker", l.broker), zap.Error(cause))
	})
}

func (l *clientLogger) WithFields(log.Fields) log.Entry { return l }
func (l *clientLogger) WithField(string, any) log.Entry { return l }
func (*clientLogger) Debug(...any)                      {}
func (*clientLogger) Debugf(string, ...any)             {}
func (*clientLogger) Info(...any)                       {}
func (*clientLogger) Infof(string, ...any)              {}
func (*clientLogger) Error(...any)                      {}
func (*clientLogger) Errorf(string, ...any)             {}
