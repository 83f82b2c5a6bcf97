package connector

import (
	"testing"
	"time"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/tier"
)

// TestCopy_AlterWaitsForOneQuery has a table altered while the server sends rows of it:
// the statement waits for these, and no further query of rows is answered before it.
func TestCopy_AlterWaitsForOneQuery(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	server := mysqltest.Start(t, mysqltest.MySQL97, mysqltest.Own())
	began, ended := 0, 0
	m := newMidway(t, server, func(m *midway, _ string) {
		began = m.asked()
		m.running.Go(func() {
			m.exec("ALTER TABLE d.t ADD COLUMN w INT NOT NULL DEFAULT 7")
			ended = m.asked()
			m.exec("UPDATE d.t SET w = 8 WHERE id % 7 = 0")
			m.finish()
		})
		daemontest.Until(m.t, 10*time.Second, "the statement waits", nil, func() bool {
			rows, err := mysqltest.Query(m.t.Context(), m.db, "SELECT 1 FROM information_schema.PROCESSLIST WHERE INFO LIKE 'ALTER TABLE%' AND STATE LIKE 'Waiting for table metadata lock%'")
			return err == nil && len(rows) > 0
		})
	})
	defer m.running.Wait()
	m.live.until(t, m.cfg, func() bool { return m.settled(withPad) })
	if began == 0 || ended > began+1 { // the next one has come, and waits
		t.Errorf("%d queries when the statement came, %d when it was done", began, ended)
	}
	t.Logf("%d queries when the statement came, %d when it was done, %d in all", began, ended, m.asked())
}
