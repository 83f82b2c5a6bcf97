package keystore

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"fmt"
	"math/big"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"cdcd/internal/test/env/fetch"

	"github.com/pavlo-v-chernykh/keystore-go/v4"
	"software.sslmate.com/src/go-pkcs12"
)

// pair is a certificate with its key.
type pair struct {
	cert *x509.Certificate
	key  *ecdsa.PrivateKey
}

func issue(t *testing.T, name string, by *pair) *pair {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	cert := &x509.Certificate{
		SerialNumber: big.NewInt(time.Now().UnixNano()), Subject: pkix.Name{CommonName: name},
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour),
		IsCA: by == nil, BasicConstraintsValid: true, DNSNames: []string{name},
	}
	if by == nil {
		by = &pair{cert, key}
	}
	der, err := x509.CreateCertificate(rand.Reader, cert, by.cert, &key.PublicKey, by.key)
	if err != nil {
		t.Fatal(err)
	}
	made, err := x509.ParseCertificate(der)
	if err != nil {
		t.Fatal(err)
	}
	return &pair{made, key}
}

func (p *pair) pkcs8(t *testing.T) []byte {
	t.Helper()
	der, err := x509.MarshalPKCS8PrivateKey(p.key)
	if err != nil {
		t.Fatal(err)
	}
	return der
}

func certPEM(c *x509.Certificate) []byte {
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: c.Raw})
}

func (p *pair) pem(t *testing.T) []byte {
	t.Helper()
	return append(certPEM(p.cert), pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: p.pkcs8(t)})...)
}

// folder keeps files for a test.
type folder struct{ dir string }

