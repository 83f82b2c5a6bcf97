package pulsar

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"sync"

	"cdcd/internal/base/redact"
	"cdcd/sink/login"
)

// authSettings describes how the client authenticates.
type authSettings struct {
	method string // Pulsar's name: "token", "tls", or "" for none
	// Either file or inline contains the token, or the OAuth2 key if issuer is set.
	file   propertyFile
	inline redact.Secret

	issuer, audience, scope string
	issuerTrust             storeFile
}

// clientKey is the content of an OAuth2 key file.
type clientKey struct {
	ID     string `json:"client_id"`
	Secret string `json:"client_secret"`
}

func (a *authSettings) readToken() (string, error) {
	if a.file.path == "" {
		return a.inline.Reveal(), nil
	}
	token, err := login.ReadTokenFile(a.file.path)
	return token, a.file.annotate(err)
}

func (a *authSettings) readClientKey() (key clientKey, err error) {
	text := []byte(a.inline.Reveal())
	if a.file.path != "" {
		text, err = a.file.read()
	}
	if err == nil && (json.Unmarshal(text, &key) != nil || key.ID == "" || key.Secret == "") {
		err = a.file.annotate(fmt.Errorf("%s must contain valid JSON with a non-empty client_id and client_secret", a.file.path))
	}
	return key, err
}

func (a *authSettings) checkFiles() error {
	var err error
	switch {
	case a.issuer != "":
		_, err = a.readClientKey()
	case a.method == "token":
		_, err = a.readToken()
	}
	_, trustErr := a.issuerTrust.loadRoots()
	return errors.Join(err, trustErr)
}

// tokenSource provides the tokens of one client. It is safe for concurrent use.
type tokenSource struct {
	settings authSettings

	mu    sync.Mutex
	oauth *login.OAuth // caches the token of the latest key; guarded by mu
}

// token returns the current token, or "" if the method uses none. It rereads the files.
func (s *tokenSource) token(ctx context.Context) (string, error) {
	switch {
	case s.settings.method != "token":
		return "", nil
	case s.settings.issuer == "":
		return s.settings.readToken()
	}
	oauth, err := s.currentOAuth()
	if err != nil {
		return "", err
	}
	return oauth.Token(ctx)
}

func (s *tokenSource) currentOAuth() (*login.OAuth, error) {
	a := &s.settings
	key, err := a.readClientKey()
	if err != nil {
		return nil, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.oauth == nil || s.oauth.ID != key.ID || s.oauth.Secret != key.Secret {
		roots, err := a.issuerTrust.loadRoots()
		if err != nil {
			return nil, err
		}
		s.oauth = &login.OAuth{
			URL: a.issuer, Issuer: true, ID: key.ID, Secret: key.Secret, Audience: a.audience, Scope: a.scope,
			TLS: &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: roots},
		}
	}
	return s.oauth, nil
}
