package daemon

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"cdcd/api/access"
	"cdcd/connector/property"
)

// httpConfig is the http section of cdcd.yaml.
type httpConfig struct {
	Listen string `yaml:"listen"`
	Token  string `yaml:"token"` // authorizes changes to connectors
	// TLS holds the server certificate and the CA that signs client certificates.
	TLS struct {
		Cert string `yaml:"cert"`
		Key  string `yaml:"key"`
		CA   string `yaml:"ca"`
	} `yaml:"tls"`
	Users   map[string]httpUser `yaml:"users"`
	Guests  string              `yaml:"guests"` // unauthenticated role: "read" or "none"
	Origins []string            `yaml:"origins"`
	// Membership lets administrators change the cluster over HTTP.
	Membership bool `yaml:"membership"`
}

type httpUser struct {
	Token       string `yaml:"token"`
	Certificate string `yaml:"certificate"`
	Role        string `yaml:"role"`
}

func (c httpConfig) validate() error {
	var errs []error
	if (c.TLS.Cert == "") != (c.TLS.Key == "") || (c.TLS.CA != "" && c.TLS.Cert == "") {
		errs = append(errs, errors.New("http.tls needs cert and key; set both"))
	}
	if g, err := access.ParseRole(c.guestRole()); err != nil || g > access.Read {
		errs = append(errs, errors.New("http.guests: must be read or none"))
	}
	for _, name := range slices.Sorted(maps.Keys(c.Users)) {
		u := c.Users[name]
		if _, err := access.ParseRole(u.Role); err != nil {
			errs = append(errs, fmt.Errorf("http.users.%s.role: %w", name, err))
		}
		if (u.Token == "") == (u.Certificate == "") {
			errs = append(errs, fmt.Errorf("http.users.%s needs a token or a certificate, and not both", name))
		}
		if u.Certificate != "" && c.TLS.CA == "" {
			errs = append(errs, fmt.Errorf("http.users.%s has a certificate, so http.tls.ca is required", name))
		}
	}
	if _, err := access.New(access.Rules{Origins: c.Origins}, false, nil); err != nil {
		errs = append(errs, fmt.Errorf("http.origins: %w", err))
	}
	return errors.Join(errs...)
}

// guestRole returns the role of unauthenticated clients.
func (c httpConfig) guestRole() string { return cmp.Or(c.Guests, access.Read.String()) }

// accessRules returns the HTTP authorization rules. The configuration must have been validated.
func (c httpConfig) accessRules(refs property.References) (r access.Rules, err error) {
	guests, err := access.ParseRole(c.guestRole())
	if err != nil {
		return r, err
	}
	r.Closed, r.Origins = guests == access.None, c.Origins
	if r.Token, err = resolveHTTPToken(refs, "http.token", c.Token); err != nil {
		return r, err
	}
	for _, name := range slices.Sorted(maps.Keys(c.Users)) {
		configured := c.Users[name]
		u := access.User{Name: name, Certificate: configured.Certificate}
		if u.Role, err = access.ParseRole(configured.Role); err != nil {
			return r, err
		}
		if u.Token, err = resolveHTTPToken(refs, "http.users."+name+".token", configured.Token); err != nil {
			return r, err
		}
		r.Users = append(r.Users, u)
	}
	return r, nil
}

// resolveHTTPToken resolves any ${...} reference in a configured API token. It returns "" if no
// token is configured. A reference to an empty value is an error, because it would silently
// disable the token.
func resolveHTTPToken(refs property.References, name, configured string) (string, error) {
	if configured == "" {
		return "", nil
	}
	token, err := refs.Resolve(configured)
	if err == nil && strings.TrimSpace(token) == "" {
		err = errors.New("the reference resolves to an empty value; store a token there, or remove the setting")
	}
	if err != nil {
		return "", fmt.Errorf("%s: %w", name, err)
	}
	return token, nil
}
