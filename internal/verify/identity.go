package verify

import (
	"fmt"
	"maps"

	"cdcd/connector/property"
	"cdcd/internal/verify/compare"
)

// checkpointVersion identifies the format and the meaning of the work files. Raise it if a release must not
// resume the scans of an earlier one. See also [compare.DigestVersion].
const checkpointVersion = 2

// formatIdentity is part of the identity of every checkpoint.
func formatIdentity() string { return fmt.Sprint(checkpointVersion, compare.DigestVersion) }

// IdentifyConfig returns Options.Identity for the properties of a connector and its worker. It omits only those
// that are known to affect no row, record or digest. A key, unless zero, prevents guessing the secrets.
func IdentifyConfig(key property.Key, connector, worker property.Map) string {
	relevant := maps.Clone(connector)
	for _, name := range []string{
		"name", // the REST API adds it, and files may omit it
		"cdcd.snapshot.max.rows.per.second", "cdcd.snapshot.max.bytes.per.second",
		"snapshot.max.threads", "incremental.snapshot.chunk.size", "database.password",
		// Each run makes a new plan for its repair.
		"cdcd.verify.interval.ms", "cdcd.repair.mode", "cdcd.repair.max.deletes", "cdcd.repair.max.writes", "cdcd.repair.explained.deletes",
	} {
		delete(relevant, name)
	}
	return fmt.Sprintf("%x%x", key.Digest("\x00scan", relevant), key.Digest("\x00worker", worker)) // no connector has such a name
}
