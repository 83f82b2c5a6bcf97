package kafka

import (
	"cmp"
	"crypto/tls"
	"maps"
	"net/url"
	"slices"
	"strings"

	"cdcd/sink/login"
)

// The properties of OAUTHBEARER. The client ID, secret and scope may also be set as options in
// sasl.jaas.config, which was the only way before Kafka 4.1.
const (
	tokenURL    = "sasl.oauthbearer.token.endpoint.url"               //nolint:gosec // a property name, not a secret
	tokenClient = "sasl.oauthbearer.client.credentials.client.id"     //nolint:gosec // a property name, not a secret
	tokenSecret = "sasl.oauthbearer.client.credentials.client.secret" //nolint:gosec // a property name, not a secret
	tokenScope  = "sasl.oauthbearer.scope"                            //nolint:gosec // a property name, not a secret

	headerURLEncode = "sasl.oauthbearer.header.urlencode"
	jwtRetriever    = "sasl.oauthbearer.jwt.retriever.class"
)

// tokenMechanisms maps each token-based SASL mechanism to the Java callback handler classes
// that cdcd emulates.
var tokenMechanisms = map[string][]string{
	"OAUTHBEARER": {
		"org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginCallbackHandler",
		"org.apache.kafka.common.security.oauthbearer.secured.OAuthBearerLoginCallbackHandler",
	},
	"AWS_MSK_IAM": {"software.amazon.msk.auth.iam.IAMClientCallbackHandler"},
}

// mskOAuthHandler sends AWS credentials through OAUTHBEARER. The same listener accepts AWS_MSK_IAM.
const mskOAuthHandler = "software.amazon.msk.auth.iam.IAMOAuthBearerLoginCallbackHandler"

// callbackHandler returns a parser for a SASL callback handler property. It accepts only the
// Java classes that cdcd emulates. With PLAIN and SCRAM the property is ignored.
func callbackHandler(name string) func(*propertyParser, string) {
	return func(k *propertyParser, class string) {
		mechanism := k.props["sasl.mechanism"]
		if mechanism == "OAUTHBEARER" && class == mskOAuthHandler {
			k.addError(name, ": %s is not supported; remove the property and set sasl.mechanism=AWS_MSK_IAM, which uses the same port and credentials", class)
		} else if classes, tokens := tokenMechanisms[mechanism]; tokens && !slices.Contains(classes, class) {
			k.addError(name, ": Java class %s is not supported; remove the property to use cdcd's built-in %s login", class, mechanism)
		}
	}
}

// parseOAuth reads the token endpoint and the client credentials.
func (k *propertyParser) parseOAuth() {
	if k.props["sasl.login.callback.handler.class"] == mskOAuthHandler || k.props["sasl.client.callback.handler.class"] == mskOAuthHandler {
		return // callbackHandler reports the fix
	}
	const extension, tlsOption = "extension_", "ssl."
	given, ok := k.resolveJAASOptions(k.props[jaasConfig], func(name string) bool {
		return slices.Contains([]string{"clientId", "clientSecret", "scope"}, name) || strings.HasPrefix(name, extension) || strings.HasPrefix(name, tlsOption)
	})
	if !ok {
		return
	}
	o := &login.OAuth{
		URL:        k.props[tokenURL],
		ID:         cmp.Or(k.props[tokenClient], given["clientId"]),
		Secret:     cmp.Or(k.props[tokenSecret], given["clientSecret"]),
		Scope:      cmp.Or(k.props[tokenScope], given["scope"]),
		Extensions: map[string]string{},
	}
	for name, value := range given {
		if name, ok := strings.CutPrefix(name, extension); ok {
			o.Extensions[name] = value
		}
	}
	k.config.SASL.OAuth = o
	isFile := strings.HasPrefix(o.URL, "file:")
	o.AssertionGrant = k.parseRetriever(isFile)
	if !isFile {
		o.Assertion = k.parseAssertion(o.AssertionGrant)
	}
	at, err := url.Parse(o.URL)
	switch {
	case o.URL == "":
		k.addError(tokenURL, ": is not set: want the https:// URL of the token endpoint, or the file:///path of a token file")
	case err != nil, at.User != nil, !slices.Contains([]string{"http", "https", "file"}, at.Scheme), at.Scheme != "file" && at.Host == "":
		k.addError(tokenURL, ": want https://host/path without credentials, or file:///path")
	case at.Scheme == "file", o.Assertion != nil, o.ID != "" && o.Secret != "":
	case k.trimmed(assertionKey) != "":
		k.addError(assertionClaim+"iss", ": is required to sign an assertion for the client credentials grant")
	default:
		k.addError(jaasConfig, `: OAUTHBEARER needs client credentials; add the options clientId="…" clientSecret="…", or set %s and %s`, tokenClient, tokenSecret)
	}
	o.TLS = k.tokenTLS(given, tlsOption)
	o.URLEncode = k.parseBool(headerURLEncode)
}

