package kafka

import (
	"crypto/tls"
	"maps"
	"net/url"
	"slices"
	"strings"

	"cdcd/sink/login"
)

// The properties of OAUTHBEARER. Before Kafka 4.1 the last three were options in
// sasl.jaas.config, which still works.
const (
	tokenURL    = "sasl.oauthbearer.token.endpoint.url"               //nolint:gosec // a name
	tokenClient = "sasl.oauthbearer.client.credentials.client.id"     //nolint:gosec // a name
	tokenSecret = "sasl.oauthbearer.client.credentials.client.secret" //nolint:gosec // a name
	tokenScope  = "sasl.oauthbearer.scope"                            //nolint:gosec // a name
)

// tokenMechanisms log in with more than a password; their names lead to the classes that do
// it in Java, which a configuration for Java names.
var tokenMechanisms = map[string][]string{
	"OAUTHBEARER": {
		"org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginCallbackHandler",
		"org.apache.kafka.common.security.oauthbearer.secured.OAuthBearerLoginCallbackHandler",
	},
	"AWS_MSK_IAM": {"software.amazon.msk.auth.iam.IAMClientCallbackHandler"},
}

// callbackHandler accepts the classes that do what cdcd does. With a password there is nothing
// to call back for.
func callbackHandler(name string) func(*propertyParser, string) {
	return func(k *propertyParser, class string) {
		mechanism := k.props["sasl.mechanism"]
		if classes, tokens := tokenMechanisms[mechanism]; tokens && !slices.Contains(classes, class) {
			k.fail(name, ": %s is a Java class that cdcd does not have; it logs in by itself with %s", class, mechanism)
		}
	}
}

// oauth reads where tokens come from.
func (k *propertyParser) oauth() {
	const extension, tlsOption = "extension_", "ssl."
	given, ok := k.jaasGiven(k.props[jaasConfig], func(name string) bool {
		return slices.Contains([]string{"clientId", "clientSecret", "scope"}, name) || strings.HasPrefix(name, extension) || strings.HasPrefix(name, tlsOption)
	})
	if !ok {
		return
	}
	o := &login.OAuth{URL: k.props[tokenURL], ID: given["clientId"], Secret: given["clientSecret"], Scope: given["scope"], Extensions: map[string]string{}}
	override := func(field *string, name string) {
		if v := k.props[name]; v != "" {
			*field = v
		}
	}
	override(&o.ID, tokenClient)
	override(&o.Secret, tokenSecret)
	override(&o.Scope, tokenScope)
	for name, value := range given {
		if name, ok := strings.CutPrefix(name, extension); ok {
			o.Extensions[name] = value
		}
	}
	k.config.SASL.OAuth = o
	at, err := url.Parse(o.URL)
	switch {
	case o.URL == "":
		k.fail(tokenURL, ": is not set: want the https:// address that gives out tokens, or file:///path of a file with one")
	case err != nil, at.User != nil, !slices.Contains([]string{"http", "https", "file"}, at.Scheme), at.Scheme != "file" && at.Host == "":
		k.fail(tokenURL, ": want https://host/path, without a user in it, or file:///path")
	case at.Scheme != "file" && (o.ID == "" || o.Secret == ""):
		k.fail(jaasConfig, `: OAUTHBEARER wants … required clientId="…" clientSecret="…"; or %s and %s`, tokenClient, tokenSecret)
	}
	o.TLS = k.tokenTLS(given, tlsOption)
}

// tokenTLS is how to connect to the token endpoint, which the options of the line say; nil
// for as the system has it.
func (k *propertyParser) tokenTLS(given map[string]string, prefix string) *tls.Config {
	props := maps.Clone(given)
	maps.DeleteFunc(props, func(name, _ string) bool { return !strings.HasPrefix(name, prefix) })
	if len(props) == 0 {
		return nil
	}
	props["security.protocol"] = "SSL"
	c, err := ParseProperties(k.prefix+jaasConfig+": ", props)
	if err != nil {
		k.errs = append(k.errs, err)
	}
	return c.TLS
}

// aws reads whose credentials count.
func (k *propertyParser) aws() {
	given, ok := k.jaasGiven(k.props[jaasConfig], func(name string) bool { return strings.HasPrefix(name, "aws") })
	if !ok {
		return
	}
	for name := range given {
		if name != "awsProfileName" && name != "awsDebugCreds" {
			k.fail(jaasConfig, ": %s is not supported: give the role to the machine or the pod, or name a profile by awsProfileName", name)
		}
	}
	k.config.SASL.AWS = &login.AWS{Profile: given["awsProfileName"]}
}
