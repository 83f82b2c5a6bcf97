// Package runbook holds no product code: its tests hold docs/guides/runbook.md against the
// messages in the sources, and docs/reference/metrics.md against the metrics there.
//
// A message that an operator may look up is
//
//   - what is logged as a warning or an error,
//   - an error that has a name: a package-level variable, or a type's text. Packages that
//     only decode keep the names of details to themselves; their exported ones count,
//   - what a connector finds about its server when it starts.
//
// An error without a name says itself what to do, or adds a place or a detail to one that
// has a name.
package runbook
