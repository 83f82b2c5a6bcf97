package errant

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"unicode"

	"cdcd/event"
	"cdcd/internal/position/gtid"
	"cdcd/schema"
)

// These limits bound the stored line. A transaction that would exceed one of the first two is not
// recorded, and therefore prevents a move.
const (
	maxTables   = 32
	maxSetBytes = 512
	maxSources  = 16
)

// linePrefix begins the registry's line, which is the second one of a fingerprint.
const linePrefix = "\n="

// entry describes the harmless transactions of one server.
type entry struct {
	GTIDs string `json:"gtids"`
	// Read is the part of GTIDs that a move has removed from the position.
	Read string `json:"read,omitempty"`
	// Last and Micros are the GTID and the commit time of the newest transaction. They reveal a server
	// that has assigned its GTIDs again.
	Last   string `json:"last"`
	Micros int64  `json:"micros"`
	// Tables lists the uncaptured tables that the transactions changed.
	Tables []schema.ID `json:"tables,omitempty"`
	// Archived means that Tables may be incomplete, because a transaction was classified in the archive.
	Archived bool `json:"archived,omitempty"`
}

// contents is an immutable state of a Registry.
type contents struct {
	entries   []entry // the one that was extended last is at the end
	all, read *gtid.MySQLSet
	line      string
}

// newContents returns empty contents if a set is malformed.
func newContents(entries []entry) *contents {
	c := &contents{entries: entries, all: &gtid.MySQLSet{}, read: &gtid.MySQLSet{}}
	for _, e := range entries {
		all, err1 := gtid.ParseMySQLSet(e.GTIDs)
		read, err2 := gtid.ParseMySQLSet(e.Read)
		if err1 != nil || err2 != nil {
			return newContents(nil)
		}
		c.all.Merge(all)
		c.read.Merge(read)
	}
	if text, err := json.Marshal(entries); err == nil && len(entries) > 0 {
		c.line = linePrefix + escapeSpaces(string(text))
	}
	return c
}

// escapeSpaces makes compact JSON a single word. A fingerprint's parser would otherwise mistake a table
// name such as "copy 2 2024 01 05" for the fields of a witness.
func escapeSpaces(text string) string {
	var b strings.Builder
	for _, r := range text {
		if unicode.IsSpace(r) {
			fmt.Fprintf(&b, `\u%04x`, r)
		} else {
			b.WriteRune(r)
		}
	}
	return b.String()
}

func (c *contents) index(source string) int {
	return slices.IndexFunc(c.entries, func(e entry) bool { return strings.HasPrefix(e.Last, source+":") })
}

// Registry holds a connector's harmless transactions. It is safe for concurrent use.
type Registry struct {
	capture func(schema.ID) bool
	current atomic.Pointer[contents]

	mu      sync.Mutex // serializes changes of current, and guards replica
	replica string
}

// Load returns the registry that a fingerprint contains, which may be empty. It omits the servers whose
// transactions changed a table that is captured by now, because a snapshot may publish those rows.
func Load(fingerprint string, capture func(schema.ID) bool) *Registry {
	var entries []entry
	if json.Unmarshal([]byte(strings.TrimPrefix(Line(fingerprint), linePrefix)), &entries) != nil {
		entries = nil
	}
	r := &Registry{capture: capture}
	r.current.Store(newContents(slices.DeleteFunc(entries, func(e entry) bool { return slices.ContainsFunc(e.Tables, capture) })))
	return r
}

// Empty returns a new registry for the same tables.
func (r *Registry) Empty() *Registry { return Load("", r.capture) }

// Line returns the registry's line of a fingerprint, or "".
func Line(fingerprint string) string {
	_, line, _ := splitFingerprint(fingerprint)
	return line
}

// WithLine returns the fingerprint with another result of [Line] or [Registry.Line].
func WithLine(fingerprint, line string) string {
	before, _, after := splitFingerprint(fingerprint)
	return before + line + after
}

func splitFingerprint(s string) (before, line, after string) {
	before, _, _ = strings.Cut(s, "\n")
	if after = s[len(before):]; !strings.HasPrefix(after, linePrefix) {
		return before, "", after
	}
	line, _, _ = strings.Cut(after[1:], "\n")
	return before, after[:1+len(line)], after[1+len(line):]
}

