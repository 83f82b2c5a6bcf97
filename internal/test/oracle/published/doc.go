// Package published generates a workload for contracts, and checks their topics for lost,
// duplicated and reordered records.
//
// It derives the expected records from the statements that it runs, and shares no code with cdcd.
// The connector must write JSON without schemas, and may run on one node or in a cluster.
package published
