package keystore

import (
	"bytes"
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"slices"

	"github.com/pavlo-v-chernykh/keystore-go/v4"
)

type jks struct {
	store       keystore.KeyStore
	keyPassword string
}

// newJKS parses a store and verifies its integrity with the password. Like Java, it skips that
// check if the password is empty.
func newJKS(data []byte, password, keyPassword string) (jks, error) {
	j := jks{keystore.New(keystore.WithOrderedAliases(), keystore.WithCaseExactAliases()), cmp.Or(keyPassword, password)}
	err := j.store.Load(bytes.NewReader(data), []byte(password))
	switch {
	case err == nil:
		return j, nil
	case err.Error() != "got invalid digest": // the library exports no sentinel for this error
		return j, fmt.Errorf("is a damaged Java key store: %w", err)
	case password != "":
		return j, errPassword
	}
	return j, nil
}

// trustedCerts returns the certificates that Java would trust: the trusted certificate entries
// and the leaf certificate of each private key.
func (j jks) trustedCerts() (certs []*x509.Certificate, err error) {
	for _, alias := range j.store.Aliases() {
		var raw keystore.Certificate
		if entry, err := j.store.GetTrustedCertificateEntry(alias); err == nil {
			raw = entry.Certificate
		} else if chain, err := j.store.GetPrivateKeyEntryCertificateChain(alias); err == nil && len(chain) > 0 {
			raw = chain[0]
		}
		cert, err := x509.ParseCertificate(raw.Content)
		if err != nil {
			return nil, fmt.Errorf("has a certificate %q that cannot be read: %w", alias, err)
		}
		certs = append(certs, cert)
	}
	return certs, nil
}

func (j jks) keyPair() (tls.Certificate, error) {
	aliases := j.store.Aliases()
	i := slices.IndexFunc(aliases, j.store.IsPrivateKeyEntry)
	if i < 0 {
		return tls.Certificate{}, errNoKey
	}
	entry, err := j.store.GetPrivateKeyEntry(aliases[i], []byte(j.keyPassword))
	if err != nil {
		return tls.Certificate{}, fmt.Errorf("has a private key that cannot be decrypted: the key password is wrong (it may differ from the store password): %w", err)
	}
	key, err := x509.ParsePKCS8PrivateKey(entry.PrivateKey)
	if err != nil {
		return tls.Certificate{}, fmt.Errorf("has a key that cannot be read: %w", err)
	}
	var certs []*x509.Certificate
	for _, c := range entry.CertificateChain {
		cert, err := x509.ParseCertificate(c.Content)
		if err != nil {
			return tls.Certificate{}, fmt.Errorf("has a certificate that cannot be read: %w", err)
		}
		certs = append(certs, cert)
	}
	return buildChain(key, certs)
}
