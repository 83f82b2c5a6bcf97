package property

// confluentClientOptions returns the login and proxy options of Confluent's registry client.
func confluentClientOptions(prefix string) []Definition {
	const noClaims = "cdcd leaves the validation of tokens to the registry"
	bearer := prefix + "bearer.auth."
	return append([]Definition{
		supported(prefix+"basic.auth.credentials.source", Text, "URL").adds(3, "SASL_INHERIT").
			doc("Origin of the registry's user and password: `URL` for the registry URL, `USER_INFO` for `basic.auth.user.info`, or `SASL_INHERIT` for the Kafka login."),
		supported(prefix+"basic.auth.user.info", Password, "").doc("The `user:password` for `USER_INFO`."),
		supported(bearer+"credentials.source", Text, "").adds(3, "OAUTHBEARER", "SASL_OAUTHBEARER_INHERIT").
			doc("Origin of the registry's bearer token: `STATIC_TOKEN` for `bearer.auth.token`, `OAUTHBEARER` for `bearer.auth.issuer.endpoint.url`, or `SASL_OAUTHBEARER_INHERIT` for the OAuth client of the Kafka login. That includes its `extension_identityPoolId`; `bearer.auth` options override it."),
		supported(bearer+"token", Password, "").doc("The bearer token for `STATIC_TOKEN`."),
		ignored(bearer+"cache.expiry.buffer.seconds", Text, "300", "cdcd renews a token after 80% of its lifetime"),
		ignored(bearer+"scope.claim.name", Text, "scope", noClaims),
		ignored(bearer+"sub.claim.name", Text, "sub", noClaims),
	}, conditionalSince(3,
		supported(bearer+"issuer.endpoint.url", Text, "").doc("OAuth token endpoint. TLS follows `schema.registry.ssl.*`, or the JAAS `ssl.*` options of an inherited login."),
		supported(bearer+"client.id", Text, "").doc("OAuth client ID for the registry."),
		supported(bearer+"client.secret", Password, "").doc("OAuth client secret for the registry."),
		supported(bearer+"scope", Text, "").doc("OAuth scope to request."),
		supported(bearer+"logical.cluster", Text, "").
			doc("ID of the registry in Confluent Cloud, sent with a bearer token as `target-sr-cluster`."),
		supported(bearer+"identity.pool.id", Text, "").
			doc("Identity pool in Confluent Cloud, sent with a bearer token as `Confluent-Identity-Pool-Id`."),
		supported(prefix+"sasl.jaas.config", Password, "").
			doc("The Kafka login that the registry client inherits. By default, a worker's converter uses the `kafka` section, and a connector's uses its `producer.override` login. References in it must escape `\"` and `\\`."),
		supported(prefix+"sasl.oauthbearer.token.endpoint.url", Text, "").doc("Token endpoint for `SASL_OAUTHBEARER_INHERIT`."),
		supported(prefix+"proxy.host", Text, "").doc("HTTP proxy for Confluent's converters."),
		supported(prefix+"proxy.port", Int, "-1").checked(between(-1, 65535)).doc("Port of `proxy.host`."),
	)...)
}

// apicurioLoginOptions returns Apicurio's login options. level is the release that added the user
// name and password with this prefix.
func apicurioLoginOptions(prefix string, level int) []Definition {
	return append(conditionalSince(level, supported(prefix+"username", Text, "").doc("User for basic authentication to Apicurio. `apicurio.auth.username`, like a user in the URL, overrides OAuth and `apicurio.registry.auth.*`."), supported(prefix+"password", Password, "").doc("Password for basic authentication to Apicurio.")), conditionalSince(3,
		supported(prefix+"service.token.endpoint", Text, "").doc("OAuth token endpoint. It is verified with the system's certificates."),
		supported(prefix+"service.url", Text, "").doc("URL of the Keycloak server that issues tokens; needs `realm`."),
		supported(prefix+"realm", Text, "").doc("Keycloak realm for `service.url`."),
		supported(prefix+"client.id", Text, "").doc("OAuth client ID for the registry."),
		supported(prefix+"client.secret", Password, "").doc("OAuth client secret for the registry."),
		supported(prefix+"client.scope", Text, "").doc("OAuth scope to request."),
	)...)
}
