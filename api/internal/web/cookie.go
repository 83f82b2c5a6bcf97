package web

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"
)

// signedCookie reads and writes a cookie of the form SIGNATURE.EXPIRY.PAYLOAD. The signature
// also covers a scope: a string that the reader must know, and that the cookie does not reveal.
type signedCookie struct {
	name string
	key  []byte
}

// newSignedCookie derives the cookie's name from the key. Browsers share cookies between ports,
// so two clusters on one host need different names.
func newSignedCookie(purpose string, key []byte) signedCookie {
	c := signedCookie{key: key}
	c.name = "cdcd_" + purpose + "_" + c.sign("name", "")[:8]
	return c
}

func (c signedCookie) sign(scope, content string) string {
	mac := hmac.New(sha256.New, c.key)
	mac.Write(fmt.Appendf(nil, "%s %d %s%s", c.name, len(scope), scope, content))
	return base64.RawURLEncoding.EncodeToString(mac.Sum(nil))
}

func (c signedCookie) encode(scope string, payload []byte, expiry time.Time) string {
	content := strconv.FormatInt(expiry.Unix(), 10) + "." + base64.RawURLEncoding.EncodeToString(payload)
	return c.sign(scope, content) + "." + content
}

func (c signedCookie) decode(scope, value string, now time.Time) (payload []byte, valid bool) {
	signature, content, _ := strings.Cut(value, ".")
	if !hmac.Equal([]byte(signature), []byte(c.sign(scope, content))) {
		return nil, false
	}
	seconds, encoded, _ := strings.Cut(content, ".")
	if expiry, err := strconv.ParseInt(seconds, 10, 64); err != nil || now.Unix() >= expiry {
		return nil, false
	}
	payload, err := base64.RawURLEncoding.DecodeString(encoded)
	return payload, err == nil
}

func (c signedCookie) read(r *http.Request, scope string) (payload []byte, valid bool) {
	cookie, err := r.Cookie(c.name)
	if err != nil {
		return nil, false
	}
	return c.decode(scope, cookie.Value, time.Now())
}

func (c signedCookie) write(w http.ResponseWriter, r *http.Request, scope string, payload []byte, lifetime time.Duration) {
	c.set(w, r, c.encode(scope, payload, time.Now().Add(lifetime)), int(lifetime.Seconds()))
}

func (c signedCookie) remove(w http.ResponseWriter, r *http.Request) {
	if _, err := r.Cookie(c.name); err == nil {
		c.set(w, r, "", -1)
	}
}

// set uses SameSite=Lax so that a link in an alert opens without a new login. No GET request
// changes anything.
func (c signedCookie) set(w http.ResponseWriter, r *http.Request, value string, maxAge int) {
	http.SetCookie(w, &http.Cookie{ //nolint:gosec // browsers reject a Secure cookie over plain HTTP
		Name: c.name, Value: value, Path: rootPath, MaxAge: maxAge,
		HttpOnly: true, SameSite: http.SameSiteLaxMode, Secure: usesHTTPS(r),
	})
}

// usesHTTPS reports whether the browser uses HTTPS, to this node or to a proxy. A caller that
// forges the headers only restricts its own cookie.
func usesHTTPS(r *http.Request) bool {
	firstHop := func(header string) string {
		value, _, _ := strings.Cut(r.Header.Get(header), ",")
		return strings.ToLower(strings.ReplaceAll(value, `"`, ""))
	}
	return r.TLS != nil || strings.HasPrefix(r.Header.Get("Origin"), "https://") ||
		firstHop("X-Forwarded-Proto") == "https" || strings.Contains(firstHop("Forwarded"), "proto=https")
}
