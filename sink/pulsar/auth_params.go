package pulsar

import (
	"cmp"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"cdcd/internal/base/redact"
)

// parseAuth reads client.authParams in the syntax of the Java class that
// client.authPluginClassName names. Errors never quote any part of the parameters.
func (p *parser) parseAuth() {
	class := strings.TrimPrefix(p.text(authPlugin), "org.apache.pulsar.client.impl.auth.")
	switch class {
	case "", "AuthenticationDisabled":
		if p.text(authParams) != "" {
			p.failf(authParams, "needs %s", authPlugin)
		}
	case "AuthenticationToken":
		p.parseToken()
	case "AuthenticationOAuth2", "oauth2.AuthenticationOAuth2":
		p.parseOAuth2()
	case "AuthenticationTls":
		params := p.parseParams([]string{"tlsCertFile", "tlsKeyFile"})
		p.useCertificate(params["tlsCertFile"], params["tlsKeyFile"], "")
	case "AuthenticationKeyStoreTls":
		params := p.parseParams([]string{"keyStorePath"}, "keyStorePassword", "keyStoreType")
		p.useCertificate(params["keyStorePath"], "", params["keyStorePassword"])
	default:
		p.failf(authPlugin, "unsupported class; want AuthenticationToken, AuthenticationOAuth2, AuthenticationTls or AuthenticationKeyStoreTls")
	}
}

// parseParams parses a JSON object or name:value,name:value. It returns nil after an error.
func (p *parser) parseParams(required []string, optional ...string) map[string]string {
	params := map[string]string{}
	if text := p.text(authParams); !strings.HasPrefix(text, "{") {
		for pair := range strings.SplitSeq(text, ",") {
			name, value, _ := strings.Cut(pair, ":")
			params[strings.TrimSpace(name)] = strings.TrimSpace(value)
		}
	} else if json.Unmarshal([]byte(text), &params) != nil {
		p.failf(authParams, "invalid JSON; want an object with string values")
		return nil
	}
	for _, name := range required {
		if params[name] == "" {
			p.failf(authParams, "the parameter %s is missing", name)
			return nil
		}
	}
	known := slices.Concat(required, optional)
	for name := range params {
		if !slices.Contains(known, name) {
			p.failf(authParams, "contains an unsupported parameter; want only %s", strings.Join(known, ", "))
			return nil
		}
	}
	return params
}

func (p *parser) useCertificate(path, keyPath, password string) {
	t := &p.config.tls
	t.identity = storeFile{p.parsePath(authParams, path), redact.NewSecret(password)}
	t.key = p.parsePath(authParams, keyPath)
	p.requireTLS(t.identity.propertyFile)
	p.config.auth.method = "tls"
}

func (p *parser) parseToken() {
	a := &p.config.auth
	a.method = "token"
	var token string
	switch text := p.text(authParams); {
	case strings.HasPrefix(text, "file:"):
		a.file = p.parseFileURL(text)
		return
	case strings.HasPrefix(text, "{"):
		params := p.parseParams([]string{"token"})
		if params == nil {
			return
		}
		token = params["token"]
	case !strings.HasPrefix(text, "/"): // a path without file: is rejected below
		token = strings.TrimPrefix(text, "token:")
	}
	a.inline = redact.NewSecret(strings.TrimSpace(token))
	if len(strings.Fields(token)) != 1 {
		p.failf(authParams, "want token:TOKEN or file:///path")
	}
}

func (p *parser) parseOAuth2() {
	ignored := []string{"autoCertRefreshDuration", "connectTimeout", "earlyTokenRefreshPercent", "readTimeout"}
	optional := []string{"audience", "scope", "tokenEndpointAuthMethod", "trustCertsFilePath", "type"}
	params := p.parseParams([]string{"issuerUrl", "privateKey"}, slices.Concat(optional, ignored)...)
	if params == nil {
		return
	}
	for _, name := range ignored {
		if params[name] != "" {
			p.config.Warnings = append(p.config.Warnings, &PropertyError{p.fullName(authParams), fmt.Errorf("%s has no effect: it only tunes the Java client", name)})
		}
	}
	a := &p.config.auth
	a.method = "token"
	a.issuer, a.audience, a.scope = params["issuerUrl"], params["audience"], params["scope"]
	a.issuerTrust.propertyFile = p.parsePath(authParams, params["trustCertsFilePath"])
	if u, err := url.Parse(a.issuer); err != nil || u.Host == "" || u.User != nil || (u.Scheme != "https" && u.Scheme != "http") {
		p.failf(authParams, "issuerUrl must be an HTTPS or HTTP URL without a user")
	}
	if t := params["type"]; t != "" && t != "client_credentials" {
		p.failf(authParams, "type must be client_credentials")
	}
	if m := params["tokenEndpointAuthMethod"]; m != "" && m != "client_secret_post" {
		p.failf(authParams, "tokenEndpointAuthMethod must be client_secret_post")
	}
	p.parsePrivateKey(params["privateKey"])
}

func (p *parser) parsePrivateKey(key string) {
	a := &p.config.auth
	mediaType, data, _ := strings.Cut(key, ",")
	switch {
	case strings.HasPrefix(key, "file:"):
		a.file = p.parseFileURL(key)
		return
	case strings.HasPrefix(key, "/"):
		a.file = p.parsePath(authParams, key)
		return
	case mediaType == "data:application/json":
		a.inline = redact.NewSecret(data)
	case mediaType == "data:application/json;base64":
		decoded, _ := base64.RawStdEncoding.DecodeString(strings.TrimRight(data, "=")) // a truncated key is rejected below
		a.inline = redact.NewSecret(string(decoded))
	}
	if _, err := a.readClientKey(); err != nil {
		p.failf(authParams, "privateKey must be file:///path or data:application/json;base64,DATA, and contain client_id and client_secret")
	}
}

func (p *parser) parseFileURL(text string) propertyFile {
	u, err := url.Parse(text)
	if err != nil || u.Host != "" || u.Path+u.Opaque == "" {
		p.failf(authParams, "invalid file URL; want file:///path, with three slashes")
		return propertyFile{}
	}
	return p.parsePath(authParams, cmp.Or(u.Path, u.Opaque))
}
