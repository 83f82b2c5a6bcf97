package offsets

import "fmt"

// Level is the version of the cluster's storage format. Each release that adds a command or a
// field increments it. All nodes support the cluster's level. Data that needs a higher level is
// not written, so any node can be downgraded until the level is raised.
type Level uint64

// The levels, with the release that introduced each.
const (
	Level1 Level = 1 // 0.1
	Level2 Level = 2 // 0.2: SetLevel, Configure, Restart, NoteTopics, the file of a PutConnector, the revision of an Offset
	Level3 Level = 3 // 0.3: connector properties that older releases ignore, the keys of an Offset
	Newest       = Level3
)

// Release returns the first release that supports the level.
func (l Level) Release() string { return fmt.Sprintf("0.%d", l) }

// SetLevel raises the cluster's level. The leader issues it after every node has reported
// support for that level.
type SetLevel struct {
	Level Level `json:"level"`
}

func (c SetLevel) validate() error {
	if c.Level <= Level1 || c.Level > Newest {
		return fmt.Errorf("%w: cannot raise the cluster to level %d", ErrInvalid, c.Level)
	}
	return nil
}

// Needs returns the lowest level that supports the command.
func Needs(c Command) Level {
	switch c := c.(type) {
	case SetLevel:
		return c.Level
	case Configure, Restart, NoteTopics:
		return Level2
	case Mirror:
		level := Level1
		for _, e := range c.Entries {
			level = max(level, offsetLevel(e.Offset))
		}
		return level
	case Reset:
		return offsetLevel(c.Offset)
	case PutConnector:
		if c.File != nil {
			return Level2
		}
	}
	return Level1
}

// offsetLevel returns the lowest level that has all fields that are set in o.
func offsetLevel(o Offset) Level {
	switch {
	case o.Keys != "":
		return Level3
	case o.Revision != 0:
		return Level2
	}
	return Level1
}

// Level returns the level of the cluster.
func (s *State) Level() Level { return max(s.level, Level1) }

func (s *State) setLevel(c SetLevel) error {
	s.level = max(s.level, c.Level)
	return nil
}
