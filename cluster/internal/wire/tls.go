package wire

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"go.uber.org/zap"

	"cdcd/textfile"
)

// TLS holds the paths of a node's PEM files, which are reloaded when they change. The zero
// value disables TLS.
type TLS struct {
	CA string // the CA that signs node certificates; the system roots are not used
	// Cert is this node's certificate, used both as a server and as a client. One of its
	// subject alternative names must be the node's id or host.
	Cert string
	Key  string // the private key for Cert
}

// reloadInterval is the minimum time between checks for changed certificate and key files.
const reloadInterval = time.Second

// fileStamp identifies a version of a file. It is zero if the file does not exist.
type fileStamp struct{ modified, size int64 }

// statFiles returns the modification times and sizes of the CA, certificate and key files.
func (t TLS) statFiles() (s [3]fileStamp) {
	for i, path := range []string{t.CA, t.Cert, t.Key} {
		if info, err := os.Stat(path); err == nil {
			s[i] = fileStamp{info.ModTime().UnixNano(), info.Size()}
		}
	}
	return s
}

// readFiles loads the CA, certificate and key files. An error names the invalid file but never
// includes its content.
func (t TLS) readFiles() (*keyMaterial, error) {
	var pem [3][]byte
	for i, path := range []string{t.CA, t.Cert, t.Key} {
		if path == "" {
			return nil, errors.New("the CA, certificate and key files must all be set in cluster.tls")
		}
		var err error
		if pem[i], err = textfile.Read(path); err != nil {
			return nil, err
		}
	}
	k := &keyMaterial{files: t, roots: x509.NewCertPool()}
	if !k.roots.AppendCertsFromPEM(pem[0]) {
		return nil, fmt.Errorf("%s contains no certificate; the CA file of cluster.tls must be in PEM format", t.CA)
	}
	var err error
	if k.pair, err = tls.X509KeyPair(pem[1], pem[2]); err != nil {
		return nil, fmt.Errorf("load certificate %s with key %s: %w", t.Cert, t.Key, err)
	}
	return k, nil
}

// keyMaterial is the parsed content of the TLS files. It is immutable.
type keyMaterial struct {
	files TLS
	roots *x509.CertPool
	pair  tls.Certificate
	until time.Time // when the certificate chain expires
}

// ownChain returns the chain of this node's certificate.
func (k *keyMaterial) ownChain() ([]*x509.Certificate, error) {
	chain := []*x509.Certificate{k.pair.Leaf}
	for _, der := range k.pair.Certificate[1:] {
		cert, err := x509.ParseCertificate(der)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", k.files.Cert, err)
		}
		chain = append(chain, cert)
	}
	return chain, nil
}

// verify checks that the first certificate of a chain is signed by the CA, is currently valid,
// and permits the given key usage.
func (k *keyMaterial) verify(chain []*x509.Certificate, usage x509.ExtKeyUsage) error {
	_, err := k.verifiedChains(chain, usage)
	return err
}

// verifiedChains returns the valid chains from the first certificate to the CA.
func (k *keyMaterial) verifiedChains(chain []*x509.Certificate, usage x509.ExtKeyUsage) ([][]*x509.Certificate, error) {
	if len(chain) == 0 {
		return nil, errors.New("no certificate was presented")
	}
	intermediates := x509.NewCertPool()
	for _, cert := range chain[1:] {
		intermediates.AddCert(cert)
	}
	chains, err := chain[0].Verify(x509.VerifyOptions{Roots: k.roots, Intermediates: intermediates, KeyUsages: []x509.ExtKeyUsage{usage}})
	if err != nil {
		return nil, fmt.Errorf("cannot verify the certificate of %s, signed by %q, against the CA in %s: %w", formatSANs(chain[0]), chain[0].Issuer, k.files.CA, err)
	}
	return chains, nil
}

// tlsConfig returns the configuration for one client or server handshake. The peer's
// certificate must be signed by the CA, permit the given key usage, and be accepted by the
// check function.
//
// The standard verification accepts only one name, but a node's certificate may contain either
// its id or its host. So the standard verification is disabled, and VerifyConnection replaces
// it on both sides.
func (k *keyMaterial) tlsConfig(usage x509.ExtKeyUsage, check func(*x509.Certificate) error) *tls.Config {
	return &tls.Config{
		MinVersion:         tls.VersionTLS13,
		Certificates:       []tls.Certificate{k.pair},
		ClientAuth:         tls.RequireAnyClientCert,
		InsecureSkipVerify: true, //nolint:gosec // VerifyConnection checks the certificate instead
		VerifyConnection: func(s tls.ConnectionState) error {
			if err := k.verify(s.PeerCertificates, usage); err != nil {
				return fmt.Errorf("%w: %w", ErrCertificate, err)
			}
			return check(s.PeerCertificates[0])
		},
		// Disable TLS session resumption, because a resumed session would stay valid after the
		// certificate files are replaced.
		SessionTicketsDisabled: true,
	}
}

