package migrate

import (
	"cmp"
	"errors"
	"maps"
	"regexp"
	"slices"
	"strings"

	"cdcd/api/connect"
	"cdcd/connector/property"
)

// redactedError replaces the text of an error, but keeps its type for errors.Is and errors.As.
type redactedError struct {
	text  string
	cause error
}

func (e *redactedError) Error() string { return e.text }
func (e *redactedError) Unwrap() error { return e.cause }

// resolveSecrets stores the values of the references in props, because Kafka Connect quotes a value
// after it has resolved it.
func (m *move) resolveSecrets(props property.Map) {
	m.resolved = map[string]string{}
	for _, name := range namesWithReferences(props) {
		if value, err := m.Worker.References.Resolve(props[name]); err == nil {
			m.resolved[props[name]] = strings.TrimSpace(value)
		}
	}
}

// isResolved reports whether resolveSecrets has resolved every reference in props.
func (m *move) isResolved(props property.Map) bool {
	return !slices.ContainsFunc(namesWithReferences(props), func(name string) bool { return m.resolved[props[name]] == "" })
}

// redactConnect is like redact, but omits Kafka Connect's whole message if it may quote secrets
// that the move does not know: those of an unread configuration, or of unresolved references.
func (m *move) redactConnect(path string, err error) error {
	known := m.connect.observed && path != listPath && m.isResolved(m.connect.config) && (!m.ToDebezium || m.isResolved(m.config))
	if p, ok := errors.AsType[*connect.Problem](err); ok && !known {
		const omitted = "its message is omitted, because it may contain secrets; see the worker's log"
		err = &redactedError{strings.TrimSuffix(err.Error(), p.Error()) + omitted, err}
	}
	return m.redact(err)
}

// redact removes every secret that the move knows from err, because Kafka Connect quotes values.
func (m *move) redact(err error) error {
	secrets := slices.AppendSeq(slices.Clone(m.Secrets), maps.Values(m.resolved))
	if m.db != nil {
		secrets = append(secrets, m.db.config.Password.Reveal()) // the configuration may have a reference
	}
	return redactError(err, secrets, m.config, m.source.config, m.target.config, m.Set, m.ConnectWorker, m.Worker.Properties)
}

// redactError removes the given secrets, those of the configurations, and the credentials of URLs from err.
func redactError(err error, secrets []string, configs ...property.Map) error {
	if err == nil {
		return nil
	}
	replacements := map[string]string{}
	for _, secret := range secrets {
		replacements[secret] = mask
	}
	for _, config := range configs {
		public := property.Mask(config)
		for name, value := range config {
			if hidden := property.PublicName(name); hidden != name {
				replacements[name] = hidden
			} else if public[name] == mask {
				replacements[strings.TrimSpace(value)] = mask
			}
		}
	}
	delete(replacements, "")
	text := err.Error()
	// The longest comes first, because one secret may contain another.
	for _, secret := range slices.SortedFunc(maps.Keys(replacements), func(a, b string) int { return cmp.Or(len(b)-len(a), strings.Compare(a, b)) }) {
		if shortWord.MatchString(secret) { // it would match inside ordinary words
			text = regexp.MustCompile(`\b`+secret+`\b`).ReplaceAllLiteralString(text, mask)
		} else {
			text = strings.ReplaceAll(text, secret, replacements[secret])
		}
	}
	return &redactedError{userInfo.ReplaceAllLiteralString(text, "://"), err}
}

var (
	shortWord = regexp.MustCompile(`^\w{1,3}$`)
	userInfo  = regexp.MustCompile(`://[^/\s]*@`) // the user name can be a token too
)
