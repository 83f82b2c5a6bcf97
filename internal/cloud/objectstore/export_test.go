package objectstore

import "time"

const MaxCalls = maxCalls

func SetStallTimeout(s Store, d time.Duration) { s.(*directory).stallTimeout = d }
