package schema

import "strings"

// engines lists the storage engines whose ROLLBACK behaviour is known, keyed by lower-case
// name.
var engines = map[string]struct {
	name          string // the name that the server prints, or "" for InnoDB
	transactional bool
}{
	"innodb":     {"", true},
	"innobase":   {"", true}, // InnoDB's old name
	"rocksdb":    {"ROCKSDB", true},
	"tokudb":     {"TokuDB", true},
	"ndbcluster": {"ndbcluster", true},
	"ndb":        {"ndbcluster", true},
	"myisam":     {"MyISAM", false},
	"mrg_myisam": {"MRG_MyISAM", false},
	"merge":      {"MRG_MyISAM", false},
	"aria":       {"Aria", false},
	"maria":      {"Aria", false},
	"memory":     {"MEMORY", false},
	"heap":       {"MEMORY", false},
	"csv":        {"CSV", false},
	"archive":    {"ARCHIVE", false},
}

// engineName returns a storage engine's name as the server prints it, or "" for InnoDB.
func engineName(written string) string {
	if e, ok := engines[strings.ToLower(written)]; ok {
		return e.name
	}
	return written
}

// Transactional reports whether a ROLLBACK undoes changes to the table. The second result is
// false if the storage engine is not recognized.
func (t *Table) Transactional() (transactional, known bool) {
	if t.Engine == "" {
		return true, true
	}
	e, known := engines[strings.ToLower(t.Engine)]
	return e.transactional, known
}
