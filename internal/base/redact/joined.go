package redact

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// secretName matches the end of a secret property's name.
const secretName = `((?:database|ssl\.keystore|ssl\.truststore|ssl\.key)\.password|sasl\.jaas\.config|ssl\.keystore\.key|key\.passphrase|auth\.user\.info|` +
	`(?:auth|credentials)\.client\.secret|secret\.access\.key|aws\.secret\.key|driver\.secretKey|client\.authParams|cdcd\.archive\.keys)`

var (
	secretProperty = regexp.MustCompile(secretName + `$`)
	joinedName     = regexp.MustCompile(secretName + `["'\s=:]+\S`)
	joinedValue    = regexp.MustCompile(secretName + `(?:["']?\s*=[^=~]|:)`)
	keyColumns     = regexp.MustCompile(`^([^:;=]+:[^:;=]+(;\s*|$))+$`)
	reference      = regexp.MustCompile(`\$\{[^}]*\}`)
)

// IsSecret reports whether a name is that of a secret property.
func IsSecret(name string) bool { return secretProperty.MatchString(name) }

// CheckJoined returns an error if a wrong separator, indentation or line continuation in a file has
// made a secret part of a name, or of another property's value. Later messages would quote it.
func CheckJoined(props map[string]string) error {
	for _, name := range slices.Sorted(maps.Keys(props)) {
		m := joinedName.FindStringSubmatch(name)
		if m == nil && !secretProperty.MatchString(name) { // a JAAS line has options with such names
			m = joinedValue.FindStringSubmatch(reference.ReplaceAllString(props[name], ""))
		}
		// An entry of message.key.columns can be mydatabase.password:id.
		if m != nil && (!strings.HasSuffix(name, "message.key.columns") || !keyColumns.MatchString(props[name])) {
			return fmt.Errorf("the line that contains %s is not a separate property; check its indentation and separator, and the end of the previous line", m[1])
		}
	}
	return nil
}
