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

// classifyURLs returns the sensitivity of a value, based on literal credentials in its URLs.
//
// A password is a secret. So is a user name without a password in a URL property, because it
// may be a token. Any other @ after :// may indicate a secret: an unescaped / in a password
// makes the credentials look like a host and a path. The query of a URL property may also
// contain a secret.
func classifyURLs(name, value string) sensitivity {
	value = referencedLogin.ReplaceAllString(replaceReferences(value, referenceMarker), "://")
	name = strings.ToLower(name)
	isURL := strings.HasSuffix(name, "url") || strings.HasSuffix(name, "urls") || strings.HasSuffix(name, "uri")
	_, afterScheme, _ := strings.Cut(value, "://")
	switch {
	case urlPassword.MatchString(value), isURL && urlLogin.MatchString(value):
		return secret
	case strings.Contains(afterScheme, "@"), isURL && strings.ContainsAny(value, "@?"):
		return maybeSecret
	}
	return notSecret
}
