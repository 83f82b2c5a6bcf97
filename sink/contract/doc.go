// Package contract parses the contracts that define published topics, and checks them against
// table definitions and against their earlier versions.
//
// The schema of a published record depends only on its contract. Package format encodes the
// records, and docs/reference/contracts.md describes the language.
package contract
