package note

import (
	"cmp"

	"cdcd/schema"
)

// Output is a table's change topic, or one of its contracts. The zero value stands for all outputs,
// until a session knows the tables.
type Output struct {
	Table    schema.ID `json:"table,omitzero"`
	Contract string    `json:"contract,omitempty"` // the contract's topic, or "" for the change topic
}

// IsAll reports whether o stands for all outputs.
func (o Output) IsAll() bool { return o == Output{} }

// Compare orders outputs by table and contract.
func (o Output) Compare(other Output) int {
	return cmp.Or(cmp.Compare(o.Table.Database, other.Table.Database), cmp.Compare(o.Table.Name, other.Table.Name), cmp.Compare(o.Contract, other.Contract))
}

// String returns the table, and the contract if there is one. The result is part of stored names.
func (o Output) String() string {
	switch {
	case o.IsAll():
		return "all tables"
	case o.Contract == "":
		return o.Table.String()
	}
	return o.Table.String() + " (contract " + o.Contract + ")"
}
