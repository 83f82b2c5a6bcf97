package config

import (
	"cmp"
	"errors"
	"maps"
	"strings"

	"cdcd/connector/property"
	"cdcd/sink/kafka"
	"cdcd/sink/login"
)

const jaasConfig = "sasl.jaas.config"

// UsesSecretStore reports whether [Worker.ParseConfig] may query a secret store or run a program,
// for the connector's own properties or for inherited ones.
func (w Worker) UsesSecretStore(props map[string]string) bool {
	g := w.mergeDefaults(props)
	return property.Asks(g.props) || (g.mayInheritNodeLogin() && property.Asks(w.kafkaLoginProperties()))
}

func (g mergedProps) mayInheritNodeLogin() bool {
	for name, value := range g.props {
		isSource := g.isInherited(name) && strings.HasSuffix(name, ".credentials.source")
		if isSource && (strings.Contains(strings.ToUpper(value), "_INHERIT") || strings.Contains(value, "${")) {
			return true
		}
	}
	return false
}

func (w Worker) kafkaLoginProperties() map[string]string {
	props := maps.Clone(w.Kafka)
	maps.DeleteFunc(props, func(name, _ string) bool { return name != "security.protocol" && !strings.HasPrefix(name, "sasl.") })
	return props
}

// readKafkaLogin resolves the SASL settings in cdcd.yaml.
func (w Worker) readKafkaLogin() (kafka.Config, error) {
	return kafka.ReadProperties("kafka.", w.kafkaLoginProperties(), w.References.Resolve)
}

// inheritLogin returns the Kafka login for the converter of the property source. The properties
// in own complete the converter's sasl.jaas.config. ok is false if the login is unresolved or an
// error has been recorded.
//
// Only a converter from cdcd.yaml gets the node's login. A connector cannot change that
// converter's URLs or proxy, and so cannot choose the recipient of the credentials.
func (o clientOptions) inheritLogin(source string, own map[string]string) (_ kafka.SASL, ok bool) {
	p := o.p
	var c kafka.Config
	var err error
	switch {
	case p.v.Wrong(o.name(jaasConfig)):
		return c.SASL, false
	case o.text(jaasConfig) != "":
		own["security.protocol"], own[jaasConfig] = "SASL_PLAINTEXT", o.text(jaasConfig)
		c, err = kafka.ParseProperties(strings.TrimSuffix(o.name(jaasConfig), jaasConfig), own)
	case !p.merged.isInherited(source):
		producer := parser{v: p.v} // parseSinkOverrides reports its errors
		if secure := producer.kafkaSecurity("producer.override."); secure != nil {
			return secure.SASL, errors.Join(producer.errs...) == nil
		}
		p.fail(source, "a connector's own converter cannot inherit the node's Kafka login; set %s, or move the converter to the worker section of cdcd.yaml", o.name(jaasConfig))
		return c.SASL, false
	case p.merged.nodeLogin == nil:
		return c.SASL, false
	default:
		c, err = p.merged.nodeLogin()
	}
	p.errs = append(p.errs, err)
	return c.SASL, err == nil
}

// inheritUser returns user:password for SASL_INHERIT.
// Source: SaslBasicAuthCredentialProvider.
func (o clientOptions) inheritUser(source string) string {
	sasl, ok := o.inheritLogin(source, map[string]string{"sasl.mechanism": "PLAIN"})
	if ok && sasl.User == "" {
		o.p.fail(source, "the Kafka login has no user name and password to inherit; use USER_INFO with basic.auth.user.info")
	}
	return sasl.User + ":" + sasl.Password
}

// inheritOAuth returns the login for SASL_OAUTHBEARER_INHERIT. Each bearer.auth option overrides
// the inherited value.
// Source: SaslOauthCredentialProvider.
func (o clientOptions) inheritOAuth(source string) *login.OAuth {
	const issuer, kafkaEndpoint = "bearer.auth.issuer.endpoint.url", "sasl.oauthbearer.token.endpoint.url"
	if o.p.v.Wrong(o.name(issuer)) || o.p.v.Wrong(o.name(kafkaEndpoint)) {
		return nil
	}
	var endpoint string
	if o.text(issuer) != "" {
		endpoint = o.endpoint(issuer)
	} else if o.text(kafkaEndpoint) != "" {
		endpoint = o.endpoint(kafkaEndpoint)
	}
	id, secret := o.text("bearer.auth.client.id"), o.text("bearer.auth.client.secret")
	sasl, ok := o.inheritLogin(source, map[string]string{
		"sasl.mechanism": "OAUTHBEARER", kafkaEndpoint: endpoint,
		"sasl.oauthbearer.client.credentials.client.id": id, "sasl.oauthbearer.client.credentials.client.secret": secret,
	})
	if a := sasl.OAuth; a != nil {
		inherited := &login.OAuth{ // a copy, because the converters share the node's login
			URL: cmp.Or(endpoint, a.URL), ID: cmp.Or(id, a.ID), Secret: cmp.Or(secret, a.Secret), Scope: cmp.Or(o.text("bearer.auth.scope"), a.Scope),
			URLEncode: a.URLEncode, Extensions: a.Extensions, TLS: a.TLS,
		}
		if secret == "" {
			inherited.Assertion, inherited.AssertionGrant = a.Assertion, a.AssertionGrant
		}
		return inherited
	}
	if ok {
		o.p.fail(source, "the Kafka login has no OAuth client to inherit; use OAUTHBEARER with the registry's own bearer.auth.* options")
	}
	return nil
}
