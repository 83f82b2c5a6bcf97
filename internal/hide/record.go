package hide

import (
	"encoding/json"
	"fmt"
	"strings"

	"cdcd/schema"
)

// Name identifies a column or, if Column is empty, the rows of a table.
type Name struct {
	Table  schema.ID `json:"table"`
	Column string    `json:"column,omitempty"`
}

// String returns the form that column lists match.
func (n Name) String() string {
	if n.Column == "" {
		return n.Table.String()
	}
	return n.Table.String() + "." + n.Column
}

// Fold returns the same value for all spellings of a column's name.
func (n Name) Fold() Name { return Name{n.Table, strings.ToLower(n.Column)} }

// Link states that a column, or a table if Column is empty, holds the data of another name.
type Link struct {
	Column string `json:"column,omitempty"`
	Origin Name   `json:"origin"`
	// Omitted is set if column.include.list or table.exclude.list applies to Origin. Most names that such
	// a list omits are not secret, but belong to tables that were never meant to be published.
	Omitted bool `json:"omitted,omitempty"`
	// Renamed is set if the data has left its previous name, which a copy does not.
	Renamed bool `json:"renamed,omitempty"`
	// From is the transaction that created the link, or "".
	From string `json:"from,omitempty"`
	// Until is the transaction or the reason that ended the link, which a rewind may still need.
	Until string `json:"until,omitempty"`
}

// Record holds the facts about one table name. It outlasts the table, because a dump may restore it.
type Record struct {
	Table schema.ID `json:"table"`
	Links []Link    `json:"links,omitempty"` // oldest first
	// Formers lists the former names of a table whose columns are not known yet.
	Formers []schema.ID `json:"formers,omitempty"`
	// Originals is set for a helper table.
	Originals []schema.ID `json:"originals,omitempty"`
	// Withheld is the last result of [Rules.Withholds].
	Withheld bool `json:"withheld,omitempty"`
	// Ordinary is set for a table that is only named like a helper.
	Ordinary bool `json:"ordinary,omitempty"`

	Version schema.Version `json:"-"` // the entry's number in the schema history
}

const entryPrefix = "lineage of "

// IsEntry reports whether an entry of the schema history holds or deletes a [Record].
func IsEntry(t *schema.Table) bool {
	return t.ID.Database == "" && strings.HasPrefix(t.ID.Name, entryPrefix)
}

// IsEmpty reports whether r holds no facts.
func (r Record) IsEmpty() bool {
	return len(r.Links)+len(r.Formers)+len(r.Originals) == 0 && !r.Ordinary
}

// Entry returns r for the schema history. That of an empty record deletes the earlier one.
func (r Record) Entry() *schema.Table {
	entry := &schema.Table{ID: schema.ID{Name: entryPrefix + schema.Backquoted(r.Table)}, Dropped: true}
	if !r.IsEmpty() {
		text, _ := json.Marshal(r) // cannot fail for these types
		entry.Lineage = string(text)
	}
	return entry
}

// ReadRecords returns the newest records of a schema history.
func ReadRecords(history []*schema.Table) ([]Record, error) {
	newest := map[schema.ID]*schema.Table{}
	for _, t := range history {
		if IsEntry(t) {
			newest[t.ID] = t
		}
	}
	var records []Record
	for _, t := range history {
		if t.Lineage == "" || newest[t.ID] != t {
			continue
		}
		r := Record{Version: t.Version}
		if err := json.Unmarshal([]byte(t.Lineage), &r); err != nil {
			return nil, fmt.Errorf("read the %s in version %d of the schema history: %w", t.ID.Name, t.Version, err)
		}
		records = append(records, r)
	}
	return records, nil
}
