package property

// confluentClientOptions returns the login and proxy options of Confluent's registry client.
func confluentClientOptions(prefix string) []Definition {
	const noClaims = "cdcd leaves the validation of tokens to the registry"
	bearer := prefix + "bearer.auth."
	return append([]Definition{
		supported(prefix+"basic.auth.credentials.source", Text, "URL").adds(3, "SASL_INHERIT").note("`URL`, `USER_INFO` or `SASL_INHERIT`"),
		supported(prefix+"basic.auth.user.info", Password, "").note("`user:password`"),
		supported(bearer+"credentials.source", Text, "").adds(3, "OAUTHBEARER", "SASL_OAUTHBEARER_INHERIT").note("`STATIC_TOKEN`, `OAUTHBEARER` or `SASL_OAUTHBEARER_INHERIT`"),
		supported(bearer+"token", Password, ""),
		ignored(bearer+"cache.expiry.buffer.seconds", Text, "300", "cdcd renews a token after 80% of its lifetime"),
		ignored(bearer+"scope.claim.name", Text, "scope", noClaims),
		ignored(bearer+"sub.claim.name", Text, "sub", noClaims),
	}, conditionalSince(3,
		supported(bearer+"issuer.endpoint.url", Text, "").note("OAuth token endpoint"),
		supported(bearer+"client.id", Text, ""),
		supported(bearer+"client.secret", Password, ""),
		supported(bearer+"scope", Text, ""),
		supported(bearer+"logical.cluster", Text, "").note("the header `target-sr-cluster`"),
		supported(bearer+"identity.pool.id", Text, "").note("the header `Confluent-Identity-Pool-Id`"),
		supported(prefix+"sasl.jaas.config", Password, "").note("the [login to inherit](formats.md#registry-logins)"),
		supported(prefix+"sasl.oauthbearer.token.endpoint.url", Text, "").note("token endpoint for `SASL_OAUTHBEARER_INHERIT`"),
		supported(prefix+"proxy.host", Text, "").note("HTTP proxy for Confluent's converters"),
		supported(prefix+"proxy.port", Int, "-1").checked(between(-1, 65535)),
	)...)
}

// apicurioLoginOptions returns Apicurio's login options. level is the release that added the user
// name and password with this prefix.
func apicurioLoginOptions(prefix string, level int) []Definition {
	return append(conditionalSince(level, supported(prefix+"username", Text, ""), supported(prefix+"password", Password, "")), conditionalSince(3,
		supported(prefix+"service.token.endpoint", Text, "").note("OAuth token endpoint"),
		supported(prefix+"service.url", Text, "").note("Keycloak's URL; needs `realm`"),
		supported(prefix+"realm", Text, ""),
		supported(prefix+"client.id", Text, ""),
		supported(prefix+"client.secret", Password, ""),
		supported(prefix+"client.scope", Text, ""),
	)...)
}
