package eventlog

import (
	"encoding/binary"
	"fmt"
	"slices"
	"strings"

	"github.com/google/uuid"
)

// GTID identifies a transaction in either flavor. Sequence is 0 for an anonymous transaction.
type GTID struct {
	Server   uint32
	Sequence int64
}

// ServerUUID returns the server_uuid of the server with an ID.
func ServerUUID(id uint32) uuid.UUID {
	u := uuid.UUID{0: 0xcd, 1: 0xcd, 6: 0x10, 8: 0x80}
	binary.BigEndian.PutUint32(u[12:], id)
	return u
}

// Set returns the MySQL set that contains only g.
func (g GTID) Set() Set {
	if g.Sequence == 0 {
		return nil
	}
	return Set{{ServerUUID(g.Server), g.Sequence, g.Sequence + 1}}
}

// String returns g in MariaDB's format, or "" for the zero value.
func (g GTID) String() string {
	if g.Sequence == 0 {
		return ""
	}
	return fmt.Sprintf("0-%d-%d", g.Server, g.Sequence)
}

// ParsePosition returns the GTID of domain 0 in a MariaDB position.
func ParsePosition(text string) (g GTID) {
	for part := range strings.SplitSeq(text, ",") {
		if _, err := fmt.Sscanf(part, "0-%d-%d", &g.Server, &g.Sequence); err == nil {
			return g
		}
	}
	return GTID{}
}

// List is an immutable MariaDB binlog state: the last GTID of each server, in binlog order.
type List []GTID

// Last returns the most recent GTID, or the zero value.
func (l List) Last() GTID {
	if len(l) == 0 {
		return GTID{}
	}
	return l[len(l)-1]
}

// reaches reports whether l has g or a later GTID of the same server.
func (l List) reaches(g GTID) bool {
	return slices.ContainsFunc(l, func(x GTID) bool { return x.Server == g.Server && x.Sequence >= g.Sequence })
}

func (l List) String() string {
	parts := make([]string, len(l))
	for i, g := range l {
		parts[i] = g.String()
	}
	return strings.Join(parts, ",")
}

func (l List) encode() []byte {
	b := appendInt(nil, len(l), 4)
	for _, g := range l {
		b = appendInt(appendInt(appendInt(b, 0, 4), g.Server, 4), g.Sequence, 8)
	}
	if len(l) == 0 {
		b = append(b, 0, 0)
	}
	return b
}

// State describes a history of transactions in the terms of both flavors.
type State struct {
	Set  Set
	List List
}

// With returns the state after another transaction.
func (s State) With(g GTID) State {
	others := slices.DeleteFunc(slices.Clone(s.List), func(x GTID) bool { return x.Server == g.Server })
	return State{s.Set.Union(g.Set()), append(others, g)}
}
