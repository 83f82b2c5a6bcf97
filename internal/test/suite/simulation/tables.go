package simulation

import (
	"fmt"
	"strings"
)

const (
	keylessTable = "shop.events"
	signalTable  = "shop.signals"
	markerTable  = "shop.marker" // its rows show that the connector has caught up

	initialRows = 15
	keyRange    = 24 // writes choose among this many ids

	// Every id starts with idDigits and every note with noteText, so a search finds a leaked value.
	idDigits = "91827364"
	firstID  = 91827364_0000
	noteText = "confidential"
)

// row holds the columns that are compared. The zero row means that there is none.
type row struct {
	ID      int64  `json:"id"`
	Version stamp  `json:"version"` // the operation that last changed the row
	Amount  int    `json:"amount"`
	Note    string `json:"note"`
}

func (r row) exists() bool { return r != row{} }

func (r row) String() string {
	if !r.exists() {
		return "none"
	}
	return fmt.Sprintf("(version %d, amount %d)", r.Version, r.Amount)
}

func baseTables() []string { return []string{contractTable, "shop.items", keylessTable, "crm.users"} }

// allTables includes the names that renames and swaps use.
func allTables() (names []string) {
	for _, table := range baseTables() {
		names = append(names, table, movedName(table), shadowName(table), retiredName(table))
	}
	return names
}

// shadowName and retiredName return the names that pt-online-schema-change uses.
func shadowName(table string) string  { return strings.Replace(table, ".", "._", 1) + "_new" }
func retiredName(table string) string { return strings.Replace(table, ".", "._", 1) + "_old" }

// isHelper reports whether a table has one of those names. Its topic gets no mark.
func isHelper(table string) bool { return strings.Contains(table, "._") }

// movedName returns the name to which the application renames a table.
func movedName(table string) string { return table + "_moved" }

func (a *application) createTable(table string) string {
	key := ", PRIMARY KEY (id)"
	if table == keylessTable {
		key = ""
	}
	var secret string
	if a.hasSecret && table == secretTable {
		secret = ", secret0 VARCHAR(20) NULL"
	}
	return "CREATE TABLE " + table + " (id BIGINT NOT NULL, version INT NOT NULL, amount INT NOT NULL, note VARCHAR(4000) NOT NULL, seen INT NOT NULL DEFAULT 0" + secret + key + ")"
}

// amountAt returns an amount that differs from every version, so that swapped columns show.
func amountAt(version stamp) int { return 1_000_000 + int(version) }

func (a *application) insertRows(table string, version stamp, ids ...int64) string {
	var column, secret string
	if name := secretColumn.FindString(a.definitions[table]); name != "" {
		column, secret = ", "+name, ", '"+secretText+"'"
	}
	values := make([]string, len(ids))
	for i, id := range ids {
		values[i] = fmt.Sprintf("(%d, %d, %d, '%s'%s)", id, version, amountAt(version), noteText, secret)
	}
	return "INSERT INTO " + table + " (id, version, amount, note" + column + ") VALUES " + strings.Join(values, ", ")
}

func updateRows(table string, version stamp) string {
	return fmt.Sprintf("UPDATE %s SET version = %d, amount = %d", table, version, amountAt(version))
}
