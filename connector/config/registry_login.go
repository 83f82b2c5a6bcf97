package config

import (
	"cmp"
	"encoding/base64"
	"net/http"
	"net/url"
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

// name returns the spelling that is set, or else the first.
func (o clientOptions) name(option string) string {
	for _, prefix := range o.prefixes {
		if o.p.v.Set(prefix+option) || o.p.v.Wrong(prefix+option) {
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
	if u, err := url.Parse(text); text != "" && (err != nil || u.Host == "" || strings.Contains(text, "@") || u.Scheme != "http" && u.Scheme != "https") {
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
		switch value := cmp.Or(o.text(option), inherited); {
		case value == "":
		case !bearer:
			p.warn(o.name(option), "has no effect without bearer.auth.credentials.source")
		case c.Header.Get(header) == "":
			p.setHeader(c.Header, o.name(option), header, value)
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

// parseApicurioLogin reads the login options of Apicurio 2 and 3. OAuth overrides a user name.
// Source: AbstractSchemaResolver.configure.
func (p *parser) parseApicurioLogin(c *registry.Config, prefix string) {
	o := clientOptions{p, []string{prefix + "apicurio.auth.", prefix + apicurioOptions + "auth."}}
	var endpoint string
	switch {
	case o.text("service.url") != "":
		endpoint = strings.TrimRight(o.endpoint("service.url"), "/") + "/realms/" + url.PathEscape(o.required("realm")) + "/protocol/openid-connect/token"
	case o.text("service.token.endpoint") != "":
		endpoint = o.endpoint("service.token.endpoint")
	default:
		if o.text("client.id") != "" {
			p.warn(o.name("client.id"), "has no effect without apicurio.auth.service.token.endpoint")
		}
		if user := p.v.Text(o.name("username")); user != "" {
			c.Header.Set("Authorization", basicAuth(user+":"+p.v.Secret(o.name("password")).Reveal()))
		}
		return
	}
	c.OAuth = &login.OAuth{URL: endpoint, ID: o.required("client.id"), Secret: o.required("client.secret"), Scope: o.text("client.scope"), InBody: true}
}
