package cluster

// Kept is the former name of [StoredTable].
//
// Deprecated: use [StoredTable].
type Kept = StoredTable
