package combination

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"net"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"cdcd/connector/config"
	"cdcd/connector/signal"
	"cdcd/event"
	"cdcd/internal/base/dial"
	"cdcd/internal/base/throttle"
	"cdcd/internal/test/env/awstest"
	"cdcd/internal/test/env/mysqlsim"
	"cdcd/internal/test/env/simnet"
	"cdcd/internal/test/env/virtual"
)

const serverAddress = "127.0.0.1:3306"

// pause is longer than the time for which the pipeline waits to fill a batch.
const pause = 15 * time.Millisecond

// simulation runs a workload and a connector in a synctest bubble. Each step of the workload has a
// fixed period of virtual time, so that the timestamps in records are equal in every run.
type simulation struct {
	t        *testing.T
	workload *workload

	server      *mysqlsim.Server
	application *mysqlsim.Session
	host        *simnet.Host
	start       time.Time
	period      time.Duration
	step        atomic.Int64
}

// simulate runs a connector from the step in which its sink last committed, to the end of the
// workload. It returns the error that stopped the connector, if any.
func simulate(t *testing.T, w *workload, cfg config.Config, out *sink) error {
	t.Helper()
	s := &simulation{t: t, workload: w, start: time.Now(), period: 2 * time.Second}
	if cfg.Snapshot.Limits != (throttle.Limits{}) {
		s.period = 40 * time.Second
	}
	s.startServer(cfg)
	defer s.server.Close()
	defer s.application.Close()
	first := out.from.step
	for i := range first + 1 {
		s.executeStep(i)
	}
	out.onCommit = s.onCommit
	if cfg.Oversize == config.SplitOversize && cfg.Delivery != config.Disabled && out.from.state.MessageEpoch == "" {
		out.splitsAfter = func(events int) bool { return w.steps[s.step.Load()].splits>>events&1 == 1 }
	}
	c := startConnector(dial.With(t.Context(), s.dial), cfg, out)
	for i := first; i < len(w.steps) && c.isRunning(); i++ {
		if i > first {
			s.executeStep(i)
		}
		if table := w.steps[i].signalTable; table != "" && i > first && cfg.Snapshot.Streams() {
			s.requestSnapshot(c, table)
		}
		s.sleepUntil(float64(i + 1))
	}
	return c.stop()
}

func (s *simulation) startServer(cfg config.Config) {
	var network simnet.Network
	listener, err := network.Listen("tcp", serverAddress)
	must(s.t, err)
	options := mysqlsim.Options{
		Flavor: cfg.Flavor, GTIDs: s.workload.gtids, ServerID: 100, OnError: func(err error) { s.t.Error(err) },
		Now: func() time.Time { return s.start.Add(time.Duration(s.step.Load()) * s.period) },
	}
	if cfg.IAM != nil {
		options.TLS = newServerTLS(s.t)
	}
	s.host, s.server = network.Host(), mysqlsim.Start(listener, options)
	s.application = s.server.Session()
}

// dial connects every host of a server list to the one server.
func (s *simulation) dial(ctx context.Context, network, _ string) (net.Conn, error) {
	return s.host.Dial(ctx, network, serverAddress)
}

// sleepUntil waits until a number of periods have passed since the start.
func (s *simulation) sleepUntil(periods float64) {
	virtual.Sleep(time.Duration(periods*float64(s.period)) - virtual.Since(s.start))
}

func (s *simulation) executeStep(i int) {
	step := &s.workload.steps[i]
	s.sleepUntil(float64(i))
	s.step.Store(int64(i))
	s.server.SetRowsDelay(time.Duration(min(step.splits, 1)) * pause)
	// With a delay, the events arrive together, and the batches do not depend on the Go scheduler.
	s.setLatency(time.Millisecond)
	defer s.setLatency(0)
	for _, statement := range step.statements {
		if _, err := s.application.Query(s.t.Context(), statement); err != nil {
			s.t.Errorf("%s: %v", statement, err)
		}
	}
	synctest.Wait()
}

func (s *simulation) setLatency(d time.Duration) {
	s.host.SetLink(serverAddress, simnet.Link{Delay: d})
}

// requestSnapshot signals an incremental snapshot after the changes of the current step.
func (s *simulation) requestSnapshot(c *process, table string) {
	s.sleepUntil(float64(s.step.Load()) + 0.25)
	request, err := signal.Parse("s", "execute-snapshot", `{"data-collections":["`+table+`"]}`)
	must(s.t, err)
	ctx, cancel := context.WithTimeout(s.t.Context(), s.period/4)
	defer cancel()
	if err := c.Signal(ctx, request); err != nil && c.isRunning() {
		s.t.Errorf("signal: %v", err)
	}
}

func (s *simulation) onCommit(c *checkpoint) {
	if c.step = int(s.step.Load()); c.step == 0 {
		s.paceSnapshot(c.state)
	}
}

// paceSnapshot slows the initial snapshot down, so that it commits between its queries. It then
// delays the stream until a fixed time, which appears in the first heartbeat.
func (s *simulation) paceSnapshot(state event.State) {
	switch p := state.Snapshot; {
	case p == nil:
	case p.IsComplete():
		s.setLatency(0)
		s.sleepUntil(0.9)
	default:
		s.setLatency(pause / 2)
	}
}

// mockAWS provides the credentials with which a connector signs IAM tokens.
func mockAWS(t *testing.T) {
	t.Helper()
	awstest.Start(t, awstest.ServeCredentials)
	t.Setenv("AWS_REGION", "us-east-1")
	t.Setenv("AWS_ACCESS_KEY_ID", "test")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "test")
}

// newServerTLS returns settings with a self-signed certificate, because an IAM login requires TLS.
func newServerTLS(t *testing.T) *tls.Config {
	t.Helper()
	key, template := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)), &x509.Certificate{}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	must(t, err)
	return &tls.Config{Certificates: []tls.Certificate{{Certificate: [][]byte{der}, PrivateKey: key}}, CurvePreferences: []tls.CurveID{tls.X25519}}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
