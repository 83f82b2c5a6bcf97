package wire

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"sync"
	"syscall"
	"time"

	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"

	"cdcd/internal/problem"
	"cdcd/retry"
)

// Errors that prevent a connection between two nodes.
var (
	// ErrInsecure means that a non-loopback address would be used without TLS.
	ErrInsecure = problem.New("node.tls", "cluster connections without TLS are allowed only on loopback addresses")
	// ErrLeftOut means that the cluster was recovered without this node; see cluster.Recovery.
	ErrLeftOut = problem.New("node.left-out", "the cluster was recovered without this node; delete its data directory")
	// ErrOtherCluster means that the node at the dialled address belongs to another cluster.
	ErrOtherCluster = problem.New("node.identity", "the address belongs to another cluster")
	// ErrOtherNode means that the node at the dialled address has a different id.
	ErrOtherNode = problem.New("node.identity", "the address belongs to another node")
	// ErrCertificate means that a certificate is unreadable, belongs to another node, is not
	// signed by the CA, or is outside its validity period.
	ErrCertificate = problem.New("node.tls", "the certificate is not accepted")
)

const (
	preambleTimeout = 2 * time.Second  // limits the TLS handshake plus the opening message
	maxPreambles    = 256              // the limit on concurrent handshakes
	maxQueue        = 64               // the limit on connections waiting for Accept
	dialTimeout     = 10 * time.Second // applies even if the context has no deadline
	// acceptPause is the delay before Accept is retried after an error, such as a lack of file
	// descriptors.
	acceptPause = 100 * time.Millisecond

	tlsHint       = "check that cluster.tls is set on both nodes or on neither"
	plaintextHint = "set cluster.tls, or cluster.insecure if the network is trusted"
)

// Purpose identifies the protocol that a connection carries.
type Purpose byte

// These values are sent between nodes, so they must not change.
const (
	ForRaft  Purpose = 'R'
	ForCalls Purpose = 'C'
)

// String returns the name of the purpose.
func (p Purpose) String() string {
	switch p {
	case ForRaft:
		return "raft"
	case ForCalls:
		return "calls"
	}
	return fmt.Sprintf("purpose %d", byte(p))
}

func (p Purpose) isValid() bool { return p == ForRaft || p == ForCalls }

// Config configures a node's cluster port and its connections to other nodes.
type Config struct {
	Listen   string // host:port, or "" to make only outgoing connections
	Cluster  string // name of the cluster
	Node     string // id of this node
	TLS      TLS    // the zero value disables TLS
	Insecure bool   // allows non-loopback connections without TLS
	// Address returns the host:port of a node. It is called for each dial, so addresses may
	// change. It is also called to match a certificate against a node's host. It must not
	// block, and need not know this node's own address.
	Address func(node string) (string, error)
	// LeftOut reports whether cdcd cluster recover removed a node, whose raft connections must
	// then be rejected. If it returns an error, the connection is closed without a reply, and
	// the node may retry.
	LeftOut  func(node string) (bool, error)
	Logger   *zap.Logger
	Resolver *net.Resolver // nil selects the default
}

// Wire manages a node's cluster port and its connections to and from other nodes. Each
// connection carries either raft or HTTP calls; see [Purpose]. With TLS the peer's node id is
// verified; without TLS it is trusted. A Wire is safe for concurrent use.
type Wire struct {
	cfg         Config
	credentials *credentials              // this node's certificate, key and CA; nil without TLS
	tcp         net.Listener              // the cluster port; nil if Config.Listen is empty
	listeners   map[Purpose]*wireListener // one listener per protocol; read-only after Open
	refusals    *zap.Logger               // logs refused connections, once a second per reason
	preambles   chan struct{}             // a semaphore that limits concurrent handshakes

	ctx   context.Context //nolint:containedctx // cancelled by Close; raft dials without a context
	stop  context.CancelCauseFunc
	tasks sync.WaitGroup

	mu    sync.Mutex // guards the fields below
	conns map[*wireConn]struct{}
	ended map[Purpose]bool // the protocols that [Wire.End] has shut down
}

