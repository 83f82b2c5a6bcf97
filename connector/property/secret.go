package property

import "cdcd/internal/base/redact"

// Secret is a string that is masked when printed. Only Reveal returns its value.
type Secret = redact.Secret

// NewSecret wraps a string in a [Secret].
func NewSecret(text string) Secret { return redact.NewSecret(text) }