// parseRetriever accepts the classes of Kafka that match the scheme of the token URL, and reports
// whether the class selects the jwt-bearer grant.
func (k *propertyParser) parseRetriever(isFile bool) bool {
	const pkg = "org.apache.kafka.common.security.oauthbearer."
	want := []string{pkg + "ClientCredentialsJwtRetriever", pkg + "JwtBearerJwtRetriever"}
	if isFile {
		want = []string{pkg + "FileJwtRetriever"}
	}
	class := k.trimmed(jwtRetriever)
	if class != "" && class != pkg+"DefaultJwtRetriever" && !slices.Contains(want, class) {
		k.addError(jwtRetriever, ": want %s for this token URL", strings.Join(want, " or "))
	}
	return class == pkg+"JwtBearerJwtRetriever"
}

// tokenTLS builds the token endpoint's TLS configuration from the JAAS options. It returns nil
// to use the system defaults.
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

// parseAWS reads the options of aws-msk-iam-auth from sasl.jaas.config.
func (k *propertyParser) parseAWS() {
	given, ok := k.resolveJAASOptions(k.props[jaasConfig], func(name string) bool { return strings.HasPrefix(name, "aws") })
	if !ok {
		return
	}
	a := new(login.AWS)
	role := &a.Role
	role.FIPS = given["awsShouldUseFips"] == "true"
	fields := map[string]*string{
		"awsProfileName": &a.Profile, "awsRoleArn": &role.ARN, "awsStsRegion": &role.STSRegion,
		"awsRoleSessionName": &role.SessionName, "awsRoleExternalId": &role.ExternalID,
		"awsRoleAccessKeyId": &role.Source.ID, "awsRoleSecretAccessKey": &role.Source.Secret, "awsRoleSessionToken": &role.Source.Session,
		"awsShouldUseFips": nil, "awsAddDefaultProviders": nil, "awsDebugCreds": nil, "awsMaxRetries": nil, "awsMaxBackOffTimeMs": nil,
	}
	for _, name := range slices.Sorted(maps.Keys(given)) {
		switch field, known := fields[name]; {
		case name == "awsMskRegionProvider":
			k.addError(jaasConfig, ": %s is not supported; set AWS_REGION instead", name)
		case !known:
			k.rejectName(jaasConfig, ": unknown option %s", name)
		case strings.HasPrefix(name, "awsRole") && given["awsRoleArn"] == "":
			k.addError(jaasConfig, ": %s needs a role in awsRoleArn", name)
		case field != nil:
			*field = given[name]
		}
	}
	switch defaults, set := given["awsAddDefaultProviders"]; {
	case a.Profile != "" && role.ARN != "": // The Java library would use the role only if the profile failed.
		k.addError(jaasConfig, ": set either awsProfileName or awsRoleArn; a profile can assume a role with role_arn")
	case role.Source != login.Credentials{} && (role.Source.ID == "" || role.Source.Secret == ""):
		k.addError(jaasConfig, ": set both awsRoleAccessKeyId and awsRoleSecretAccessKey")
	case set && defaults != "true" && a.Profile == "" && role.ARN == "":
		k.addError(jaasConfig, ": awsAddDefaultProviders=false needs awsProfileName or awsRoleArn")
	}
	k.config.SASL.AWS = a
}
