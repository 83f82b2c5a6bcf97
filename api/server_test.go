package api

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"io"
	"math/big"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"

	"cdcd/api/access"
	"cdcd/api/connect"
)

// certify writes a certificate that signs itself, and its key, and returns it.
func certify(t *testing.T, dir, name string) tls.Certificate {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	template := &x509.Certificate{
		SerialNumber: big.NewInt(time.Now().UnixNano()), Subject: pkix.Name{CommonName: name}, DNSNames: []string{name},
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour), BasicConstraintsValid: true, IsCA: true,
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, &key.PublicKey, key)
	if err != nil {
		t.Fatal(err)
	}
	secret, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		t.Fatal(err)
	}
	files := [2][]byte{pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}), pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: secret})}
	for i, ending := range []string{".pem", ".key"} {
		if err := os.WriteFile(filepath.Join(dir, name+ending), files[i], 0o600); err != nil {
			t.Fatal(err)
		}
	}
	pair, err := tls.X509KeyPair(files[0], files[1])
	if err != nil {
		t.Fatal(err)
	}
	return pair
}

// TestServer_TLS: a user is known by a certificate, and a renewed certificate of the server
// counts from the next connection on. What cannot be read ends nothing.
func TestServer_TLS(t *testing.T) {
	dir := t.TempDir()
	old, deploy := certify(t, dir, "cdcd.example"), certify(t, dir, "deploy.example")
	file := func(name string) string { return filepath.Join(dir, name) }
	core, logged := observer.New(zap.WarnLevel)
	c := &connectors{all: map[string]connect.Connector{"shop": {}}}
	s, err := Open(t.Context(), Config{
		Listen: "127.0.0.1:0", Gatherer: prometheus.NewRegistry(), Connectors: c, Logger: zap.New(core),
		TLS:    access.TLS{Cert: file("cdcd.example.pem"), Key: file("cdcd.example.key"), CA: file("deploy.example.pem")},
		Access: access.Rules{Users: []access.User{{Name: "deploy", Certificate: "deploy.example", Role: access.Operate}}},
	})
	if err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := s.Close(t.Context()); err != nil {
			t.Error(err)
		}
	}()
	pause := func(trusted tls.Certificate, own ...tls.Certificate) int {
		t.Helper()
		roots := x509.NewCertPool()
		roots.AddCert(trusted.Leaf)
		client := &http.Client{Transport: &http.Transport{DisableKeepAlives: true, TLSClientConfig: &tls.Config{RootCAs: roots, ServerName: "cdcd.example", Certificates: own}}}
		r, err := http.NewRequestWithContext(t.Context(), http.MethodPut, "https://"+s.Addr()+"/connectors/shop/pause", http.NoBody)
		if err != nil {
			t.Fatal(err)
		}
		resp, err := client.Do(r)
		if err != nil {
			t.Fatal(err)
		}
		defer resp.Body.Close()
		return resp.StatusCode
	}
	if code := pause(old); code != 401 {
		t.Errorf("without a certificate: %d", code)
	}
	if code := pause(old, deploy); code != 202 {
		t.Errorf("with a certificate: %d", code)
	}
	renewed := certify(t, dir, "cdcd.example")
	if code := pause(renewed, deploy); code != 202 {
		t.Errorf("with a renewed one of the server: %d", code)
	}
	if err := os.WriteFile(file("cdcd.example.pem"), []byte("half"), 0o600); err != nil {
		t.Fatal(err)
	}
	if code := pause(renewed, deploy); code != 202 || logged.FilterMessageSnippet("cannot reload http.tls").Len() != 1 {
		t.Errorf("while its file is broken: %d, logged %v", code, logged.All())
	}
}

// TestBounded: connections beyond the limit end at once, and one that ends makes room.
func TestBounded(t *testing.T) {
	l, err := (&net.ListenConfig{}).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	s := &http.Server{ReadHeaderTimeout: time.Minute, Handler: http.HandlerFunc(serveHealthz)}
	done := make(chan error)
	go func() { done <- s.Serve(limitListener(l, 2)) }()
	defer func() {
		_ = s.Close()
		if err := <-done; !errors.Is(err, http.ErrServerClosed) {
			t.Error(err)
		}
	}()
	ask := func(c net.Conn) bool {
		_, _ = io.WriteString(c, "GET / HTTP/1.1\r\nHost: x\r\n\r\n") // where it was closed the answer fails
		_ = c.SetReadDeadline(time.Now().Add(time.Minute))
		n, err := c.Read(make([]byte, 1<<10))
		return err == nil && n > 0
	}
	dial := func() net.Conn {
		c, err := (&net.Dialer{}).DialContext(t.Context(), "tcp", l.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = c.Close() })
		return c
	}
	first, second := dial(), dial()
	if !ask(first) || !ask(second) {
		t.Fatal("two are served")
	}
	if ask(dial()) {
		t.Error("a third one was served")
	}
	_ = first.Close()
	for !ask(dial()) { // until the server has seen that the first one ended
		if t.Context().Err() != nil {
			t.Fatal("no room was made")
		}
	}
	if !ask(second) {
		t.Error("the second one ended")
	}
}
