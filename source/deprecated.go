package source

import "cdcd/event"

// Finding has moved.
//
// Deprecated: use [event.Finding].
type Finding = event.Finding
