package offsets

import (
	"fmt"
	"maps"
	"slices"
)

// PruneTables deletes old versions from a connector's history of table definitions. It requires [Level4].
type PruneTables struct {
	Connector string       `json:"connector"`
	Session   SessionID    `json:"session"`
	Floor     TableVersion `json:"floor"` // later versions are not affected
	// Entries is the number of entries up to Floor that the sender has read. If the history has another
	// number, it was pruned since, and the command has no effect.
	Entries int            `json:"entries"`
	Keep    []TableVersion `json:"keep"`   // the version of each entry that remains, in order
	Marker  Table          `json:"marker"` // replaces a deleted version, so that readers notice the deletion
}

func (c PruneTables) validate() error {
	if !slices.IsSorted(c.Keep) || !slices.Contains(c.Keep, c.Floor) || c.Marker.Version >= c.Floor || len(c.Marker.Definition) == 0 {
		return fmt.Errorf("%w: cannot prune the table definitions of connector %s up to version %d", ErrInvalid, c.Connector, c.Floor)
	}
	return checkName("connector", c.Connector)
}

func (s *State) pruneTables(c PruneTables) error {
	conn, err := s.ownedConnector(c.Connector, c.Session)
	if err != nil {
		return err
	}
	if stored := TableVersion(conn.offset.Schema); stored != 0 && stored < c.Floor {
		return fmt.Errorf("%w: the offset of connector %s needs table version %d, so that version cannot be pruned", ErrChanged, c.Connector, stored)
	}
	if end, _ := conn.searchTable(Table{Version: c.Floor + 1}); end != c.Entries {
		return nil
	}
	var kept []tableRef
	for _, r := range conn.tables {
		if _, keep := slices.BinarySearch(c.Keep, r.Version); keep || r.Version > c.Floor {
			kept = append(kept, r)
		} else {
			s.releaseDefinition(r.Hash)
		}
	}
	if len(conn.tables)-len(kept) > len(s.definitions) { // a map does not shrink
		s.definitions = maps.Collect(maps.All(s.definitions))
	}
	conn.tables = kept
	s.putTable(conn, c.Marker)
	return nil
}
