package offsets

import (
	"fmt"

	"cdcd/internal/mark"
	"cdcd/internal/mark/note"
)

// UpdateMarks changes the list of a connector's topics that may differ from their tables. It requires
// [Level4], and no [Session].
type UpdateMarks struct {
	Connector string      `json:"connector"`
	Update    mark.Update `json:"update"`
	// Session is the sender's session, if it has one. [note.Fence] restricts the notes of an earlier one.
	Session SessionID `json:"session,omitempty"`
}

func (c UpdateMarks) validate() error {
	if n := c.Update.Len(); n > mark.MaxEntries {
		return fmt.Errorf("%w: %d marks of connector %s exceed the limit of %d per command; report this as a bug in cdcd", ErrInvalid, n, c.Connector, mark.MaxEntries)
	}
	return checkName("connector", c.Connector)
}

func (s *State) updateMarks(c UpdateMarks) error {
	conn, ok := s.connectors[c.Connector]
	if !ok {
		return fmt.Errorf("%w: %s", ErrUnknownConnector, c.Connector)
	}
	if c.Session != 0 && c.Session < conn.session.ID {
		if s.level >= Level5 {
			c.Update.Topics = note.Fence(&conn.marks, c.Update.Topics)
		} else {
			c.Update.Topics = note.FenceLevel4(c.Update.Topics)
		}
	}
	conn.marks.Apply(c.Update)
	return nil
}

// Marks returns the marks of a connector. The result must not be modified, and changes with s.
func (s *State) Marks(name string) *mark.Set { return &s.lookupConnector(name).marks }
