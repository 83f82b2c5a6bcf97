package offsets

import "cdcd/internal/test/oracle/mutant"

// opening is set while a daemon with the bug AnySession applies a Session command.
var opening bool

var _ = mutant.Replace(mutant.AnySession, (*State).openSession, func(s *State, c Session) error {
	opening = true
	defer func() { opening = false }()
	return s.openSession(c)
})

var _ = mutant.Replace(mutant.AnySession, (*State).Owns, func(s *State, node, name string, g Generation) error {
	if opening {
		return nil
	}
	return s.Owns(node, name, g)
})
