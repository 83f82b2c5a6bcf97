// Package runbook finds the remedy for an error in the message catalogue, messages.yaml.
//
// An entry lists fragments of messages, with … for a variable part. A fragment starts with a whole
// word. If it ends in ": …", it matches only the start of a message, and only if no other fragment
// matches. A remedy is one paragraph. It is shown alone, so it must not depend on its section's note.
package runbook
