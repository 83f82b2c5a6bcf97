package cdcd

import "context"

// Event is a record of a topic that a contract defines.
type Event struct {
	Type string // the event type, such as OrderPaid; empty for a tombstone
	Time int64  // the time of the commit or snapshot, in microseconds since 1970; 0 for a tombstone
	// Change is the input for a [Table] or [Ledger]. Its After and Before are the record's data and
	// previous. It has no Source. It also has no Transaction, because END records do not count it.
	Change Change
}

// Event decodes a record from a contract's topic.
func (d Decoder) Event(ctx context.Context, r Record) (Event, error) {
	c, err := d.Change(ctx, r) // returns the whole value as a flattened row
	if err != nil {
		return Event{}, err
	}
	c.Transaction = ""
	if r.Value == nil {
		return Event{Change: c}, nil
	}
	value := c.After
	eventType, hasType := value["type"].(string)
	micros, hasTime := value["time"].(int64)
	c.Before, c.After = asRow(value["previous"]), asRow(value["data"])
	switch {
	case !hasType || !hasTime || c.Source != nil || (c.Before == nil && c.After == nil):
		return Event{}, r.errorf("not a contract's record in the format of JsonConverter or AvroConverter")
	case c.After == nil:
		c.Op = Delete
	case c.Before != nil:
		c.Op = Update
	case eventType == "Snapshot":
		c.Op = Read
	default:
		c.Op = Create
	}
	return Event{Type: eventType, Time: micros, Change: c}, nil
}
