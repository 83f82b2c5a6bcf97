package access

import (
	"crypto/sha256"
	"crypto/subtle"
	"crypto/x509"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strings"
)

// Rules is the access policy of a server.
type Rules struct {
	// Token, if set, grants the administer role.
	Token string
	Users []User
	// Closed denies read access to anonymous callers.
	Closed bool
	// Origins lists the allowed CORS origins, such as https://ui.example.
	Origins []string
}

// User is a caller identified by a token or a verified client certificate.
type User struct {
	Name        string
	Token       string // the user's API token; optional
	Certificate string // CN or SAN of the user's client certificate; optional
	Role        Role
}

// Guard enforces [Rules].
type Guard struct {
	Rules

	local       bool
	refuse      func(http.ResponseWriter, *http.Request, *Refusal)
	crossOrigin *http.CrossOriginProtection
}

// New returns a Guard that enforces the rules. Pass true for local if the server listens on a
// loopback address. The refuse callback writes the response to an unauthorized request.
func New(r Rules, local bool, refuse func(http.ResponseWriter, *http.Request, *Refusal)) (*Guard, error) {
	g := &Guard{Rules: r, local: local, refuse: refuse, crossOrigin: http.NewCrossOriginProtection()}
	for i, origin := range r.Origins {
		if err := g.crossOrigin.AddTrustedOrigin(origin); err != nil {
			return nil, fmt.Errorf("entry %d: an origin must look like https://host or http://host:port", i+1)
		}
	}
	if r.Token != "" {
		g.Users = append([]User{{Name: "http.token", Token: r.Token, Role: Administer}}, r.Users...)
	}
	return g, nil
}

// Refusal is the reason why a request is unauthorized.
type Refusal struct { //nolint:errname // named as an HTTP response, not as an error
	Code int // the HTTP status code
	Why  string
}

// Error returns the reason.
func (r *Refusal) Error() string { return r.Why }

// Require returns a handler that calls the next handler only if the caller has at least the
// given role.
func (g *Guard) Require(want Role, next http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if refusal := g.Check(r, want); refusal != nil {
			if refusal.Code == http.StatusUnauthorized {
				// Some clients send credentials only after a challenge (RFC 9110, 15.5.2).
				w.Header().Add("WWW-Authenticate", `Basic realm="cdcd"`)
				w.Header().Add("WWW-Authenticate", `Bearer realm="cdcd"`)
			}
			g.refuse(w, r, refusal)
			return
		}
		next(w, r)
	}
}

// Check returns nil if the caller has at least the given role. Otherwise it returns the reason
// for rejecting the request.
func (g *Guard) Check(r *http.Request, want Role) *Refusal {
	if err := g.crossOrigin.Check(r); err != nil {
		return &Refusal{http.StatusForbidden, "cross-origin request rejected; list the page's origin in http.origins"}
	}
	if want == Read && !g.Closed {
		return nil
	}
	u, known := g.authenticate(r)
	switch {
	case known && u.Role >= want:
		return nil
	case known:
		return &Refusal{http.StatusForbidden, fmt.Sprintf("%s has the role %s, but this request requires %s", u.Name, u.Role, want)}
	case len(g.Users) > 0 && requestToken(r) != "":
		return &Refusal{http.StatusUnauthorized, "invalid token: it matches neither http.token nor a user's token"}
	case want == Read:
		return &Refusal{http.StatusUnauthorized, "authentication required: send a user's token in the header Authorization: Bearer"}
	case len(g.Users) > 0:
		return &Refusal{http.StatusUnauthorized, "write requests require authentication: send http.token or a user's token in the header Authorization: Bearer"}
	}
	return g.checkLocalCaller(r)
}

// checkLocalCaller authorizes a change when no user is configured. Only direct requests to a
// loopback address are allowed.
func (g *Guard) checkLocalCaller(r *http.Request) *Refusal {
	forbid := func(why string) *Refusal { return &Refusal{http.StatusForbidden, why} }
	switch {
	case !g.local:
		return forbid("write requests require http.token because http.listen is not a loopback address; set it, or run cdcd connectors on a node")
	case isProxied(r):
		return forbid("write requests through a proxy require authentication; set http.token")
	case !isLoopbackHost(r.Host):
		return forbid("without http.token, write requests must be addressed to localhost; use that host name or set http.token")
	}
	return nil
}

// Name returns the caller's user name, or "" for an anonymous caller.
func (g *Guard) Name(r *http.Request) string {
	u, _ := g.authenticate(r)
	return u.Name
}

// authenticate identifies the caller. A token takes precedence over a certificate.
func (g *Guard) authenticate(r *http.Request) (user User, known bool) {
	if token := requestToken(r); token != "" {
		sum := sha256.Sum256([]byte(token)) // hashed so that timing does not reveal token lengths
		for _, u := range g.Users {
			if own := sha256.Sum256([]byte(u.Token)); u.Token != "" && subtle.ConstantTimeCompare(own[:], sum[:]) == 1 {
				user, known = u, true
			}
		}
		return user, known
	}
	if r.TLS == nil || len(r.TLS.VerifiedChains) == 0 {
		return User{}, false
	}
	names := certificateNames(r.TLS.VerifiedChains[0][0])
	i := slices.IndexFunc(g.Users, func(u User) bool { return u.Certificate != "" && slices.Contains(names, u.Certificate) })
	if i < 0 {
		return User{}, false
	}
	return g.Users[i], true
}

// certificateNames returns the common name and all alternative names of c.
func certificateNames(c *x509.Certificate) []string {
	names := slices.Concat([]string{c.Subject.CommonName}, c.DNSNames, c.EmailAddresses)
	for _, u := range c.URIs {
		names = append(names, u.String())
	}
	for _, ip := range c.IPAddresses {
		names = append(names, ip.String())
	}
	return names
}

// requestToken returns the request's token, or "". It also accepts the password of basic
// authentication with any user name, because many Kafka Connect clients support nothing else.
// The scheme is case-insensitive.
func requestToken(r *http.Request) string {
	if _, password, basic := r.BasicAuth(); basic {
		return password
	}
	scheme, token, _ := strings.Cut(r.Header.Get("Authorization"), " ")
	if !strings.EqualFold(scheme, "Bearer") {
		return ""
	}
	return strings.TrimLeft(token, " ")
}

// isProxied reports whether the request has a header that proxies add.
func isProxied(r *http.Request) bool {
	for name := range r.Header {
		if name == "Forwarded" || name == "Via" || name == "X-Real-Ip" || strings.HasPrefix(name, "X-Forwarded-") {
			return true
		}
	}
	return false
}

// isLoopbackHost reports whether host can only refer to this machine. It prevents DNS
// rebinding, in which a web page resolves its own name to a loopback address.
func isLoopbackHost(host string) bool {
	if name, _, err := net.SplitHostPort(host); err == nil {
		host = name
	}
	host = strings.TrimSuffix(host, ".")
	return strings.EqualFold(host, "localhost") || net.ParseIP(strings.Trim(host, "[]")).IsLoopback()
}
