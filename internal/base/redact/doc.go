// Package redact keeps passwords and tokens out of logs and error messages.
package redact
