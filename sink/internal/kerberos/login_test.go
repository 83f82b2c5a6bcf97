package kerberos

import (
	"context"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/oiweiwei/gokrb5.fork/v9/gssapi"
	"github.com/oiweiwei/gokrb5.fork/v9/iana/errorcode"
	"github.com/oiweiwei/gokrb5.fork/v9/iana/keyusage"
	"github.com/oiweiwei/gokrb5.fork/v9/keytab"
	"github.com/oiweiwei/gokrb5.fork/v9/messages"
	"github.com/oiweiwei/gokrb5.fork/v9/types"
	"go.uber.org/goleak"

	"cdcd/internal/test/env/kdctest"
	"cdcd/sink/login"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func wantError(t *testing.T, err error, want string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("error = %v, want %q", err, want)
	}
}

func signOffer(key types.EncryptionKey, layers byte) []byte {
	offer := gssapi.WrapToken{Flags: 1, Payload: []byte{layers, 1, 0, 0}}
	_ = offer.SetCheckSum(key, keyusage.GSSAPI_ACCEPTOR_SEAL)
	offer.EC = uint16(len(offer.CheckSum))
	message, _ := offer.Marshal()
	return message
}

// connect completes a login, and returns the session key, which identifies the ticket.
func connect(ctx context.Context, l *Login, host string) (string, error) {
	s, _, err := l.Start(ctx, host, func(error) {})
	if err != nil {
		return "", err
	}
	_, _, err = s.Challenge(signOffer(s.key, 1))
	return string(s.key.KeyValue), err
}

func TestLogin_RealKDC(t *testing.T) {
	const host = "broker.test"
	kdc := kdctest.Start(t)
	t.Setenv("KRB5_CONFIG", kdc.Config)
	kdc.AddPrincipal("kafka/"+host, "-maxlife", "100min")
	now := time.Now()
	l := &Login{Principal: "cdcd", Keytab: kdc.AddPrincipal("cdcd"), Service: "kafka", now: func() time.Time { return now }}
	var wg sync.WaitGroup
	for range 8 {
		wg.Go(func() { _, _ = connect(t.Context(), l, "Broker.Test.") })
	}
	wg.Wait()
	if n := kdc.Tickets("cdcd"); n != 1 {
		t.Errorf("concurrent logins requested %d tickets", n)
	}
	var last string
	after := func(minutes int, wantNew bool) {
		t.Helper()
		now = now.Add(time.Duration(minutes) * time.Minute)
		key, err := connect(t.Context(), l, host)
		if err != nil || (key != last) != wantNew {
			t.Fatalf("new ticket: %t, want %t; error: %v", key != last, wantNew, err)
		}
		last = key
	}
	after(0, true)
	after(79, false)
	after(2, true)

	_, _, err := l.Start(t.Context(), host, func(error) {}) // the broker rejects this login
	must(t, err)
	after(1, true)

	kdc.Admin("setstr", "krbtgt/"+kdctest.Realm, "session_enctypes", "aes")
	for _, encryption := range []string{"aes128-cts", "aes256-sha2", "aes128-sha2"} {
		kdc.Admin("ktadd", "-k", l.Keytab, "-e", encryption, "cdcd")
		after(81, true)
	}

	kdc.Stop()
	now = now.Add(81 * time.Minute)
	var warning error
	_, _, err = l.Start(t.Context(), host, func(err error) { warning = err })
	must(t, err)
	wantError(t, warning, "cannot reach a KDC")
	after(0, false)
	now = now.Add(20 * time.Minute)
	_, err = connect(t.Context(), l, host)
	wantError(t, err, "cannot reach a KDC")
	kdc.Resume()
	after(1, true)

	other := kdc.TrustRealm("OTHER.TEST")
	other.AddPrincipal("kafka/mapped.test")
	other.AddPrincipal("kafka/referred.other.test")
	useConfig(t, map[string]string{"main": "include " + kdc.Config + "\ninclude " + other.Config + "\n[domain_realm]\nmapped.test = OTHER.TEST\nuntrusted.test = NONE"})
	for _, host := range []string{"mapped.test", "referred.other.test"} {
		_, err = connect(t.Context(), l, host)
		must(t, err)
	}

	_, err = connect(t.Context(), l, "unknown.test")
	wantError(t, err, "check sasl.kerberos.service.name")
	_, err = connect(t.Context(), l, "untrusted.test")
	wantError(t, err, "must trust")
	kdc.Admin("cpw", "-randkey", "-e", "aes128-sha2", "cdcd")
	now = now.Add(2 * time.Hour)
	_, err = connect(t.Context(), l, host)
	wantError(t, err, "its current key")
	if !errors.Is(err, login.ErrRefused) {
		t.Errorf("%v is not a refusal", err)
	}

	// No other login repeats the rejected key, but a new key is tried immediately.
	kdc.Stop()
	_, err = connect(t.Context(), &Login{Principal: l.Principal, Keytab: l.Keytab, now: l.now}, host)
	wantError(t, err, "next attempt at")
	kdc.Resume()
	kdc.Admin("ktadd", "-k", l.Keytab, "cdcd")
	now = now.Add(2 * retryInterval)
	after(0, true)
}