// formatSANs lists a certificate's subject alternative names for error messages.
func formatSANs(cert *x509.Certificate) string {
	all := slices.Clone(cert.DNSNames)
	for _, ip := range cert.IPAddresses {
		all = append(all, ip.String())
	}
	if len(all) == 0 {
		return "an unnamed subject (no SAN)"
	}
	return strings.Join(all, ", ")
}

// checkNode returns an error unless cert names the node's id or the host in its address. Pass
// "" if the address is unknown.
func checkNode(cert *x509.Certificate, node, address string) error {
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		host = "" // the host is unknown, so only the node id can match
	}
	if matchesNode(cert, node, host) {
		return nil
	}
	return fmt.Errorf("%w: it is valid for %s, not for node %s or its host %q", ErrCertificate, formatSANs(cert), node, host)
}

// matchesNode reports whether a DNS subject alternative name (SAN) of cert equals the node id,
// or any SAN equals the node's host ("" if unknown). Wildcards are not matched, because they
// would let one node pose as another. Nodes that share a host can still do so with a
// certificate for that host.
func matchesNode(cert *x509.Certificate, node, host string) bool {
	if slices.Contains(cert.DNSNames, node) {
		return true
	}
	if ip := net.ParseIP(host); ip != nil {
		return slices.ContainsFunc(cert.IPAddresses, ip.Equal)
	}
	return host != "" && slices.ContainsFunc(cert.DNSNames, func(name string) bool { return strings.EqualFold(name, host) })
}

// credentials caches a node's key material and reloads it when the files change. It is safe for
// concurrent use.
type credentials struct {
	files    TLS
	check    func(*x509.Certificate) error // verifies that a certificate belongs to this node
	logger   *zap.Logger
	interval time.Duration // minimum time between checks for changed files

	mu        sync.Mutex // guards the fields below
	lastCheck time.Time
	stamps    [3]fileStamp
	broken    bool         // the last reload failed
	current   *keyMaterial // the last valid key material
}

// openCredentials loads the CA, certificate and key files. An error wraps ErrCertificate and
// names the invalid file and the cause.
func openCredentials(files TLS, check func(*x509.Certificate) error, l *zap.Logger) (*credentials, error) {
	c := &credentials{files: files, check: check, logger: l, interval: reloadInterval, lastCheck: time.Now(), stamps: files.statFiles()}
	var err error
	if c.current, err = c.loadAndVerify(); err != nil {
		return nil, err
	}
	return c, nil
}

// loadAndVerify reads the TLS files and checks that other nodes will accept this node's
// certificate.
func (c *credentials) loadAndVerify() (*keyMaterial, error) {
	k, err := c.files.readFiles()
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrCertificate, err)
	}
	chain, err := k.ownChain()
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrCertificate, err)
	}
	chains, err := k.verifiedChains(chain, x509.ExtKeyUsageServerAuth)
	if err != nil {
		return nil, fmt.Errorf("%w: %s is not valid as a server certificate: %w", ErrCertificate, c.files.Cert, err)
	}
	k.until = chainsExpiry(chains)
	if err := k.verify(chain, x509.ExtKeyUsageClientAuth); err != nil {
		return nil, fmt.Errorf("%w: %s is not valid as a client certificate: %w", ErrCertificate, c.files.Cert, err)
	}
	if err := c.check(k.pair.Leaf); err != nil {
		return nil, fmt.Errorf("%s: %w", c.files.Cert, err)
	}
	return k, nil
}

// currentKeys returns the key material, reloading changed files first. While the files are
// invalid, it returns the previous material.
func (c *credentials) currentKeys() *keyMaterial {
	c.mu.Lock()
	defer c.mu.Unlock()
	if time.Since(c.lastCheck) < c.interval {
		return c.current
	}
	c.lastCheck = time.Now()
	// Stat the files before reading them, so that a concurrent write triggers another reload.
	stamps := c.files.statFiles()
	if changed := stamps != c.stamps; changed || c.broken {
		c.stamps = stamps
		c.reloadLocked(changed)
	}
	return c.current
}

// reloadLocked reloads the CA, certificate and key files. That may fail temporarily, because
// they are not replaced together or the certificate is not valid yet. To avoid repeated
// warnings, a failure is logged only if the files have changed.
func (c *credentials) reloadLocked(changed bool) {
	k, err := c.loadAndVerify()
	if err == nil {
		c.current, c.broken = k, false
		c.logger.Info("reloaded the certificates", zap.String("cert", c.files.Cert), zap.Time("valid_until", k.until))
		return
	}
	c.broken = true
	if changed {
		c.logger.Warn("the new certificates are invalid; still using the previous ones until you replace the files of cluster.tls", zap.Error(err))
	}
}
