package pulsar

import (
	"io"
	"strings"
	"testing"

	"github.com/apache/pulsar-client-go/pulsar/log"
	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"
)

func TestLoggerOmitsPayloadsAndRepeats(t *testing.T) {
	var out strings.Builder
	core := zapcore.NewCore(zapcore.NewJSONEncoder(zap.NewProductionEncoderConfig()), zapcore.AddSync(&out), zap.DebugLevel)
	const row = "row value"
	l := newClientLogger(zap.New(core), nil).SubLogger(log.Fields{"properties": row})
	l.Debug(row)
	l.Warn(row)
	l.Errorf("payload %s", row)
	for range 2 {
		l.WithError(io.EOF).WithField("payload", row).Warn("Failed to connect to broker.")
	}
	if got := out.String(); strings.Contains(got, row) || strings.Count(got, "cannot connect") != 1 {
		t.Errorf("got %q, want one warning without the row", got)
	}
}