// Open returns a [Wire], which listens for other nodes if cfg.Listen is set. It returns
// ErrInsecure for a non-loopback address without TLS, and ErrCertificate for a certificate that
// other nodes would reject. The Wire stays open until Close, even if ctx is cancelled.
func Open(ctx context.Context, cfg Config) (*Wire, error) {
	w := &Wire{cfg: cfg, preambles: make(chan struct{}, maxPreambles), conns: map[*wireConn]struct{}{}, ended: map[Purpose]bool{}}
	w.refusals = cfg.Logger.WithOptions(zap.WrapCore(func(c zapcore.Core) zapcore.Core {
		return zapcore.NewSamplerWithOptions(c, time.Second, 1, 0)
	}))
	if err := w.loadIdentity(); err != nil {
		return nil, fmt.Errorf("node %s of cluster %s: %w", cfg.Node, cfg.Cluster, err)
	}
	w.ctx, w.stop = context.WithCancelCause(context.WithoutCancel(ctx))
	if cfg.Listen == "" {
		return w, nil
	}
	if err := w.listen(ctx); err != nil {
		return nil, fmt.Errorf("listen for other nodes on %s: %w", cfg.Listen, err)
	}
	w.listeners = map[Purpose]*wireListener{ForRaft: newWireListener(w.Addr()), ForCalls: newWireListener(w.Addr())}
	w.tasks.Go(w.acceptAll)
	return w, nil
}

// loadIdentity validates the cluster name and node id, and loads the node's certificate.
func (w *Wire) loadIdentity() error {
	err := errors.Join(checkName(w.cfg.Cluster), checkName(w.cfg.Node))
	if err != nil || w.cfg.TLS == (TLS{}) {
		return err
	}
	own := func(cert *x509.Certificate) error { return checkNode(cert, w.cfg.Node, w.nodeAddress(w.cfg.Node)) }
	w.credentials, err = openCredentials(w.cfg.TLS, own, w.cfg.Logger)
	return err
}

func (w *Wire) listen(ctx context.Context) (err error) {
	var lc net.ListenConfig
	if w.tcp, err = lc.Listen(ctx, "tcp", w.cfg.Listen); err != nil {
		return err
	}
	if err := w.checkPlaintext(w.tcp.Addr().String()); err != nil {
		w.tcp.Close()
		return err
	}
	return nil
}

// checkPlaintext rejects a non-loopback ip:port address unless TLS or Insecure is set.
func (w *Wire) checkPlaintext(address string) error {
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		return err
	}
	if w.credentials != nil || w.cfg.Insecure || net.ParseIP(host).IsLoopback() {
		return nil
	}
	return fmt.Errorf("%w, not %s: %s", ErrInsecure, address, plaintextHint)
}

// nodeAddress returns the address of a node, or "" if it is unknown.
func (w *Wire) nodeAddress(node string) string {
	address, err := w.cfg.Address(node)
	if err != nil {
		return ""
	}
	return address
}

// Addr returns the listen address, or nil if Config.Listen is empty.
func (w *Wire) Addr() net.Addr {
	if w.tcp == nil {
		return nil
	}
	return w.tcp.Addr()
}

// Listener returns the listener for protocol p (raft or HTTP calls). Closing it affects neither
// the other protocol nor accepted connections. Connections are queued until they are accepted,
// and rejected if the queue is full.
func (w *Wire) Listener(p Purpose) net.Listener { return w.listeners[p] }

// Close closes the listeners and all connections, and waits for the wire's goroutines. It may
// be called more than once.
func (w *Wire) Close() error {
	w.stop(net.ErrClosed)
	var err error
	if w.tcp != nil {
		err = w.tcp.Close()
	}
	for _, l := range w.listeners {
		_ = l.Close()
	}
	for _, p := range []Purpose{ForRaft, ForCalls, 0} { // 0 marks connections that are still in the handshake
		w.End(p)
	}
	w.tasks.Wait()
	if errors.Is(err, net.ErrClosed) {
		return nil
	}
	return err
}

// End closes all incoming and outgoing connections of protocol p (raft or HTTP calls), and
// rejects future ones.
func (w *Wire) End(p Purpose) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.ended[p] = true
	for c := range w.conns {
		if c.purpose == p {
			delete(w.conns, c)
			c.raw.Close()
		}
	}
}

