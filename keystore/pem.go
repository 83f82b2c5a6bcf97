package keystore

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
)

// pemFile is the text of a PEM file.
type pemFile []byte

// trustedCerts skips blocks that are not valid certificates, as [x509.CertPool] does.
func (p pemFile) trustedCerts() (certs []*x509.Certificate, err error) {
	for block, rest := pem.Decode(p); block != nil; block, rest = pem.Decode(rest) {
		if block.Type != "CERTIFICATE" {
			continue
		}
		if cert, err := x509.ParseCertificate(block.Bytes); err == nil {
			certs = append(certs, cert)
		}
	}
	return certs, nil
}

func (p pemFile) keyPair() (tls.Certificate, error) {
	switch {
	case !bytes.Contains(p, []byte("PRIVATE KEY-----")):
		return tls.Certificate{}, errNoKey
	case bytes.Contains(p, []byte("BEGIN ENCRYPTED PRIVATE KEY")), bytes.Contains(p, []byte("Proc-Type: 4,ENCRYPTED")):
		return tls.Certificate{}, errors.New("has an encrypted PEM key, which is not supported; convert the key and certificate to a PKCS #12 store with openssl pkcs12 -export")
	}
	pair, err := tls.X509KeyPair(p, p)
	if err != nil {
		return pair, fmt.Errorf("does not contain a matching certificate and private key: %w", err)
	}
	return pair, nil
}
