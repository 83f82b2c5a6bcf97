package offsets

import (
	"fmt"

	"cdcd/internal/mark"
)

// UpdateMarks changes the list of a connector's topics that may differ from their tables. It requires
// [Level4], and no [Session].
type UpdateMarks struct {
	Connector string      `json:"connector"`
	Update    mark.Update `json:"update"`
}

func (c UpdateMarks) validate() error {
	if n := c.Update.Len(); n > mark.MaxEntries {
		return fmt.Errorf("%w: %d marks of connector %s exceed the limit of %d per command", ErrInvalid, n, c.Connector, mark.MaxEntries)
	}
	return checkName("connector", c.Connector)
}

func (s *State) updateMarks(c UpdateMarks) error {
	conn, ok := s.connectors[c.Connector]
	if !ok {
		return fmt.Errorf("%w: %s", ErrUnknownConnector, c.Connector)
	}
	conn.marks.Apply(c.Update)
	return nil
}

// Marks returns the marks of a connector. The result must not be modified, and changes with s.
func (s *State) Marks(name string) *mark.Set { return &s.lookupConnector(name).marks }