// trackConn registers a connection so that End and Close can close it. p is 0 for an incoming
// connection whose protocol is not known yet.
func (w *Wire) trackConn(raw net.Conn, p Purpose) (*wireConn, error) {
	c := &wireConn{Conn: raw, raw: raw, wire: w}
	if err := w.setPurpose(c, p); err != nil {
		return nil, err
	}
	return c, nil
}

// setPurpose records which protocol a connection carries. If [Wire.End] has shut that protocol
// down, it closes the connection instead.
func (w *Wire) setPurpose(c *wireConn, p Purpose) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.ended[p] {
		delete(w.conns, c)
		c.raw.Close()
		return net.ErrClosed
	}
	c.purpose = p
	w.conns[c] = struct{}{}
	return nil
}

func (w *Wire) untrackConn(c *wireConn) {
	w.mu.Lock()
	defer w.mu.Unlock()
	delete(w.conns, c)
}

// acceptAll accepts connections until w is closed. It does not wait for their handshakes.
func (w *Wire) acceptAll() {
	for w.ctx.Err() == nil {
		raw, err := w.tcp.Accept()
		if err == nil {
			w.startHandshake(raw)
			continue
		}
		if w.ctx.Err() == nil {
			w.refusals.Warn("cannot accept connections from other nodes", zap.Error(err))
			_ = retry.Sleep(w.ctx, acceptPause)
		}
	}
}

// startHandshake handles a new connection in a goroutine, or rejects it if too many handshakes
// are in progress.
func (w *Wire) startHandshake(raw net.Conn) {
	c, err := w.trackConn(raw, 0)
	if err != nil {
		return
	}
	select {
	case w.preambles <- struct{}{}:
		w.tasks.Go(func() {
			defer func() { <-w.preambles }()
			w.dispatchConn(c)
		})
	default:
		w.logRefusal(c, "too many handshakes are in progress", nil)
		_ = c.Close()
	}
}

// dispatchConn completes the handshake of an incoming connection and passes it to the raft or
// HTTP listener. It closes a connection that is rejected.
func (w *Wire) dispatchConn(c *wireConn) {
	_ = c.raw.SetDeadline(time.Now().Add(preambleTimeout))
	p, ok := w.acceptPreamble(c)
	if !ok {
		c.drainInput()
		_ = c.Close()
		return
	}
	_ = c.raw.SetDeadline(time.Time{})
	if w.setPurpose(c, p) == nil && !w.listeners[p].tryEnqueue(c) {
		_ = c.Close()
	}
}

// acceptPreamble performs the server handshake, reads the preamble and replies. If it rejects
// the connection, it logs the reason and returns false.
func (w *Wire) acceptPreamble(c *wireConn) (Purpose, bool) {
	cert, err := c.handshakeTLS(w.ctx, tls.Server, x509.ExtKeyUsageClientAuth, func(*x509.Certificate) error { return nil })
	if err != nil {
		return w.logRefusal(c, handshakeFailure(err), err)
	}
	p, err := readPreamble(c)
	if err != nil && !errors.Is(err, errUnsupported) {
		return w.logRefusal(c, "the peer sent no valid preamble", err)
	}
	status := unsupportedProtocol
	if err == nil {
		status, err = w.checkPreamble(p, cert)
	}
	if status == undecided {
		return w.logRefusal(c, "this node cannot check the peer's membership yet", err, zap.String("from", p.from))
	}
	if status == statusOK && w.listeners[p.purpose].isFull() {
		return w.logRefusal(c, "the accept queue is full or closed", nil, zap.Stringer("purpose", p.purpose))
	}
	_, writeErr := c.Write(reply{status, w.cfg.Cluster, w.cfg.Node}.encode())
	if status != statusOK {
		return w.logRefusal(c, status.String(), err, zap.String("cluster", p.cluster), zap.String("from", p.from), zap.String("to", p.to))
	}
	return p.purpose, writeErr == nil
}

