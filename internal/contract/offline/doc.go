// Package offline describes connectors for "cdcd contract check", which needs the properties that
// determine their records, but no addresses or secrets.
//
// A property that affects records may use only env and file references, and only in a local file. A
// cluster provides the tables that each connector tracks, as of its position. A local file's
// changed converter is not reported; the cluster rejects it when the file is applied.
package offline
