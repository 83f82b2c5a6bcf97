package mark

import "cdcd/schema"

// Cause is an event after which outputs may differ from their tables.
type Cause struct {
	Reason Reason
	// The cause affects all outputs of Tables, and Outputs. The zero Output stands for all current ones.
	Tables   []schema.ID
	Outputs  []Output
	Position string // defaults to the connector's last commit
	// KeyChanged means that the topics may keep records with outdated keys.
	KeyChanged bool
	// Rekeys means that the keys have other bytes or partitions, which no repair can move. It implies KeyChanged.
	Rekeys      bool
	OnlyRemoves bool // see [Mark.OnlyRemoves]
	Alters      bool // see [Mark.Altered]
	// Omits means that an operator has chosen not to publish the remaining rows.
	Omits bool
	// Truncates means that TRUNCATE TABLE has emptied the tables.
	Truncates bool
	// Recurs is set if rows cause it. A repetition is then written within writeInterval, instead of
	// before the next commit.
	Recurs bool
}

// Of returns a cause that affects all outputs of some tables.
func Of(reason Reason, tables ...schema.ID) Cause { return Cause{Reason: reason, Tables: tables} }

// OfAll returns a cause that affects every output.
func OfAll(reason Reason) Cause { return Cause{Reason: reason, Outputs: []Output{{}}} }

// At returns c with a binlog position.
func (c Cause) At(position string) Cause {
	c.Position = position
	return c
}