const testKey = "s3cret-s3cret-s3cret-s3cret-s3cr"

func newLogin(t *testing.T) (l *Login, content []byte) {
	t.Helper()
	table := keytab.New()
	must(t, table.AddEntry("cdcd", "A.TEST", "password", time.Now(), 1, aesTypes[0]))
	table.Entries[0].Key.KeyValue = []byte(testKey)
	content, err := table.Marshal()
	must(t, err)
	l = &Login{Principal: "cdcd@A.TEST", Keytab: filepath.Join(t.TempDir(), "keytab"), Service: "kafka"}
	must(t, os.WriteFile(l.Keytab, content, 0o600))
	return l, content
}

func TestCheckKeytab(t *testing.T) {
	l, content := newLogin(t)
	must(t, l.CheckKeytab())
	wantError(t, (&Login{Principal: "cdcd@B.TEST", Keytab: l.Keytab}).CheckKeytab(), "no AES key for cdcd@B.TEST")
	for n := range content {
		must(t, os.WriteFile(l.Keytab, content[:n], 0o600))
		if err := l.CheckKeytab(); err == nil || strings.Contains(err.Error(), "s3cret") {
			t.Errorf("%d bytes: %v", n, err)
		}
	}
}

// useMockKDC selects a KDC that sends the result of reply to one client.
func useMockKDC(t *testing.T, reply func() []byte) (address string) {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	t.Cleanup(func() { listener.Close() })
	go func() {
		if conn, err := listener.Accept(); err == nil {
			defer conn.Close()
			_, _ = conn.Write(reply())
			_, _ = io.Copy(io.Discard, conn)
		}
	}()
	address = listener.Addr().String()
	useConfig(t, map[string]string{"main": "[libdefaults]\ndns_lookup_kdc = false\n[realms]\nA.TEST = {\nkdc = " + address + "\n}"})
	return address
}

func TestLogin_FaultyKDC(t *testing.T) {
	encodeError := func(code int32, data string) []byte {
		e := messages.NewKRBError(types.NewPrincipalName(1, "krbtgt"), "A.TEST", code, "")
		e.EData = []byte(data)
		b, err := e.Marshal()
		must(t, err)
		return append(binary.BigEndian.AppendUint32(nil, uint32(len(b))), b...)
	}
	// The library panics on this empty list of encryption types.
	const noTypes = "\x30\x0d\x30\x0b\xa1\x03\x02\x01\x13\xa2\x04\x04\x02\x30\x00"
	for want, reply := range map[string][]byte{
		"not a KDC":              []byte("HTTP/1.1 400 Bad Request\r\n"),
		"cannot parse the reply": encodeError(errorcode.KDC_ERR_PREAUTH_REQUIRED, noTypes),
		"cannot reach a KDC":     encodeError(errorcode.KDC_ERR_SVC_UNAVAILABLE, ""),
		"synchronize the clocks": encodeError(errorcode.KRB_AP_ERR_SKEW, ""),
	} {
		l, _ := newLogin(t)
		useMockKDC(t, func() []byte { return reply })
		_, _, err := l.Start(t.Context(), "broker.test", func(error) {})
		wantError(t, err, want)
	}
}

func TestLogin_Cancel(t *testing.T) {
	l, _ := newLogin(t)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	useMockKDC(t, func() []byte { cancel(); return nil })
	if _, _, err := l.Start(ctx, "broker.test", func(error) {}); !errors.Is(err, context.Canceled) {
		t.Errorf("error = %v", err)
	}
	goleak.VerifyNone(t)
	useMockKDC(t, func() []byte { return []byte("HTTP") })
	_, _, err := l.Start(t.Context(), "broker.test", func(error) {})
	wantError(t, err, "not a KDC") // the cancellation is not cached
}

func TestDialer_SkipsSilentKDC(t *testing.T) {
	address, failed := useMockKDC(t, func() []byte { return nil }), new(sync.Map)
	conn, err := newDialer(t.Context(), failed)("tcp", address)
	must(t, err)
	conn.Close()
	_, err = newDialer(t.Context(), failed)("tcp", address)
	wantError(t, err, "skipped this KDC because it did not reply to an earlier request")
}

func TestSession_RejectsInvalidOffers(t *testing.T) {
	key := types.EncryptionKey{KeyType: aesTypes[0], KeyValue: []byte(testKey)}
	other := types.EncryptionKey{KeyType: aesTypes[0], KeyValue: make([]byte, 32)}
	for _, offer := range [][]byte{nil, signOffer(other, 1), signOffer(key, 4), signOffer(key, 1)[:20]} {
		_, _, err := (&Session{key: key}).Challenge(offer)
		wantError(t, err, "cannot verify")
	}
}
