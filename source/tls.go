package source

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"strings"

	"cdcd/event"
	"cdcd/internal/base/redact"
	"cdcd/internal/problem"
	"cdcd/keystore"
)

// TLSMode selects whether a connection uses TLS and how the server is verified.
type TLSMode uint8

// The TLS modes, from weakest to strongest. TLSPreferred and TLSRequired do not verify the
// certificate, so they prevent eavesdropping but not man-in-the-middle attacks.
const (
	TLSOff       TLSMode = iota
	TLSPreferred         // use TLS if the server supports it
	TLSRequired
	TLSVerifyCA   // verify that a trusted CA signed the certificate
	TLSVerifyFull // verify the CA and the host name
)

// tlsModes maps each flavor's values of database.ssl.mode to modes.
var tlsModes = map[event.Flavor]map[string]TLSMode{
	event.MySQL: {
		"": TLSPreferred, "disabled": TLSOff, "preferred": TLSPreferred, "required": TLSRequired,
		"verify_ca": TLSVerifyCA, "verify_identity": TLSVerifyFull,
	},
	event.MariaDB: {
		"": TLSOff, "disable": TLSOff, "trust": TLSRequired, "verify-ca": TLSVerifyCA, "verify-full": TLSVerifyFull,
	},
}

// ParseTLSMode reads database.ssl.mode, whose values differ by flavor.
func ParseTLSMode(f event.Flavor, name string) (TLSMode, error) {
	mode, ok := tlsModes[f][name]
	switch {
	case ok:
		return mode, nil
	case f == event.MariaDB:
		return 0, fmt.Errorf("%q is a mode of the MySQL connector; for MariaDB, use disable, trust, verify-ca or verify-full", name)
	}
	return 0, fmt.Errorf("%q is a mode of the MariaDB connector; for MySQL, use disabled, preferred, required, verify_ca or verify_identity", name)
}

// TLS holds the TLS settings for connections to the server.
type TLS struct {
	Mode     TLSMode
	Trust    string // the truststore path; empty selects the system roots
	Identity string // the path of the client keystore, if any
	// The passwords of the truststore and the keystore. PEM files need none.
	TrustPassword, IdentityPassword redact.Secret
}

// clientConfig returns the TLS configuration for host, or nil if TLS is off. It reads the files
// on each call, so new connections use renewed certificates.
func (t TLS) clientConfig(host string) (*tls.Config, error) {
	if t.Mode == TLSOff {
		return nil, nil
	}
	c := &tls.Config{ServerName: host, MinVersion: tls.VersionTLS12, CipherSuites: cipherSuites()}
	if err := t.configureVerification(c); err != nil {
		return nil, fmt.Errorf("database.ssl.truststore: %w", err)
	}
	if err := t.loadClientCertificate(c); err != nil {
		return nil, fmt.Errorf("database.ssl.keystore: %w", err)
	}
	return c, nil
}

// cipherSuites returns Go's default TLS 1.2 suites plus those with RSA key exchange, which
// MySQL servers built with OpenSSL 1.0.2 need. Listing the RSA suites first is harmless,
// because Go ignores the order and prefers its defaults.
func cipherSuites() []uint16 {
	ids := []uint16{
		tls.TLS_RSA_WITH_AES_128_GCM_SHA256, tls.TLS_RSA_WITH_AES_256_GCM_SHA384,
		tls.TLS_RSA_WITH_AES_128_CBC_SHA, tls.TLS_RSA_WITH_AES_256_CBC_SHA,
	}
	for _, s := range tls.CipherSuites() {
		ids = append(ids, s.ID)
	}
	return ids
}

func (t TLS) configureVerification(c *tls.Config) error {
	if t.Trust != "" {
		var err error
		if c.RootCAs, err = (keystore.Store{Path: t.Trust, Password: t.TrustPassword.Reveal()}).Trusted(); err != nil {
			return err
		}
	}
	switch t.Mode {
	case TLSVerifyFull, TLSOff:
	case TLSVerifyCA:
		c.InsecureSkipVerify = true // VerifyConnection checks the chain but not the host name
		c.VerifyConnection = func(s tls.ConnectionState) error { return verifyChain(s, c.RootCAs) }
	case TLSPreferred, TLSRequired:
		c.InsecureSkipVerify = true // these modes do not verify the certificate
	}
	return nil
}

// verifyChain verifies the certificate chain as crypto/tls does, but ignores the host name.
func verifyChain(s tls.ConnectionState, roots *x509.CertPool) error {
	if len(s.PeerCertificates) == 0 {
		return errors.New("the server presented no certificate in the TLS handshake")
	}
	intermediates := x509.NewCertPool()
	for _, cert := range s.PeerCertificates[1:] {
		intermediates.AddCert(cert)
	}
	_, err := s.PeerCertificates[0].Verify(x509.VerifyOptions{Roots: roots, Intermediates: intermediates})
	return err
}

func (t TLS) loadClientCertificate(c *tls.Config) error {
	if t.Identity == "" {
		return nil
	}
	pair, err := keystore.Store{Path: t.Identity, Password: t.IdentityPassword.Reveal()}.Identity()
	if err != nil {
		return err
	}
	c.Certificates = []tls.Certificate{pair}
	return nil
}

// isTLSError reports whether err comes from a TLS handshake.
func isTLSError(err error) bool {
	var (
		verify  *tls.CertificateVerificationError
		record  tls.RecordHeaderError
		alert   tls.AlertError
		unknown x509.UnknownAuthorityError
		host    x509.HostnameError
		invalid x509.CertificateInvalidError
	)
	return errors.As(err, &verify) || errors.As(err, &record) || errors.As(err, &alert) ||
		errors.As(err, &unknown) || errors.As(err, &host) || errors.As(err, &invalid) ||
		strings.Contains(err.Error(), "tls: ") || strings.Contains(err.Error(), "x509: ") // macOS returns untyped errors
}

// errNoHello reports that the server closed the connection after the TLS ClientHello.
var errNoHello = problem.New("source.tls", "the server closed the connection during the TLS handshake")

// tlsMismatchHint is the suggested fix if client and server share no TLS version or cipher.
const tlsMismatchHint = "cdcd requires TLS 1.2 or later: upgrade the server, or disable TLS with database.ssl.mode=disabled (MariaDB: disable)"

// isTLSMismatch reports whether a handshake failed because client and server share no TLS
// version or cipher.
func isTLSMismatch(err error) bool {
	text := err.Error()
	return strings.Contains(text, "protocol version") || strings.Contains(text, "unsupported protocol") ||
		strings.Contains(text, "tls: handshake failure") || strings.Contains(text, "tls: insufficient security level")
}

// rootCause unwraps err to remove the function names that go-mysql adds to the message. It
// stops at a *net.OpError, to keep the network address.
func rootCause(err error) error {
	for {
		inner := errors.Unwrap(err)
		if inner == nil {
			return err
		}
		if _, ok := err.(*net.OpError); ok { //nolint:errorlint // the loop unwraps one level at a time
			return err
		}
		err = inner
	}
}
