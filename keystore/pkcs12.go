package keystore

import (
	"crypto"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"

	"software.sslmate.com/src/go-pkcs12"
)

// pkcs is a PKCS #12 store.
type pkcs struct {
	data     []byte
	password string
}

// trustedCerts returns the certificates that are marked as trusted for Java. If the store
// contains a private key, it returns all certificates.
func (p pkcs) trustedCerts() ([]*x509.Certificate, error) {
	certs, err := pkcs12.DecodeTrustStore(p.data, p.password)
	if err == nil {
		return certs, nil
	}
	if passwordErr := p.asPasswordError(err); passwordErr != nil {
		return nil, passwordErr
	}
	if _, first, others, err := pkcs12.DecodeChain(p.data, p.password); err == nil {
		return append(others, first), nil
	}
	return nil, fmt.Errorf("has certificates that are not marked as trusted for Java (%w); import them with keytool -importcert, or use a PEM file", err)
}

func (p pkcs) keyPair() (tls.Certificate, error) {
	key, first, others, err := pkcs12.DecodeChain(p.data, p.password)
	if err != nil {
		if passwordErr := p.asPasswordError(err); passwordErr != nil {
			return tls.Certificate{}, passwordErr
		}
		if _, err := pkcs12.DecodeTrustStore(p.data, p.password); err == nil {
			return tls.Certificate{}, errNoKey
		}
		return tls.Certificate{}, fmt.Errorf("does not contain exactly one private key with its certificate: %w", err)
	}
	return buildChain(key, append([]*x509.Certificate{first}, others...))
}

// asPasswordError returns a password error if err indicates a wrong password, and nil
// otherwise.
func (p pkcs) asPasswordError(err error) error {
	if errors.Is(err, pkcs12.ErrIncorrectPassword) || errors.Is(err, pkcs12.ErrDecryption) {
		return passwordError(p.password)
	}
	return nil
}

// buildChain returns key with its certificate chain: the leaf, followed by each issuer. certs
// may be in any order and may include unrelated certificates.
func buildChain(key any, certs []*x509.Certificate) (tls.Certificate, error) {
	pair := tls.Certificate{PrivateKey: key}
	signer, ok := key.(crypto.Signer)
	if !ok {
		return pair, errors.New("has a private key of a type that cannot sign TLS handshakes; use an RSA, ECDSA or Ed25519 key")
	}
	public, ok := signer.Public().(interface{ Equal(x crypto.PublicKey) bool })
	if !ok {
		return pair, errors.New("has a private key of an unsupported type; use an RSA, ECDSA or Ed25519 key")
	}
	next := findCert(certs, func(c *x509.Certificate) bool { return public.Equal(c.PublicKey) })
	if next == nil {
		return pair, errors.New("has a private key but no matching certificate; add the key's certificate to the store")
	}
	pair.Leaf = next
	for next != nil && len(pair.Certificate) < len(certs) {
		last := next
		pair.Certificate = append(pair.Certificate, last.Raw)
		next = findCert(certs, func(c *x509.Certificate) bool { return !c.Equal(last) && last.CheckSignatureFrom(c) == nil })
	}
	return pair, nil
}

func findCert(certs []*x509.Certificate, match func(*x509.Certificate) bool) *x509.Certificate {
	for _, cert := range certs {
		if match(cert) {
			return cert
		}
	}
	return nil
}
