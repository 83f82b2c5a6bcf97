package property

import "strings"

// kafkaSecurity returns the TLS and SASL properties of a Kafka client, each with the given
// prefix.
func kafkaSecurity(prefix string) []Definition {
	const tokens = "sasl.oauthbearer." //nolint:gosec // a property prefix, not a credential
	rows := []Definition{
		supported(prefix+"security.protocol", Choice, "").withChoices("PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL").
			doc("`PLAINTEXT` is unencrypted, and `SSL` uses TLS. `SASL_PLAINTEXT` and `SASL_SSL` add a SASL login to them. If a connector sets it, no security option is inherited from cdcd.yaml."),
		supported(prefix+"sasl.mechanism", Text, "").adds(2, "OAUTHBEARER", "AWS_MSK_IAM").adds(4, "GSSAPI").
			doc("Login method: `PLAIN`, `SCRAM-SHA-256` or `SCRAM-SHA-512` for a password, `OAUTHBEARER` for an OAuth token, `AWS_MSK_IAM` for AWS credentials, or `GSSAPI` for Kerberos. MSK's region comes from the broker's host name; outside AWS's domains, `AWS_REGION` or the profile takes precedence."),
		supported(prefix+"sasl.jaas.config", Password, "").
			doc("The SASL credentials, as in `… required username=\"…\" password=\"…\";`. For MSK, `awsProfileName` selects a profile, or `awsRoleArn` a role, with the options `awsRoleSessionName`, `awsRoleExternalId`, `awsStsRegion` and `awsShouldUseFips`. `awsRoleAccessKeyId`, `awsRoleSecretAccessKey` and `awsRoleSessionToken` sign the request for that role. cdcd never falls back to another identity, and ignores the retry and debug options."),
		supported(prefix+tokens+"token.endpoint.url", Text, "").since(2).
			doc("Token endpoint for `OAUTHBEARER`; `file:///path` reads a token file."),
		supported(prefix+tokens+"client.credentials.client.id", Text, "").since(2).
			doc("OAuth client ID. Alternative to `clientId` in `sasl.jaas.config`."),
		supported(prefix+tokens+"client.credentials.client.secret", Password, "").since(2).
			doc("OAuth client secret. Alternative to `clientSecret` in `sasl.jaas.config`."),
		supported(prefix+tokens+"scope", Text, "").since(2).doc("OAuth scope to request. Alternative to `scope` in `sasl.jaas.config`."),
		supported(prefix+tokens+"header.urlencode", Bool, "false").since(3).doc("URL-encodes the client ID and secret for the token endpoint."),
		supported(prefix+tokens+"jwt.retriever.class", Class, "").since(3).adds(4, "org.apache.kafka.common.security.oauthbearer.JwtBearerJwtRetriever").
			doc("Kafka's class for obtaining tokens. `ClientCredentialsJwtRetriever` uses the client credentials grant, `JwtBearerJwtRetriever` the `jwt-bearer` grant, and `FileJwtRetriever` a file. `DefaultJwtRetriever` selects the first or the last by the endpoint's URL."),
		supported(prefix+"sasl.login.callback.handler.class", Class, "").since(2).
			doc("Accepts only Kafka's standard class for `OAUTHBEARER`, for compatibility."),
		supported(prefix+"sasl.client.callback.handler.class", Class, "").since(2).
			doc("Accepts only AWS's standard class for `AWS_MSK_IAM`, for compatibility."),
	}
	const renewal = "cdcd requests a new ticket with the keytab after 80% of a ticket's lifetime"
	since := allSince
	if prefix == "signal.consumer." { // cdcd 0.3 ignores unknown options with this prefix
		since = conditionalSince
	}
	rows = append(rows, since(4,
		supported(prefix+tokens+"assertion.file", Text, "").
			doc("File with a JWT that another program signs, such as a Kubernetes service account token. It replaces the other assertion options."),
		supported(prefix+tokens+"assertion.private.key.file", Text, "").
			doc("PKCS #8 key in PEM that [signs OAuth assertions](configuration.md#signed-oauth-assertions). Assertion files are read again for each token."),
		supported(prefix+tokens+"assertion.private.key.passphrase", Password, "").doc("Passphrase of the key that signs OAuth assertions."),
		supported(prefix+tokens+"assertion.algorithm", Choice, "RS256").withChoices("RS256", "ES256").
			doc("Signature of OAuth assertions: `RS256` for an RSA key, or `ES256` for an ECDSA key."),
		supported(prefix+tokens+"assertion.template.file", Text, "").
			doc("File with more headers and claims, as in `{\"header\": {\"kid\": \"1\"}, \"payload\": {}}`. They override `iss`, `sub` and `aud`."),
		supported(prefix+tokens+"assertion.claim.iss", Text, "").doc("Issuer of OAuth assertions; required to sign a client assertion."),
		supported(prefix+tokens+"assertion.claim.sub", Text, "").doc("Subject of OAuth assertions."),
		supported(prefix+tokens+"assertion.claim.aud", Text, "").doc("Audience of OAuth assertions."),
		supported(prefix+tokens+"assertion.claim.exp.seconds", Int, "300").doc("Lifetime of an OAuth assertion."),
		supported(prefix+tokens+"assertion.claim.nbf.seconds", Int, "60").
			doc("How far an assertion's validity is backdated, to allow for clock skew."),
		supported(prefix+tokens+"assertion.claim.jti.include", Bool, "false").doc("Whether each OAuth assertion contains a unique ID."),
		supported(prefix+"sasl.kerberos.service.name", Text, "").
			doc("First part of the brokers' [Kerberos](configuration.md#kerberos) principal. Alternative to `serviceName` in `sasl.jaas.config`."),
		ignored(prefix+"sasl.kerberos.kinit.cmd", Text, "", renewal),
		ignored(prefix+"sasl.kerberos.min.time.before.relogin", Text, "", renewal),
		ignored(prefix+"sasl.kerberos.ticket.renew.jitter", Text, "", renewal),
		ignored(prefix+"sasl.kerberos.ticket.renew.window.factor", Text, "", renewal),
	)...)
	for _, d := range storeOptions(prefix + "ssl.") {
		if !strings.HasSuffix(d.Name, ".location") {
			d = d.since(2)
		}
		rows = append(rows, d)
	}
	return append(rows,
		supported(prefix+"ssl.truststore.certificates", Text, "").since(2).doc(inlineTrust),
		supported(prefix+"ssl.keystore.certificate.chain", Text, "").since(2).doc(inlineCertificate),
		supported(prefix+"ssl.keystore.key", Password, "").since(2).doc(inlineKey),
		supported(prefix+"ssl.endpoint.identification.algorithm", Text, "https").
			doc("`https` verifies the host name in broker certificates. This cannot be turned off."))
}

// KafkaSecurity returns the names of a Kafka client's TLS and SASL properties, without a
// prefix.
func KafkaSecurity() (names []string) {
	for _, d := range kafkaSecurity("") {
		if d.hasEffect() {
			names = append(names, d.Name)
		}
	}
	return names
}

// securityNames returns the names of a Kafka client's TLS and SASL properties as one string.
// Each name has the given prefix and is preceded by a space.
func securityNames(prefix string) string {
	return " " + prefix + strings.Join(KafkaSecurity(), " "+prefix)
}
