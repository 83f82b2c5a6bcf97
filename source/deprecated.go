package source

import "cdcd/event"

// Finding is a problem that a check of the server has found.
//
// Deprecated: use [event.Finding].
type Finding = event.Finding
