package redact

import (
	"fmt"
	"io"
)

// Placeholder replaces a secret in every output format.
const Placeholder = "[redacted]"

// Secret holds a sensitive string. It prints and marshals as [Placeholder]; only Reveal returns
// the value.
type Secret struct{ text string }

// NewSecret returns a Secret that holds text.
func NewSecret(text string) Secret { return Secret{text} }

// Reveal returns the value. Call it only to send the secret to a server.
func (s Secret) Reveal() string { return s.text }

// IsZero reports whether the secret is empty.
func (s Secret) IsZero() bool { return s.text == "" }

// String returns [Placeholder].
func (Secret) String() string { return Placeholder }

// Format prints [Placeholder] for every verb and flag.
func (Secret) Format(f fmt.State, _ rune) { _, _ = io.WriteString(f, Placeholder) }

// MarshalText returns [Placeholder].
func (Secret) MarshalText() ([]byte, error) { return []byte(Placeholder), nil }

// MarshalJSON returns [Placeholder] as a JSON string.
func (Secret) MarshalJSON() ([]byte, error) { return []byte(`"` + Placeholder + `"`), nil }
