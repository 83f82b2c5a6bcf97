package registry

import (
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"cdcd/sink/login"
)

func TestOAuth_TokenLifecycle(t *testing.T) {
	for name, c := range map[string]struct {
		lifetime string
		failure  int    // the status of the first token request
		revoked  string // the tokens that the registry rejects
		sent     string
		refusal  string
	}{
		"cached":          {lifetime: "3600", sent: "1 1"},
		"expired":         {lifetime: "1e-9", sent: "1 2"},
		"revoked":         {lifetime: "3600", revoked: "1", sent: "1 2 2"},
		"always rejected": {lifetime: "3600", revoked: "123", sent: "1 2", refusal: "401"},
		"provider outage": {lifetime: "3600", failure: 503, sent: "2 2"},
		"wrong URL":       {failure: 404, refusal: "check that the URL is the token endpoint"},
		"wrong secret":    {failure: 401, refusal: "the identity provider rejected the login"},
	} {
		var issued atomic.Int32
		var sent []string
		provider := server(t, func(w http.ResponseWriter, _ *http.Request) {
			if issued.Add(1) == 1 && c.failure != 0 {
				w.WriteHeader(c.failure)
			}
			_, _ = fmt.Fprintf(w, `{"access_token":"%s%d","expires_in":%s}`, secret, issued.Load(), c.lifetime)
		})
		base := server(t, func(w http.ResponseWriter, r *http.Request) {
			token := strings.TrimPrefix(r.Header.Get("Authorization"), "Bearer "+secret)
			sent = append(sent, token)
			if strings.Contains(c.revoked, token) {
				w.WriteHeader(http.StatusUnauthorized)
			}
			_, _ = fmt.Fprintf(w, `{"id":1,"message":%q}`, r.Header.Get("Authorization"))
		})
		client := New(Config{URLs: []string{base}, OAuth: &login.OAuth{URL: provider, ID: "me", Secret: secret}})
		_, err := client.ID(t.Context(), key)
		if err == nil {
			_, err = client.Fetch(t.Context(), 1)
		}
		_, refused := errors.AsType[*RefusedError](err)
		text := fmt.Sprint(err)
		if !slices.Equal(sent, strings.Fields(c.sent)) || refused != (c.refusal != "") || !strings.Contains(text, c.refusal) || strings.Contains(text, secret) {
			t.Errorf("%s: sent tokens %v, error %v", name, sent, err)
		}
	}
}
