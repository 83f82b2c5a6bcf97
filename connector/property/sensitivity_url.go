package property

import (
	"regexp"
	"strings"
)

// referenceMarker replaces each ${provider:…} reference in a URL before the URL is searched
// for credentials.
const referenceMarker = "\x00"

var (
	// referencedLogin matches the "user:password@" part of a URL if the password or token is a
	// ${provider:…} reference, and so reveals no secret.
	referencedLogin = regexp.MustCompile(`://(?:[^/:]*:)?\x00+@`)
	// urlLogin matches any credentials in a URL, and urlPassword only those with a password.
	// Like url.Parse, both read up to the last @ before the path.
	urlLogin    = regexp.MustCompile(`://[^/]+@`)
	urlPassword = regexp.MustCompile(`://[^/\s]*:[^/\s]+@`)
)

// classifyURLs returns the sensitivity of a property value, based on literal credentials in its
// URLs. Any value with "://user:password@" is secret. Any other @ after :// makes the value
// possibly secret, because a password with an unescaped / looks like a host and a path.
//
// The rules are stricter if the property name ends in url, urls, uri or token.endpoint. Then
// "://user@" is secret, because the user name may be a token. A query string is possibly secret.
func classifyURLs(name, value string) sensitivity {
	value = referencedLogin.ReplaceAllString(replaceReferences(value, referenceMarker), "://")
	name = strings.ToLower(name)
	isURL := strings.HasSuffix(name, "url") || strings.HasSuffix(name, "urls") || strings.HasSuffix(name, "uri") || strings.HasSuffix(name, "token.endpoint")
	_, afterScheme, _ := strings.Cut(value, "://")
	switch {
	case urlPassword.MatchString(value), isURL && urlLogin.MatchString(value):
		return secret
	case strings.Contains(afterScheme, "@"), isURL && strings.ContainsAny(value, "@?"):
		return maybeSecret
	}
	return notSecret
}
