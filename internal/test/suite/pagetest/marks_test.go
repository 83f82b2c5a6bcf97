package pagetest

import "testing"

// testMarks follows dead letters from the database to their dismissal, on a node that is not the owner.
func (s *suite) testMarks(t *testing.T) {
	tables := []string{"ledger.accounts", "ledger.entries", "ledger.fees", "ledger.refunds", "ledger.taxes"}
	for _, table := range tables {
		s.createTable(t, table, 1)
	}
	s.addConnector(t, "ledger", "ledger", map[string]string{
		"cdcd.dead.letter.topic": "dead", "transforms": "unwrap,cast", "include.schema.changes": "false",
		"transforms.unwrap.type": "io.debezium.transforms.ExtractNewRecordState",
		"transforms.cast.type":   "org.apache.kafka.connect.transforms.Cast$Value", "transforms.cast.spec": "note:int32",
	})
	node := s.Others(s.Owner("ledger"))[0]
	for _, table := range tables {
		s.primary.Exec(t, formatInsert(table, 1))
	}
	u := s.newUser(t, node.Daemon)
	u.logIn(operatorToken, connectorPath("ledger"))
	u.WaitText("#dead-letters", "5 changes")
	u.WaitText("#marks", "2 more with the reason skipped")
	u.auditView("connector-marks")
	// LETTERS

	u.follow("#marks li:first-child a")
	u.auditView("confirm-dismiss")
	u.follow("#confirm")
	u.WaitText("#notice", "Dismissed 1 mark.")
	u.follow("#marks li:last-child a")
	u.follow("#confirm")
	u.WaitText("#notice", "Dismissed 4 marks.")
	u.WaitText(`#state[data-health="healthy"]`, "running")
}
