// Package runbook contains only tests. They compare the message catalogue with the messages in
// the source code.
//
// The catalogue, internal/health/runbook/messages.yaml, must cover these messages:
//
//   - log messages at warning or error level;
//   - named errors, which are package-level variables and error types (in packages that only
//     decode, just the exported ones);
//   - the findings that a connector reports about its server at startup.
//
// An unnamed error either includes its own fix, or adds context to a named error.
//
// Other tests type-check the daemon. They require that codes and catalogue agree, that no remedy or decision
// depends on the words of a message, and that advice to repair comes with a mark.
package runbook
