package errant

import (
	"slices"
	"strings"

	"cdcd/internal/position/gtid"
	"cdcd/schema"
)

// Classifier examines the transactions of one binlog stream. The zero value examines none.
type Classifier struct {
	// Blocker is the GTID of the last examined transaction that was not harmless, or "".
	Blocker string

	registry *Registry
	server   string // the server that is read
	source   string // the server whose transactions are examined, or ""
	archived bool   // the transactions are read from the archive

	open     string // the GTID of the current transaction, while it is examined and harmless
	known    bool   // the registry already lists that GTID
	repeated bool
	partial  bool // its uncaptured rows may be missing
	micros   int64
	tables   []schema.ID

	second int64 // the commit time of the last harmless transaction
	count  int   // the number of harmless transactions in that second
}

// maxRate is the number of harmless transactions per second above which a stream ignores the server's new
// ones. Adding them would slow the stream of a primary that also replicates. A periodic search finds
// those that prevent a move.
const maxRate = 1000

// ForStream returns the classifier for a connector's stream from a server. r may be nil.
func (r *Registry) ForStream(server string) Classifier {
	if r == nil {
		return Classifier{}
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	return Classifier{registry: r, server: server, source: r.replica}
}

// ForSource returns a classifier for the transactions that originated on a server.
func (r *Registry) ForSource(server string) Classifier {
	return Classifier{registry: r, source: server}
}

// ForArchive is like [Registry.ForSource] for the archive, which lacks the rows of uncaptured tables.
func (r *Registry) ForArchive(server string) Classifier {
	return Classifier{registry: r, source: server, archived: true}
}

// Begin opens a transaction. text is the formatted id, which may be nil.
//
// A transaction that the registry lists is examined again, because its server may have been rebuilt.
func (c *Classifier) Begin(id gtid.ID, text string, micros int64) {
	g, ok := id.(*gtid.MySQL)
	if !ok || c.registry == nil {
		return
	}
	now := c.registry.current.Load()
	if c.known = now.all.Contains(g); c.known || (c.source != "" && strings.HasPrefix(text, c.source)) {
		c.open, c.micros, c.tables = text, micros, c.tables[:0]
		c.repeated = sourceOf(text) == c.server && now.read.Contains(g)
	}
}

// Registry returns the registry that c extends, or nil.
func (c *Classifier) Registry() *Registry { return c.registry }

// IsOpen reports whether the current transaction is examined, and is harmless so far.
func (c *Classifier) IsOpen() bool { return c.open != "" }

// IsRepeated reports whether the connector read the current transaction before it left this server.
// Its transaction metadata or schema change record is then already published.
func (c *Classifier) IsRepeated() bool { return c.repeated }

// MarkPartial notes that the open transaction may lack the rows of uncaptured tables, as in the archive.
// It is then not added to the registry, but its captured rows still reveal a rebuilt server.
func (c *Classifier) MarkPartial() { c.partial = true }

// AddTable notes that the open transaction changes the rows of a table.
func (c *Classifier) AddTable(id schema.ID) {
	switch {
	case c.open == "" || slices.Contains(c.tables, id):
	case c.registry.capture(id):
		c.Reject()
	default:
		c.tables = append(c.tables, id)
	}
}

// AddStatement notes a statement of the open transaction.
func (c *Classifier) AddStatement(d schema.DDL) {
	switch e := schema.EffectsOf(d, schema.FlavorMySQL); {
	case e.Rows || e.Calls || schema.TouchesAny(d, schema.FlavorMySQL): // DML does not name the tables that its triggers change
		c.Reject()
	case e.Truncates:
		c.AddTable(e.Tables[0])
	}
}

// Reject notes that the open transaction is not harmless. The classifier then ignores new transactions
// of that server, which is probably a primary.
func (c *Classifier) Reject() {
	if c.open == "" {
		return
	}
	source := sourceOf(c.open)
	if c.known {
		c.registry.Forget(source)
	}
	if source == c.source {
		c.source = ""
	}
	c.Blocker = c.open
	c.Discard()
}

// Discard ends the open transaction without a result.
func (c *Classifier) Discard() { c.open, c.repeated, c.partial = "", false, false }

// Commit adds the open transaction to the registry.
func (c *Classifier) Commit() {
	switch {
	case c.open == "" || c.partial:
	case c.known: // without a time, because the stored one must still reveal a rebuilt server
		if len(c.tables) > 0 && !c.registry.add(c.open, 0, c.tables, false) {
			c.Reject()
		}
	case !c.registry.add(c.open, c.micros, c.tables, c.archived):
		c.Reject()
	case c.server != "":
		c.limitRate()
	}
	c.Discard()
}

func (c *Classifier) limitRate() {
	if second := c.micros / 1e6; second != c.second {
		c.second, c.count = second, 0
	}
	if c.count++; c.count >= maxRate {
		c.source = ""
	}
}
