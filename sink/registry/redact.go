package registry

import (
	"errors"
	"fmt"
	"net/url"
	"strings"
	"syscall"

	"cdcd/internal/problem"
)

// errAmbiguousURL is returned instead of a network error if the URL's user:password may have
// been parsed as host:port. The network error would reveal these credentials.
var errAmbiguousURL = problem.New("registry.url", "the registry URL has an @ after the host; if the password contains /, write it as %2F")

// ambiguousURLError returns errAmbiguousURL in place of a network error that may reveal
// credentials. It keeps only the system error, such as "connection refused".
func ambiguousURLError(err error) error {
	if cause, ok := errors.AsType[syscall.Errno](err); ok {
		return fmt.Errorf("%w; %w", cause, errAmbiguousURL)
	}
	return errAmbiguousURL
}

// isAmbiguous reports whether a URL from [ParseURLs] may still contain credentials. If a
// password has an unescaped /, user:password is parsed as host, port and path.
func isAmbiguous(address string) bool { return strings.Contains(address, "@") }

// RedactURL returns a URL from [ParseURLs] that is safe to log. It omits the path, which may
// contain a secret or come from a reference such as ${env:NAME}.
func RedactURL(address string) string {
	u, err := url.Parse(address)
	switch {
	case err != nil, isAmbiguous(address):
		return "[redacted]"
	case u.Path != "":
		return u.Scheme + "://" + u.Host + "/…"
	}
	return address
}
