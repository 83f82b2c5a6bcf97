// Package throttle limits the rows and bytes that a connector's snapshots read per second.
//
// A reader waits before a query, while it holds no lock. It then reserves up to one second of
// the budget, which becomes the query's LIMIT, and afterwards settles what it really read. Any
// excess, such as one very large row, is a debt that delays the next query.
package throttle
