package verify

import (
	"bytes"
	"context"

	"cdcd/internal/verify/decide"
	"cdcd/internal/verify/rows"
)

// maxSuspects limits the rows that are reread to confirm a collision.
const maxSuspects = 200

// collisions holds the signs that a conversion gives several rows the same record key.
type collisions struct {
	// Suspects holds pairs of rows with one key. A row whose primary key changed during the scan looks the same.
	Suspects []rows.Key
	// InSnapshots means that the snapshot record of a row, which a repair publishes, has the key of another row.
	InSnapshots bool
}

// addPair records two readings of one record key, unless they are of the same row.
func (c *collisions) addPair(a, b rows.Key) {
	if !bytes.Equal(a, b) && len(c.Suspects) < maxSuspects {
		c.Suspects = append(c.Suspects, bytes.Clone(a), bytes.Clone(b))
	}
}

// addCollisions adds a finding if the topic cannot hold all rows.
func (r *outputRun) addCollisions(ctx context.Context) error {
	confirmed, seen := false, map[keyHash]rows.Key{}
	if suspects := r.scanned.Collisions.Suspects; len(suspects) > 0 {
		err := r.table.readKeys(ctx, suspects, func(found *row) error {
			other, known := seen[found.key]
			confirmed, seen[found.key] = confirmed || (known && !bytes.Equal(other, found.lookup)), bytes.Clone(found.lookup)
			return nil
		})
		if err != nil {
			return err
		}
	}
	if confirmed {
		r.addUnknown(decide.Collision)
	}
	r.result.situation.Topic.Collides = confirmed || r.scanned.Collisions.InSnapshots
	return nil
}