// handshakeFailure returns the reason to log for a failed TLS handshake. It is one of a few
// fixed strings, because logging is rate-limited per distinct message.
func handshakeFailure(err error) string {
	const failed = "the TLS handshake failed"
	if invalid, ok := errors.AsType[x509.CertificateInvalidError](err); ok && invalid.Reason == x509.Expired {
		return failed + ": a certificate has expired or is not valid yet"
	}
	if _, ok := errors.AsType[x509.UnknownAuthorityError](err); ok {
		return failed + ": a certificate is signed by an unknown CA"
	}
	return failed
}

// checkPreamble verifies the client's preamble and certificate. It checks the cluster name
// first, because another cluster's node ids are meaningless here.
func (w *Wire) checkPreamble(p preamble, cert *x509.Certificate) (replyStatus, error) {
	switch {
	case p.cluster != w.cfg.Cluster:
		return wrongCluster, nil
	case p.to != w.cfg.Node:
		return wrongNode, nil
	case cert != nil:
		if err := checkNode(cert, p.from, w.nodeAddress(p.from)); err != nil {
			return wrongCertificate, err
		}
	}
	if p.purpose != ForRaft {
		return statusOK, nil
	}
	switch out, err := w.cfg.LeftOut(p.from); {
	case err != nil:
		return undecided, err
	case out:
		return excludedNode, nil
	}
	return statusOK, nil
}

// logRefusal logs why a connection was refused. The reason is part of the message, so that
// rate-limiting a frequent reason does not hide the others. It always returns 0, false, for
// acceptPreamble to pass on.
func (w *Wire) logRefusal(c *wireConn, reason string, err error, fields ...zap.Field) (Purpose, bool) {
	if w.ctx.Err() == nil {
		w.refusals.Warn("refused a connection: "+reason, append(fields, zap.Stringer("remote", c.RemoteAddr()), zap.Error(err))...)
	}
	return 0, false
}

// Dial opens a connection to a node for protocol p (raft or HTTP calls). It gives up when ctx
// is done or after 10 s, even if the peer hangs. The error may be ErrInsecure, ErrCertificate,
// ErrOtherNode, ErrOtherCluster, or net.ErrClosed after Close.
func (w *Wire) Dial(ctx context.Context, node string, p Purpose) (net.Conn, error) {
	ctx, cancel := w.newDialContext(ctx)
	defer cancel()
	c, err := w.connect(ctx, node, p)
	switch {
	case err != nil && ctx.Err() != nil:
		return nil, fmt.Errorf("connect to node %s (%s): %w (%w)", node, p, context.Cause(ctx), err)
	case err != nil:
		return nil, fmt.Errorf("connect to node %s (%s): %w", node, p, err)
	}
	return c, nil
}

// newDialContext returns a child context of ctx that ends after dialTimeout or when w is
// closed.
func (w *Wire) newDialContext(ctx context.Context) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	ctx, end := context.WithCancelCause(ctx)
	stop := context.AfterFunc(w.ctx, func() { end(net.ErrClosed) })
	return ctx, func() { stop(); end(nil); cancel() }
}

func (w *Wire) connect(ctx context.Context, node string, p Purpose) (*wireConn, error) {
	address, err := w.cfg.Address(node)
	if err != nil {
		return nil, err
	}
	// Run checkPlaintext in the dialer, so that it sees the resolved IP address before any data
	// is sent.
	d := net.Dialer{Resolver: w.cfg.Resolver, Control: func(_, resolved string, _ syscall.RawConn) error { return w.checkPlaintext(resolved) }}
	raw, err := d.DialContext(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	c, err := w.trackConn(raw, p)
	if err != nil {
		return nil, err
	}
	interrupt := context.AfterFunc(ctx, func() { _ = raw.SetDeadline(time.Unix(1, 0)) })
	err = c.sendPreamble(ctx, preamble{p, w.cfg.Cluster, w.cfg.Node, node}, address)
	if !interrupt() && err == nil {
		// ctx ended just as the handshake succeeded. The AfterFunc callback sets a deadline in
		// the past, so the connection is unusable.
		err = context.Cause(ctx)
	}
	if err != nil {
		_ = c.Close()
		return nil, err
	}
	return c, nil
}
