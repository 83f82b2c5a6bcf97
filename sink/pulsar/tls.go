package pulsar

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"strings"

	"cdcd/internal/base/redact"
	"cdcd/keystore"
)

// tlsSettings describes the TLS connections to the brokers.
type tlsSettings struct {
	enabled    bool
	minVersion uint16
	trust      storeFile
	identity   storeFile
	key        propertyFile // the private key, if identity is a PEM certificate without one
}

// storeFile is a PEM file or a key store.
type storeFile struct {
	propertyFile
	password redact.Secret
}

func (p *parser) parseTLS() {
	t := &p.config.tls
	t.trust = p.parseStore("client.tlsTrustCertsFilePath", "client.tlsTrustStore")
	t.identity = p.parseStore("client.tlsCertificateFilePath", "client.tlsKeyStore")
	t.key = p.parsePath("client.tlsKeyFilePath", p.text("client.tlsKeyFilePath"))
	if t.key.path != "" && p.text("client.tlsCertificateFilePath") == "" {
		p.failf("client.tlsKeyFilePath", "needs client.tlsCertificateFilePath")
	}
	p.requireTLS(t.trust.propertyFile)
	p.requireTLS(t.identity.propertyFile)
	p.isTrue("client.useKeyStoreTls") // only validated: a file's format is detected
	if p.isTrue("client.tlsAllowInsecureConnection") {
		p.failf("client.tlsAllowInsecureConnection", "cdcd always verifies the broker's certificate; set client.tlsTrustCertsFilePath to its CA instead")
	}
	if p.isFalse("client.tlsHostnameVerificationEnable") {
		p.warn("client.tlsHostnameVerificationEnable", "cdcd always verifies the broker's hostname, so false has no effect")
	}
	switch protocols := p.text("client.tlsProtocols"); {
	case protocols == "" || strings.Contains(protocols, "TLSv1.2"):
		t.minVersion = tls.VersionTLS12
	case strings.Contains(protocols, "TLSv1.3"):
		t.minVersion = tls.VersionTLS13
	default:
		p.failf("client.tlsProtocols", "want TLSv1.2, TLSv1.3 or both")
	}
}

// requireTLS rejects a certificate for a plaintext URL, because the user expects encryption.
func (p *parser) requireTLS(certificate propertyFile) {
	if certificate.path != "" && p.config.ServiceURL != "" && !p.config.tls.enabled {
		p.failf(serviceURL, "must start with pulsar+ssl://, because %s names a certificate", certificate.property)
	}
}

// parseStore reads either the property pemName, or the three that start with store.
func (p *parser) parseStore(pemName, store string) storeFile {
	p.choice(store+"Type", "JKS", "PKCS12", "PEM")
	name := store + "Path"
	switch {
	case p.text(name) == "":
		name = pemName
	case p.text(pemName) != "":
		p.failf(name, "cannot be combined with %s; remove one of them", pemName)
	}
	return storeFile{p.parsePath(name, p.text(name)), redact.NewSecret(p.values[store+"Password"])}
}

// load returns nil if TLS is off. The result rereads the client certificate for each connection.
func (t *tlsSettings) load() (*tls.Config, error) {
	if !t.enabled {
		return nil, nil
	}
	roots, err := t.trust.loadRoots()
	if err != nil {
		return nil, err
	}
	config := &tls.Config{MinVersion: t.minVersion, RootCAs: roots}
	if t.identity.path != "" {
		config.GetClientCertificate = t.loadIdentity
		_, err = t.loadIdentity(nil)
	}
	return config, err
}

func (t *tlsSettings) loadIdentity(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
	if t.key.path == "" {
		pair, err := t.identity.store().Identity()
		return &pair, t.identity.annotate(err)
	}
	certificate, err := t.identity.read()
	if err != nil {
		return nil, err
	}
	key, err := t.key.read()
	if err != nil {
		return nil, err
	}
	pair, err := tls.X509KeyPair(certificate, key)
	if err != nil {
		return nil, t.key.annotate(fmt.Errorf("%s and %s are not a PEM certificate and its unencrypted key: %w", t.identity.path, t.key.path, err))
	}
	return &pair, nil
}

func (s storeFile) store() keystore.Store {
	return keystore.Store{Path: s.path, Password: s.password.Reveal()}
}

// loadRoots returns nil, which selects the system's CAs, if no file is set.
func (s storeFile) loadRoots() (*x509.CertPool, error) {
	if s.path == "" {
		return nil, nil
	}
	roots, err := s.store().Trusted()
	return roots, s.annotate(err)
}