func (f folder) write(t *testing.T, name string, data []byte, err error) string {
	t.Helper()
	path := filepath.Join(f.dir, name)
	if err == nil {
		err = os.WriteFile(path, data, 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
	return path
}

func (f folder) jks(t *testing.T, name string, ca, own *pair) string {
	t.Helper()
	store := keystore.New()
	x509 := func(p *pair) keystore.Certificate { return keystore.Certificate{Type: "X.509", Content: p.cert.Raw} }
	if ca != nil {
		if err := store.SetTrustedCertificateEntry("ca", keystore.TrustedCertificateEntry{CreationTime: time.Now(), Certificate: x509(ca)}); err != nil {
			t.Fatal(err)
		}
	}
	if own != nil {
		entry := keystore.PrivateKeyEntry{CreationTime: time.Now(), PrivateKey: own.pkcs8(t), CertificateChain: []keystore.Certificate{x509(own)}}
		if err := store.SetPrivateKeyEntry("own", entry, []byte("s3cret-key")); err != nil {
			t.Fatal(err)
		}
	}
	var b bytes.Buffer
	err := store.Store(&b, []byte("s3cret"))
	return f.write(t, name, b.Bytes(), err)
}

// check has a store trusted by a client, and another one shown by a server.
func check(t *testing.T, trust, own Store) {
	t.Helper()
	pool, err := trust.Trusted()
	if err != nil {
		t.Fatal(err)
	}
	cert, err := own.Identity()
	if err != nil {
		t.Fatal(err)
	}
	leaf, err := x509.ParseCertificate(cert.Certificate[0])
	if err != nil {
		t.Fatal(err)
	}
	if _, err := leaf.Verify(x509.VerifyOptions{Roots: pool, DNSName: "db.example"}); err != nil {
		t.Errorf("%v trusts %v: %v", trust, own, err)
	}
}

func TestStore_Types(t *testing.T) {
	f := folder{t.TempDir()}
	ca := issue(t, "ca", nil)
	own := issue(t, "db.example", ca)
	trustP12, err := pkcs12.Modern.EncodeTrustStore([]*x509.Certificate{ca.cert}, "s3cret")
	trust := f.write(t, "trust.p12", trustP12, err)
	ownP12, err := pkcs12.LegacyDES.Encode(own.key, own.cert, []*x509.Certificate{ca.cert}, "s3cret")
	both := f.write(t, "own.p12", ownP12, err)
	stores := map[string][2]Store{
		"PEM":           {{Path: f.write(t, "ca.pem", certPEM(ca.cert), nil)}, {Path: f.write(t, "own.pem", own.pem(t), nil)}},
		"PKCS #12":      {{Path: trust, Password: "s3cret"}, {Path: both, Password: "s3cret"}},
		"one for both":  {{Path: both, Password: "s3cret"}, {Path: both, Password: "s3cret"}},
		"JKS":           {{Path: f.jks(t, "trust.jks", ca, nil), Password: "s3cret"}, {Path: f.jks(t, "own.jks", ca, own), Password: "s3cret", KeyPassword: "s3cret-key"}},
		"JKS, unproven": {{Path: f.jks(t, "trust.jks", ca, nil)}, {Path: f.jks(t, "own.jks", nil, own), KeyPassword: "s3cret-key"}},
	}
	for name, s := range stores {
		t.Run(name, func(t *testing.T) { check(t, s[0], s[1]) })
	}
}

// TestStore_Keytool reads what Java's own tool writes.
func TestStore_Keytool(t *testing.T) {
	keytool := fetch.Command(t, "keytool")
	for _, kind := range []string{"PKCS12", "JKS"} {
		t.Run(kind, func(t *testing.T) {
			dir := t.TempDir()
			own, trust, cert := filepath.Join(dir, "own"), filepath.Join(dir, "trust"), filepath.Join(dir, "cert")
			run := func(args ...string) {
				t.Helper()
				args = append(args, "-storetype", kind, "-storepass", "s3cret", "-alias", "a", "-noprompt")
				if out, err := exec.CommandContext(t.Context(), keytool, args...).CombinedOutput(); err != nil {
					t.Fatalf("%v: %s", err, out)
				}
			}
			run("-genkeypair", "-keyalg", "EC", "-dname", "CN=db.example", "-ext", "san=dns:db.example", "-keystore", own, "-keypass", "s3cret")
			run("-exportcert", "-keystore", own, "-file", cert)
			run("-importcert", "-keystore", trust, "-file", cert)
			check(t, Store{Path: trust, Password: "s3cret"}, Store{Path: own, Password: "s3cret"})
			if _, err := (Store{Path: trust, Password: "s3cret"}).Identity(); err == nil || !strings.Contains(err.Error(), "has no private key") {
				t.Errorf("the store of others' certificates: %v", err)
			}
		})
	}
}

// TestStore_OpenSSL reads what openssl puts together, and says what Java would not trust.
func TestStore_OpenSSL(t *testing.T) {
	openssl := fetch.Command(t, "openssl")
	f := folder{t.TempDir()}
	ca := issue(t, "ca", nil)
	own := issue(t, "db.example", ca)
	pem, certs := f.write(t, "own.pem", own.pem(t), nil), f.write(t, "ca.pem", certPEM(ca.cert), nil)
	export := func(name string, args ...string) Store {
		t.Helper()
		path := filepath.Join(f.dir, name)
		args = append([]string{"pkcs12", "-export", "-passout", "pass:s3cret", "-out", path}, args...)
		if out, err := exec.CommandContext(t.Context(), openssl, args...).CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
		return Store{Path: path, Password: "s3cret"}
	}
	check(t, Store{Path: certs}, export("own.p12", "-in", pem, "-certfile", certs))
	if _, err := export("trust.p12", "-nokeys", "-in", certs).Trusted(); err == nil || !strings.Contains(err.Error(), "keytool -importcert") {
		t.Errorf("certificates that are not marked as trusted: %v", err)
	}
}

// TestStore_Order: a store may have the certificate of the key behind others.
func TestStore_Order(t *testing.T) {
	ca := issue(t, "ca", nil)
	own, other := issue(t, "db.example", ca), issue(t, "other", ca)
	made, err := buildChain(own.key, []*x509.Certificate{ca.cert, other.cert, own.cert})
	if err != nil || len(made.Certificate) != 2 || !bytes.Equal(made.Certificate[0], own.cert.Raw) || !bytes.Equal(made.Certificate[1], ca.cert.Raw) {
		t.Errorf("%d certificates, %v", len(made.Certificate), err)
	}
}

// TestStore_Refuses: each thing that is wrong has a text of its own, without the password.
func TestStore_Refuses(t *testing.T) {
	f := folder{t.TempDir()}
	ca := issue(t, "ca", nil)
	trustP12, err := pkcs12.Modern.EncodeTrustStore([]*x509.Certificate{ca.cert}, "s3cret")
	trust := f.write(t, "trust.p12", trustP12, err)
	emptyP12, err := pkcs12.Modern.EncodeTrustStore(nil, "s3cret")
	empty := f.write(t, "empty.p12", emptyP12, err)
	public := f.write(t, "ca.pem", certPEM(ca.cert), nil)
	jks := f.jks(t, "own.jks", nil, ca)
	locked := f.write(t, "locked.pem", append(certPEM(ca.cert), "-----BEGIN ENCRYPTED PRIVATE KEY-----\n-----END ENCRYPTED PRIVATE KEY-----\n"...), nil)
	refuses := func(want string, s Store, read func(Store) error) {
		t.Helper()
		err := read(s)
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "wr0ng") || strings.Contains(err.Error(), "s3cret") || !strings.Contains(err.Error(), s.Path) {
			t.Errorf("%v: %v, want %s", s, err, want)
		}
	}
	trusted := func(s Store) error { _, err := s.Trusted(); return err }
	identity := func(s Store) error { _, err := s.Identity(); return err }
	for _, read := range []func(Store) error{trusted, identity} {
		refuses("its password is wrong", Store{Path: trust, Password: "wr0ng"}, read)
		refuses("without a password", Store{Path: trust}, read)
		refuses("its password is wrong", Store{Path: jks, Password: "wr0ng"}, read)
		refuses("is empty", Store{Path: f.write(t, "empty", nil, nil)}, read)
		refuses("not a PEM, PKCS #12 or JKS file", Store{Path: f.write(t, "text", []byte("s3cret"), nil)}, read)
		refuses("keytool -importkeystore", Store{Path: f.write(t, "jceks", []byte("\xce\xce\xce\xce"), nil)}, read)
		refuses("is a damaged Java key store", Store{Path: f.write(t, "cut.jks", []byte("\xfe\xed\xfe\xed\x00\x00"), nil)}, read)
		refuses("no such file", Store{Path: filepath.Join(f.dir, "none")}, read)
	}
	refuses("holds no certificate", Store{Path: empty, Password: "s3cret"}, trusted)
	refuses("holds no certificate", Store{Path: f.jks(t, "empty.jks", nil, nil), Password: "s3cret"}, trusted)
	refuses("has no private key", Store{Path: trust, Password: "s3cret"}, identity)
	refuses("has no private key", Store{Path: f.jks(t, "trust.jks", ca, nil), Password: "s3cret"}, identity)
	refuses("has no private key", Store{Path: public}, identity)
	refuses("has a private key that cannot be decrypted", Store{Path: jks, Password: "s3cret"}, identity)
	refuses("openssl pkcs12 -export", Store{Path: locked}, identity)
}

// TestStore_Renewed: a connection shows the file as it is then.
func TestStore_Renewed(t *testing.T) {
	f := folder{t.TempDir()}
	first, second := issue(t, "first", nil), issue(t, "second", nil)
	s := Store{Path: f.write(t, "own.pem", first.pem(t), nil)}
	show := s.Renewed()
	for _, p := range []*pair{first, second} {
		f.write(t, "own.pem", p.pem(t), nil)
		if got, err := show(&tls.CertificateRequestInfo{}); err != nil || !bytes.Equal(got.Certificate[0], p.cert.Raw) {
			t.Errorf("%s: %v", p.cert.Subject, err)
		}
	}
}

func TestStore_PrintsNoPassword(t *testing.T) {
	s := Store{Path: "/own.p12", Password: "s3cret", KeyPassword: "s3cret"}
	if text := fmt.Sprintf("%v %+v %#v %s", s, &s, s, []Store{s}); strings.Contains(text, "s3cret") {
		t.Error(text)
	}
}

func FuzzStore(f *testing.F) {
	for _, seed := range []string{"", "\xfe\xed\xfe\xed\x00\x00\x00\x02\x00\x00\x00\x01", "0\x82\x01", "-----BEGIN CERTIFICATE-----\n-----END CERTIFICATE-----\n"} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		s := Store{Path: folder{t.TempDir()}.write(t, "store", data, nil), Password: "p"}
		_, _ = s.Trusted()
		_, _ = s.Identity()
	})
}
