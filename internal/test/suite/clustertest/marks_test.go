package clustertest

import "strings"

// awaitMarks waits until the connector has the given marks, and those of the invoice load's dead letters.
// The loads may also have renamed a column, or added one with a default.
func (r *rig) awaitMarks(want ...string) {
	r.t.Helper()
	if r.features != nil {
		want = append(want, "invoice skipped", r.contractTopic("invoice")+" skipped")
	}
	r.Leader().AwaitMarksExcept(r.db, []string{"drift values", "invoice values"}, want...)
}

// checkNoFalseMarks requires that no fault has ever set a mark.
func (r *rig) checkNoFalseMarks() {
	r.t.Helper()
	r.awaitMarks()
	r.checkNoFalseDoubts()
	for _, n := range r.Nodes {
		for line := range strings.Lines(n.Log.String()) {
			if strings.Contains(line, "cleared marks") {
				r.t.Errorf("%s had another mark: %s", n.ID, line)
			}
		}
	}
}

// checkNoFalseDoubts requires that only DDL has ever left a topic unverified.
func (r *rig) checkNoFalseDoubts() {
	r.t.Helper()
	for _, n := range r.Nodes {
		for line := range strings.Lines(n.Log.String()) {
			if strings.Contains(line, "topics are unverified") && !strings.Contains(line, "kept the existing rows and values") {
				r.t.Errorf("%s had a doubt: %s", n.ID, line)
			}
		}
	}
}

// truncateNewTable sets the mark "removed" on a table that the checker ignores, and waits until a node has
// logged it. It also widens a column, which an earlier release must not see as a mark. The owner must run
// this release.
func (r *rig) truncateNewTable(name string) {
	r.t.Helper()
	table := r.db + "." + name
	insert := "INSERT INTO " + table + " VALUES (1, 1)" // the second one makes the topic equal again
	r.server.Exec(r.t, "CREATE TABLE "+table+" (id INT PRIMARY KEY, n INT)", insert, "ALTER TABLE "+table+" MODIFY n BIGINT", "TRUNCATE "+table, insert)
	r.Until(featureTimeout, "the mark of "+table+" is logged", func() bool {
		for line := range strings.Lines(r.owner().Log.String()) {
			if strings.Contains(line, "marked topics") && strings.Contains(line, table) {
				return true
			}
		}
		return false
	})
	r.awaitNextTransaction()
}

// verifyTable runs this release's cdcd verify, which must find no difference. It uses the owner's
// configuration, because each node has its own proxy to the database.
func (r *rig) verifyTable(name string, flags ...string) {
	r.t.Helper()
	args := append([]string{"verify", r.db, r.db + "." + name, "--work-dir", r.t.TempDir()}, flags...)
	if out, err := r.owner().CommandOfThisRelease(featureTimeout, args...); err != nil {
		r.t.Fatalf("cdcd %s: %v: %s", args, err, out)
	}
}
