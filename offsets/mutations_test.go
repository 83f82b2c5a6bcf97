package offsets

import "cdcd/internal/oracle/mutant"

var _ = mutant.Replace(mutant.AnySession, (*State).open, func(s *State, c Session) error {
	err := s.open(c)
	if err != nil && c.ID > s.connector(c.Connector).session.ID {
		s.ensure(c.Connector).session, err = c, nil
	}
	return err
})
