package keystore

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"

	"cdcd/internal/base/message"
	"cdcd/internal/problem"
	"cdcd/textfile"
)

// Store refers to a PEM file, a PKCS #12 store or a JKS. The format is detected from the file's
// contents. Printing a Store shows only its path.
type Store struct {
	Path string
	// Password is the password of a PKCS #12 store or a JKS. It is optional for reading JKS
	// certificates, and unused for PEM files.
	Password string
	// KeyPassword decrypts the private key in a JKS. It defaults to Password.
	KeyPassword string
}

// Format prints only the path, for every fmt verb and flag, so that the passwords are never
// printed.
func (s Store) Format(f fmt.State, _ rune) { _, _ = io.WriteString(f, s.Path) }

// Trusted reads the file and returns its certificates as a pool of trusted CAs. Errors never
// contain a password.
func (s Store) Trusted() (*x509.CertPool, error) {
	r, err := s.open()
	if err != nil {
		return nil, err
	}
	certs, err := r.trustedCerts()
	if err != nil {
		return nil, fmt.Errorf("%s %w", s.Path, err)
	}
	if len(certs) == 0 {
		return nil, fmt.Errorf("%s holds no certificate; add the CA certificate of the peer, for example with keytool -importcert", s.Path)
	}
	pool := x509.NewCertPool()
	for _, cert := range certs {
		pool.AddCert(cert)
	}
	return pool, nil
}

// Identity reads the file and returns its private key and certificate chain. Errors never
// contain a password.
func (s Store) Identity() (tls.Certificate, error) {
	r, err := s.open()
	if err != nil {
		return tls.Certificate{}, err
	}
	pair, err := r.keyPair()
	if err != nil {
		return tls.Certificate{}, fmt.Errorf("%s %w", s.Path, err)
	}
	return pair, nil
}

// Renewed returns a GetClientCertificate callback for [tls.Config]. It rereads the file for
// each connection, so a renewed certificate takes effect on the next one.
func (s Store) Renewed() func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
	return func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
		pair, err := s.Identity()
		return &pair, err
	}
}

// reader reads one key store format. Its errors are sentence fragments, such as "has no private
// key", because the caller prepends the file name.
type reader interface {
	trustedCerts() ([]*x509.Certificate, error)
	keyPair() (tls.Certificate, error)
}

// Errors common to all store formats.
var (
	errPassword   = problem.New("config.keystore-password", "cannot be opened: its password is wrong; check the password property for this store")
	errNoPassword = problem.New("config.keystore-password", "cannot be opened without a password; set the password property for this store")
	errNoKey      = problem.New("config.keystore-key", "has no private key; use the key store with cdcd's own certificate and key, not the trust store")
)

// passwordError returns the error for a wrong or missing store password.
func passwordError(password string) error {
	if password == "" {
		return errNoPassword
	}
	return errPassword
}

func (s Store) open() (reader, error) {
	b, err := textfile.ReadReferenced(s.Path)
	if err != nil {
		return nil, err
	}
	switch {
	case len(b) == 0:
		return nil, fmt.Errorf("%s is empty", s.Path)
	case bytes.HasPrefix(b, []byte("\xce\xce\xce\xce")):
		return nil, fmt.Errorf("%s is a JCEKS store, which is not supported; convert it to PKCS #12: keytool -importkeystore -srckeystore %s -srcstoretype JCEKS -destkeystore %s -deststoretype PKCS12",
			s.Path, message.ShellWord(s.Path), message.ShellWord(s.Path+".p12"))
	case bytes.HasPrefix(b, []byte("\xfe\xed\xfe\xed")):
		r, err := newJKS(b, s.Password, s.KeyPassword)
		if err != nil {
			return nil, fmt.Errorf("%s %w", s.Path, err)
		}
		return r, nil
	case b[0] == 0x30: // PKCS #12 data starts with an ASN.1 SEQUENCE tag
		return pkcs{b, s.Password}, nil
	}
	text := textfile.Decode(b)
	if !bytes.Contains(text, []byte("-----BEGIN ")) {
		return nil, fmt.Errorf("%s holds no certificate: it is not a PEM, PKCS #12 or JKS file", s.Path)
	}
	return pemFile(text), nil
}
