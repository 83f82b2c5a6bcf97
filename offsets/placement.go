package offsets

import "fmt"

// applyPlacementCommand applies the commands that determine which node runs which connector.
func (s *State) applyPlacementCommand(c Command) error {
	switch c := c.(type) {
	case SetTarget:
		return s.setTarget(c)
	case Place:
		return s.applyPlace(c)
	case SetLive:
		for name, live := range c.Nodes {
			s.setNode(name, func(n *Node) { n.Live = live })
		}
	case Drain:
		s.setNode(c.Node, func(n *Node) { n.Drained = c.Drained })
	case RemoveNode:
		delete(s.nodes, c.Node)
	}
	return nil
}

func (s *State) setTarget(c SetTarget) error {
	conn := s.lookupConnector(c.Connector)
	if conn.config == nil {
		return fmt.Errorf("%w: %s", ErrUnknownConnector, c.Connector)
	}
	conn.target = c.Target
	if s.Level() >= Level2 && c.Target != Paused {
		conn.rested = c.Target == Stopped
	}
	return nil
}

func (s *State) applyPlace(c Place) error {
	refused := map[string]error{}
	for _, m := range c.Moves {
		if err := s.applyMove(m); err != nil {
			refused[m.Connector] = err
		}
	}
	return newPartialError(refused)
}

func (s *State) applyMove(m Move) error {
	conn, ok := s.connectors[m.Connector]
	if !ok || (m.Node != "" && conn.config == nil) {
		return fmt.Errorf("%w: %s", ErrUnknownConnector, m.Connector)
	}
	if conn.placement.matchesMove(m) {
		return nil
	}
	if known := conn.currentGeneration(); m.Generation != known+1 {
		return fmt.Errorf("%w: the cluster ignores an outdated move (assignment %d, expected %d)", ErrPlacedBefore, m.Generation, known+1)
	}
	next := Placement{Generation: m.Generation, Node: m.Node}
	if m.HandOver {
		next.From = conn.placement.Node
	}
	conn.placement, s.placed = next, s.index
	return nil
}

// matchesMove reports whether move m has already been applied and resulted in placement p. A
// handover matches even if p.From is empty, because the connector may have had no previous
// node.
func (p Placement) matchesMove(m Move) bool {
	return p.Generation == m.Generation && p.Node == m.Node && (m.HandOver || p.From == "")
}

func (s *State) setNode(name string, change func(*Node)) {
	n := s.nodes[name]
	change(&n)
	s.nodes[name] = n
}