// Line returns the stored form of the registry. r may be nil.
func (r *Registry) Line() string {
	if r == nil {
		return ""
	}
	return r.current.Load().line
}

// GTIDs returns the harmless transactions. The result must not be modified. r may be nil.
func (r *Registry) GTIDs() *gtid.MySQLSet {
	if r == nil {
		return &gtid.MySQLSet{}
	}
	return r.current.Load().all
}

// Divide returns the harmless transactions of one server, and those of the others. r may be nil.
func (r *Registry) Divide(server string) (own, foreign *gtid.MySQLSet) {
	return r.GTIDs().Divide(func(source string) bool { return source == server })
}

// Required returns pos without the harmless transactions that its fingerprint lists for other servers.
// A position keeps those that the server lacks while it is in the archive.
func Required(pos event.Position, server string) event.Position {
	if pos.GTIDs == nil || Line(pos.Fingerprint) == "" {
		return pos
	}
	if read, err := gtid.ParseMySQLSet(pos.GTIDs.String()); err == nil { // the caller reports a malformed set
		_, foreign := Load(pos.Fingerprint, func(schema.ID) bool { return false }).Divide(server)
		pos.GTIDs = read.Without(foreign)
	}
	return pos
}

// Last returns the GTID and the commit time of a server's newest harmless transaction, or "".
func (r *Registry) Last(server string) (id string, micros int64) {
	c := r.current.Load()
	if i := c.index(server); i >= 0 {
		return c.entries[i].Last, c.entries[i].Micros
	}
	return "", 0
}

// SelectArchived returns the part of ids whose servers may have changed uncaptured tables that the
// registry does not list.
func (r *Registry) SelectArchived(ids *gtid.MySQLSet) *gtid.MySQLSet {
	c := r.current.Load()
	selected, _ := ids.Divide(func(source string) bool {
		i := c.index(source)
		return i >= 0 && c.entries[i].Archived
	})
	return selected
}

// SetReplica names the server whose own transactions a stream classifies, or "" for none.
func (r *Registry) SetReplica(server string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.replica = server
}

// Forget removes the transactions of a server.
func (r *Registry) Forget(server string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	c := r.current.Load()
	if i := c.index(server); i >= 0 {
		r.current.Store(newContents(slices.Delete(slices.Clone(c.entries), i, i+1)))
	}
}

// MarkRead records that the connector has read these transactions, although its position will not
// contain them.
func (r *Registry) MarkRead(removed *gtid.MySQLSet) {
	r.mu.Lock()
	defer r.mu.Unlock()
	c := r.current.Load()
	entries := slices.Clone(c.entries)
	for i := range entries {
		read, _ := removed.Divide(func(source string) bool { return c.index(source) == i })
		entries[i].Read = union(entries[i].Read, read.String())
	}
	r.current.Store(newContents(entries))
}

// add records a harmless transaction, unless that exceeds a limit.
func (r *Registry) add(id string, micros int64, tables []schema.ID, archived bool) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	c := r.current.Load()
	var e entry
	others := slices.Clone(c.entries)
	if i := c.index(sourceOf(id)); i >= 0 {
		e, others = c.entries[i], slices.Delete(others, i, i+1)
	}
	e.GTIDs = union(e.GTIDs, id)
	if micros >= e.Micros {
		e.Last, e.Micros = id, micros
	}
	e.Archived = e.Archived || archived
	for _, t := range tables {
		if !slices.Contains(e.Tables, t) {
			e.Tables = append(slices.Clip(e.Tables), t)
		}
	}
	if len(e.Tables) > maxTables || len(e.GTIDs) > maxSetBytes {
		return false
	}
	r.current.Store(newContents(append(others[max(0, len(others)+1-maxSources):], e)))
	return true
}

func sourceOf(id string) string {
	source, _, _ := strings.Cut(id, ":")
	return source
}

// union merges two well-formed sets.
func union(a, b string) string {
	set, err := gtid.ParseMySQLSet(a + "," + b)
	if err != nil {
		return a
	}
	return set.String()
}
