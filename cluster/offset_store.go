package cluster

import (
	"context"
	"fmt"
	"sync/atomic"

	"cdcd/internal/mark"
	"cdcd/offsets"
)

// stateBackend provides access to the replicated state. Node and Client implement it.
type stateBackend interface {
	// loadStored returns a connector's stored offset and assigned node, including
	// all writes committed before the call.
	loadStored(ctx context.Context, connector string) (Stored, error)
	// loadTables returns the next page of a connector's schema history, including all writes
	// committed before the call.
	loadTables(ctx context.Context, q tablesRequest) (tablesPage, error)
	// Apply commits a command to the raft log and applies it to the replicated state.
	Apply(ctx context.Context, c offsets.Command) error
}

var (
	_ stateBackend = (*Node)(nil)
	_ stateBackend = (*Client)(nil)
)

// Stored is what raft stores about a connector: its offset, its node and its sessions. A
// session is one numbered run of the connector. Each takeover opens a new session, and only the
// newest may write the offset.
type Stored struct {
	Offset  offsets.Offset  // where the connector resumes; zero if none is stored
	Writer  offsets.Session // identifies the node and producer that stored Offset
	Session offsets.Session // the newest session, the only one that may write
	Tables  offsets.TableVersion

	// Generation increases each time the connector is assigned to a node. The value comes from
	// the current assignment or from Stored.Session.
	Generation offsets.Generation
	Node       string // the node that the connector is assigned to, or ""

	// Level is the cluster's storage format level, which cdcd cluster finalize raises. It is 0 if the
	// leader runs release 0.1 or 0.2.
	Level offsets.Level `json:",omitempty"`
	// Config is the configuration with its secrets encrypted. It is nil if there is none, or if the
	// leader runs release 0.1 or 0.2.
	Config []byte `json:",omitempty"`
}

// offsetStore implements the operations that Store and RemoteStore share. It is safe for
// concurrent use.
type offsetStore struct {
	backend    stateBackend
	compressor *compressor
	connector  string

	session atomic.Uint64 // an offsets.SessionID
}

// Load returns the connector's offset, node and sessions. The result includes all writes
// committed to raft before the call.
func (a *offsetStore) Load(ctx context.Context) (Stored, error) {
	o, err := a.backend.loadStored(ctx, a.connector)
	if err != nil {
		return o, fmt.Errorf("load the offset of connector %s: %w", a.connector, err)
	}
	return o, nil
}

// openSession makes this store the only writer of the connector's offset. It returns the new
// session's id, which is max(previous id, above) + 1. The newSession callback supplies the
// other fields of the session.
func (a *offsetStore) openSession(ctx context.Context, above offsets.SessionID, newSession func(known Stored) offsets.Session) (offsets.SessionID, error) {
	known, err := a.Load(ctx)
	if err != nil {
		return 0, err
	}
	c := newSession(known)
	c.Connector, c.ID = a.connector, max(known.Session.ID, above)+1
	if err := a.backend.Apply(ctx, c); err != nil {
		return 0, fmt.Errorf("open session %d of connector %s: %w", c.ID, a.connector, err)
	}
	a.session.Store(uint64(c.ID))
	return c.ID, nil
}

// Reset replaces the connector's stored offset, even with an earlier one. The zero Offset
// deletes it. Raft stores the result of [offsets.Project]. Reset is intended for administrative
// commands such as cdcd offsets reset.
func (a *offsetStore) Reset(ctx context.Context, o offsets.Offset) error {
	known, err := a.Load(ctx)
	if err != nil {
		return err
	}
	c := offsets.Reset{Connector: a.connector, Session: a.currentSession().session}
	// A leader of release 0.2 reports no level, but the stored offset proves one.
	if c.Offset, err = offsets.Project(o, max(known.Level, offsets.Needs(offsets.Reset{Offset: known.Offset}))); err == nil {
		err = a.backend.Apply(ctx, c)
	}
	if err != nil {
		return fmt.Errorf("reset the offset of connector %s: %w", a.connector, err)
	}
	return nil
}

// UpdateMarks changes the connector's marks. It needs no session, but [offsets.Level4].
func (a *offsetStore) UpdateMarks(ctx context.Context, u mark.Update) error {
	for _, part := range u.Split() {
		if err := a.backend.Apply(ctx, offsets.UpdateMarks{Connector: a.connector, Update: part, Session: offsets.SessionID(a.session.Load())}); err != nil {
			return fmt.Errorf("update the marks of connector %s: %w", a.connector, err)
		}
	}
	return nil
}

func (a *offsetStore) currentSession() sessionKey {
	return sessionKey{a.connector, offsets.SessionID(a.session.Load())}
}

