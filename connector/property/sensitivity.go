package property

import (
	"slices"
	"strings"
)

// sensitivity determines whether a value is encrypted and masked.
type sensitivity uint8

const (
	notSecret   sensitivity = iota // the value is safe to display
	maybeSecret                    // the value may contain a secret
	secret                         // the value is or contains a secret
)

// classifyValue determines whether a property's value is, or may be, a secret. A value that
// consists only of references such as ${env:NAME} is not secret.
func (x index) classifyValue(name, value string) sensitivity {
	switch d, known := x.find(name); {
	case !hasLiteralText(value), isVerbatim(name):
		return notSecret
	case x.isSecretName(name):
		return secret
	case classifyURLs(name, value) != notSecret:
		return classifyURLs(name, value)
	case known && d.isPublic():
		return notSecret
	}
	return maybeSecret
}

// secretSuffixes lists the name suffixes, without separators, that Kafka, Pulsar, JDBC drivers,
// schema registries and cloud SDKs use for secrets.
var secretSuffixes = []string{
	"password", "passwd", "passphrase", "secret", "token", "jaasconfig", "credentials",
	"userinfo", "keystorekey", "privatekey", "secretkey", "accesskey", "apikey", "authparams",
}

// isSecretName reports whether a property has the type Password or a name that ends in one of
// secretSuffixes. The suffix is checked even if the property has a definition, because a
// wildcard such as driver.* also matches passwords.
func (x index) isSecretName(name string) bool {
	if d, ok := x.find(name); ok && d.Type == Password {
		return true
	}
	words := strings.Map(onlyLetters, strings.ToLower(name))
	return slices.ContainsFunc(secretSuffixes, func(end string) bool { return strings.HasSuffix(words, end) })
}

func onlyLetters(r rune) rune {
	if r < 'a' || r > 'z' {
		return -1
	}
	return r
}
