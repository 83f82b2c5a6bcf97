package config

import (
	"cmp"
	"encoding/base64"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"unicode"

	"cdcd/sink/login"
	"cdcd/sink/registry"
)

// clientOptions reads registry client options that have several spellings, which a configuration
// may mix.
type clientOptions struct {
	p        *parser
	prefixes []string // in order of precedence
}

// name returns the option's spelling, and marks it as used.
func (o clientOptions) name(option string) string { return o.p.use(o.spelling(option)) }

func (o clientOptions) has(option string) bool { return o.p.isConfigured(o.spelling(option)) }

// spelling returns the spelling that is set, or else the first.
func (o clientOptions) spelling(option string) string {
	for _, prefix := range o.prefixes {
		if o.p.isConfigured(prefix + option) {
			return prefix + option
		}
	}
	return o.prefixes[0] + option
}

func (o clientOptions) text(option string) string {
	return strings.TrimSpace(o.p.v.Text(o.name(option)))
}

func (o clientOptions) required(option string) string {
	if o.text(option) == "" {
		o.p.fail(o.name(option), "is not set, but the registry login requires it")
	}
	return o.text(option)
}

// endpoint returns the URL of an identity provider.
func (o clientOptions) endpoint(option string) string {
	text := o.required(option)
	if u, err := url.Parse(text); text != "" && (err != nil || u.Host == "" || strings.Contains(text, "@") || (u.Scheme != "http" && u.Scheme != "https")) {
		o.p.fail(o.name(option), "want https://host/path without credentials")
	}
	return text
}

func basicAuth(user string) string { return "Basic " + base64.StdEncoding.EncodeToString([]byte(user)) }

// setHeader sets an HTTP header from the named property.
func (p *parser) setHeader(h http.Header, name, header, value string) {
	if strings.ContainsFunc(header+value, unicode.IsControl) {
		p.fail(name, "an HTTP header must not contain control characters")
	}
	h.Set(header, value)
}

// parseConfluentLogin sets the credentials and headers of c, whose TLS settings must be complete.
// Source: RestService.configure.
func (p *parser) parseConfluentLogin(c *registry.Config, prefix string) {
	for header, value := range p.v.Under(prefix + "request.header.") {
		p.setHeader(c.Header, prefix+"request.header."+header, header, strings.TrimSpace(value))
	}
	long, bearer := prefix+"schema.registry.", false
	for _, spelling := range []string{prefix, long} { // the last login wins
		o := clientOptions{p, []string{spelling, long, prefix}}
		o.parseBasicLogin(c, spelling+"basic.auth.credentials.source")
		bearer = o.parseBearerLogin(c, spelling+"bearer.auth.credentials.source") || bearer
	}
	o := clientOptions{p, []string{long, prefix}}
	route := func(header, option, inherited string) {
		switch {
		case !o.has(option) && inherited == "":
		case !bearer:
			p.warn(o.spelling(option), "has no effect without bearer.auth.credentials.source")
		case c.Header.Get(header) == "":
			p.setHeader(c.Header, o.name(option), header, cmp.Or(o.text(option), inherited))
		}
	}
	var pool string
	if c.OAuth != nil {
		pool = c.OAuth.Extensions["identityPoolId"]
	}
	route("target-sr-cluster", "bearer.auth.logical.cluster", "")
	route("Confluent-Identity-Pool-Id", "bearer.auth.identity.pool.id", pool)
}

func (o clientOptions) parseBasicLogin(c *registry.Config, source string) {
	var user string
	switch strings.ToUpper(strings.TrimSpace(o.p.v.Text(source))) {
	case "", "URL":
		return
	case "USER_INFO":
		name := o.name("basic.auth.user.info")
		if user = o.p.v.Secret(name).Reveal(); !strings.Contains(user, ":") {
			o.p.fail(name, "want user:password")
		}
	case "SASL_INHERIT":
		user = o.inheritUser(source)
	default:
		o.p.fail(source, "want URL, USER_INFO or SASL_INHERIT")
	}
	c.OAuth = nil
	c.Header.Set("Authorization", basicAuth(user))
}

// parseBearerLogin reports whether the property source selects a login.
func (o clientOptions) parseBearerLogin(c *registry.Config, source string) bool {
	switch strings.ToUpper(strings.TrimSpace(o.p.v.Text(source))) {
	case "":
		return false
	case "STATIC_TOKEN":
		c.OAuth = nil
		c.Header.Set("Authorization", "Bearer "+o.required("bearer.auth.token"))
	case "OAUTHBEARER":
		c.OAuth = &login.OAuth{
			URL: o.endpoint("bearer.auth.issuer.endpoint.url"), TLS: c.TLS,
			ID: o.required("bearer.auth.client.id"), Secret: o.required("bearer.auth.client.secret"), Scope: o.text("bearer.auth.scope"),
		}
	case "SASL_OAUTHBEARER_INHERIT":
		c.OAuth = o.inheritOAuth(source)
	default:
		o.p.fail(source, "want STATIC_TOKEN, OAUTHBEARER or SASL_OAUTHBEARER_INHERIT")
	}
	return true
}

// parseApicurioLogin reads the login options of Apicurio 2 and 3. Unlike in Apicurio, the logins
// that cdcd 0.2 supports override the others.
// Source: AbstractSchemaResolver.configure.
func (p *parser) parseApicurioLogin(c *registry.Config, prefix string) {
	v2, v3 := prefix+"apicurio.auth.", prefix+apicurioOptions+"auth."
	o := clientOptions{p, []string{v2, v3}}
	warnOverridden := func(winner string) {
		for _, name := range []string{o.spelling("service.url"), o.spelling("service.token.endpoint"), v3 + "username"} {
			if p.v.Set(name) {
				p.warnOfDifference(name, "has no effect: remove "+winner+" to use this login")
			}
		}
	}
	_, urlUser, _ := registry.ParseURLs(p.v.List(prefix + apicurioOptions + "url")) // registryURLs reports the error
	switch {
	case p.isConfigured(v2 + "username"):
		warnOverridden("apicurio.auth.username")
	case urlUser != nil:
		warnOverridden("the user in apicurio.registry.url")
		return
	default:
		if c.OAuth = o.parseApicurioOAuth(); c.OAuth != nil {
			return
		}
	}
	if user := p.v.Text(o.name("username")); user != "" {
		c.Header.Set("Authorization", basicAuth(user+":"+p.v.Secret(o.name("password")).Reveal()))
	}
}

// parseApicurioOAuth returns nil if the options are incomplete. That is not an error, because
// cdcd 0.2 ignores them and the registry may need no login.
func (o clientOptions) parseApicurioOAuth() *login.OAuth {
	needed := []string{"service.token.endpoint", "client.id", "client.secret"}
	if o.has("service.url") {
		needed = []string{"service.url", "realm", "client.id", "client.secret"}
	}
	first := slices.IndexFunc(needed, o.has)
	if first < 0 {
		return nil
	}
	for _, option := range needed {
		if !o.has(option) {
			o.p.warnOfDifference(o.spelling(needed[first]), "has no effect without apicurio.auth."+option)
			return nil
		}
	}
	endpoint := o.endpoint(needed[0])
	if o.has("service.url") {
		endpoint = strings.TrimRight(endpoint, "/") + "/realms/" + url.PathEscape(o.text("realm")) + "/protocol/openid-connect/token"
	}
	return &login.OAuth{URL: endpoint, ID: o.text("client.id"), Secret: o.text("client.secret"), Scope: o.text("client.scope"), InBody: true}
}
