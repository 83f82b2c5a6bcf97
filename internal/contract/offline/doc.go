// Package offline describes connectors for "cdcd contract check", which needs the properties that
// determine their records, but no addresses or secrets.
package offline