// History returns the connector's schema history: all stored table definitions, oldest first.
func (a *offsetStore) History(ctx context.Context) ([]StoredTable, error) {
	var all []StoredTable
	q := tablesRequest{Connector: a.connector}
	for {
		page, err := a.backend.loadTables(ctx, q)
		if err != nil {
			return nil, fmt.Errorf("load the schema history of connector %s: %w", a.connector, err)
		}
		// A definition on an earlier page may have been pruned together with the entry that drops it.
		if page.Skipped > 0 && page.Skipped < len(all) {
			all, q.After = nil, 0
			continue
		}
		for _, t := range page.Tables {
			all = append(all, StoredTable{t, a.compressor})
			q.After = t.Version
		}
		if !page.More {
			return all, nil
		}
	}
}

// Forget deletes the entries of the connector's schema history that are newer than version v.
func (a *offsetStore) Forget(ctx context.Context, v offsets.TableVersion) error {
	c := offsets.Truncate{Connector: a.connector, Session: a.currentSession().session, Version: v}
	if err := a.backend.Apply(ctx, c); err != nil {
		return fmt.Errorf("delete the schema history of connector %s after version %d: %w", a.connector, v, err)
	}
	return nil
}

// storeTables appends table definitions to the connector's schema history, in as many raft
// commands as their size requires. The entries of a version share a command, so that a crash
// cannot leave half of a rename. For a definition that the cluster already has, it sends only the hash.
func (a *offsetStore) storeTables(ctx context.Context, tables []Table, stored func(offsets.Hash) bool) error {
	c := offsets.PutTables{Connector: a.connector, Session: a.currentSession().session}
	var version []offsets.Table
	size, versionSize := 0, 0
	for i, t := range tables {
		packed, err := a.compressor.compressTable(t, stored)
		if err != nil {
			return err
		}
		version, versionSize = append(version, packed), versionSize+packed.Size()
		if i+1 < len(tables) && tables[i+1].Version == t.Version {
			continue
		}
		if size += versionSize; size > offsets.MaxEntry {
			if err := a.putTables(ctx, c); err != nil {
				return err
			}
			c.Tables, size = nil, versionSize
		}
		c.Tables, version, versionSize = append(c.Tables, version...), version[:0], 0
	}
	return a.putTables(ctx, c)
}

func (a *offsetStore) putTables(ctx context.Context, c offsets.PutTables) error {
	if len(c.Tables) == 0 {
		return nil
	}
	if err := a.backend.Apply(ctx, c); err != nil {
		return fmt.Errorf("store the schema history of connector %s: %w", a.connector, err)
	}
	return nil
}

// RemoteStore lets an operator read and change a connector's offset in a running cluster. It is
// safe for concurrent use.
type RemoteStore struct {
	offsetStore
	operator string
}

// Store returns access to a connector's offset and schema history in the cluster. The connector
// need not exist.
func (c *Client) Store(connector string) *RemoteStore {
	return &RemoteStore{offsetStore: offsetStore{backend: c, compressor: c.compressor, connector: connector}, operator: c.cfg.NodeID + " (an operator)"}
}

// Session gives this client exclusive write access to the connector's offset, until the
// connector is resumed. The connector must not be assigned to a node. If it is running, Session
// returns [offsets.ErrNotPlaced]. See [Store.Session].
func (s *RemoteStore) Session(ctx context.Context, p offsets.Producer, above offsets.SessionID) (offsets.SessionID, error) {
	return s.openSession(ctx, above, func(known Stored) offsets.Session {
		return offsets.Session{Generation: known.Generation, Node: s.operator, Producer: p}
	})
}

// PutTables appends table definitions to the connector's schema history, like
// [Store.PutTables].
func (s *RemoteStore) PutTables(ctx context.Context, tables []Table) error {
	return s.storeTables(ctx, tables, notStored)
}

// notStored is a callback for storeTables that reports every table definition as missing, so
// that all are sent in full.
func notStored(offsets.Hash) bool { return false }

func (n *Node) loadStored(ctx context.Context, connector string) (Stored, error) {
	return callLeader(ctx, n, "load", (*Node).serveLoad, connector)
}

func (c *Client) loadStored(ctx context.Context, connector string) (Stored, error) {
	return callCluster[Stored](ctx, c, "stored", connector)
}

// tablesRequest requests the entries of a connector's schema history that are newer than a
// given version.
type tablesRequest struct {
	Connector string               `json:"connector"`
	After     offsets.TableVersion `json:"after"`
}

// tablesPage is one page of a connector's schema history. Entries with the same version are
// never split across pages.
type tablesPage struct {
	Tables []offsets.Table `json:"tables"`
	More   bool            `json:"more,omitempty"`
	// Skipped is the number of entries before the page. Release 0.3 and earlier omit it.
	Skipped int `json:"skipped,omitempty"`
}

// maxPage is the target size in bytes of a page of schema history. A page can be larger,
// because entries with the same version always stay together.
const maxPage = 1 << 20

func (n *Node) loadTables(ctx context.Context, q tablesRequest) (tablesPage, error) {
	return callLeader(ctx, n, "tables", (*Node).serveTables, q)
}

func (c *Client) loadTables(ctx context.Context, q tablesRequest) (tablesPage, error) {
	return callCluster[tablesPage](ctx, c, "history", q)
}
