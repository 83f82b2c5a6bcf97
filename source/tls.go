package source

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"strings"

	"cdcd/event"
	"cdcd/internal/redact"
	"cdcd/keystore"
)

// TLSMode says how a connection to the server is protected.
type TLSMode uint8

// The modes, from weak to strong. Up to TLSRequired nobody's certificate is
// checked: they keep out who only listens, not who stands in between.
const (
	TLSOff       TLSMode = iota
	TLSPreferred         // where the server offers it
	TLSRequired
	TLSVerifyCA   // the certificate is signed by whom we trust
	TLSVerifyFull // and names the host
)

// tlsModes are the spellings of the two connectors.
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
		return 0, fmt.Errorf("%q is a mode of the MySQL connector: want one of disable, trust, verify-ca, verify-full", name)
	}
	return 0, fmt.Errorf("%q is a mode of the MariaDB connector: want one of disabled, preferred, required, verify_ca, verify_identity", name)
}

// TLS is how the connection to the server is protected, and with which files.
type TLS struct {
	Mode     TLSMode
	Trust    string // file of the certificates to trust, "" for the system's
	Identity string // file of our certificate and its key, "" for none
	// The passwords of the two, where they are Java's stores and not in PEM.
	TrustPassword, IdentityPassword redact.Secret
}

// client returns what a connection to host needs, nil for a plain one. The
// files are read now, so that renewed ones count from the next connection on.
func (t TLS) client(host string) (*tls.Config, error) {
	if t.Mode == TLSOff {
		return nil, nil
	}
	c := &tls.Config{ServerName: host, MinVersion: tls.VersionTLS12, CipherSuites: suites()}
	if err := t.trust(c); err != nil {
		return nil, fmt.Errorf("database.ssl.truststore: %w", err)
	}
	if err := t.identify(c); err != nil {
		return nil, fmt.Errorf("database.ssl.keystore: %w", err)
	}
	return c, nil
}

// suites are Go's own choice for TLS 1.2 and, for servers that have none of these,
// those that exchange the key by RSA: MySQL with OpenSSL 1.0.2 has no better one
// that Go knows. Go prefers its own, in whatever order they stand here.
func suites() []uint16 {
	ids := []uint16{
		tls.TLS_RSA_WITH_AES_128_GCM_SHA256, tls.TLS_RSA_WITH_AES_256_GCM_SHA384,
		tls.TLS_RSA_WITH_AES_128_CBC_SHA, tls.TLS_RSA_WITH_AES_256_CBC_SHA,
	}
	for _, s := range tls.CipherSuites() {
		ids = append(ids, s.ID)
	}
	return ids
}

func (t TLS) trust(c *tls.Config) error {
	if t.Trust != "" {
		var err error
		if c.RootCAs, err = (keystore.Store{Path: t.Trust, Password: t.TrustPassword.Reveal()}).Trusted(); err != nil {
			return err
		}
	}
	switch t.Mode {
	case TLSVerifyFull, TLSOff:
	case TLSVerifyCA:
		c.InsecureSkipVerify = true // the chain is verified here, the name is not asked for
		c.VerifyConnection = func(s tls.ConnectionState) error { return verifyChain(s, c.RootCAs) }
	case TLSPreferred, TLSRequired:
		c.InsecureSkipVerify = true // the mode asks for no more
	}
	return nil
}

// verifyChain is what crypto/tls does, without the host's name.
func verifyChain(s tls.ConnectionState, roots *x509.CertPool) error {
	if len(s.PeerCertificates) == 0 {
		return errors.New("the server shows no certificate")
	}
	between := x509.NewCertPool()
	for _, cert := range s.PeerCertificates[1:] {
		between.AddCert(cert)
	}
	_, err := s.PeerCertificates[0].Verify(x509.VerifyOptions{Roots: roots, Intermediates: between})
	return err
}

func (t TLS) identify(c *tls.Config) error {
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

// isTLS tells the errors of a handshake.
func isTLS(err error) bool {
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
		strings.Contains(err.Error(), "tls: ")
}

// errNoHello: the server ended the connection when it was greeted in TLS.
var errNoHello = errors.New("the server hung up on the TLS handshake")

// agreement says how to go on where the two sides have no TLS in common.
const agreement = "cdcd wants TLS 1.2 or later: update the server, or go without TLS by database.ssl.mode=disabled (MariaDB: disable)"

// disagree tells the errors of a handshake in which the two sides found no version
// or cipher that both have.
func disagree(err error) bool {
	text := err.Error()
	return strings.Contains(text, "protocol version") || strings.Contains(text, "unsupported protocol") ||
		strings.Contains(text, "tls: handshake failure") || strings.Contains(text, "tls: insufficient security level")
}

// cause strips the names of go-mysql's functions from an error.
func cause(err error) error {
	for {
		inner := errors.Unwrap(err)
		if inner == nil {
			return err
		}
		if _, ok := err.(*net.OpError); ok { //nolint:errorlint // one step at a time
			return err
		}
		err = inner
	}
}
