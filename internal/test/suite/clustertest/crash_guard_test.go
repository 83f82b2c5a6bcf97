package clustertest

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"cdcd/internal/test/env/kafkatest"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/proxy"
	"cdcd/internal/test/env/wait"
)

// maxStarts is the number of interrupted starts after which a node refuses another.
const maxStarts = 3

// countsStart reports whether a kill would leave the given number of interrupted starts.
func (n *Node) countsStart(number int) bool {
	return slices.ContainsFunc([]string{"starts.json", "archiver-starts.json"}, func(name string) bool {
		notes, _ := os.ReadFile(filepath.Join(n.Dir, "data", name)) // the file may not exist
		return bytes.Contains(notes, fmt.Appendf(nil, `"attempts":%d`, number))
	})
}

// avoidLastStart waits until a crash would not be the third that interrupts a start.
func (s *storm) avoidLastStart(nodes ...*Node) {
	s.t.Helper()
	s.Until(90*time.Second, "no node is in its last start", func() bool {
		return !slices.ContainsFunc(nodes, func(n *Node) bool { return n.countsStart(maxStarts) })
	})
}

func TestCrashGuard_IgnoresWaitingConnector(t *testing.T) {
	server := mysqltest.Start(t, mysqltest.MySQL97)
	db := createCrashTables(t, server)
	c := New(t, Config{Nodes: 1, Kafka: kafkatest.Start(t, kafkatest.Config{}), MySQL: server, Connectors: map[string]map[string]string{
		db: capturingTable(server, db, "sound", 7100),
	}})
	n := c.Nodes[0]
	n.MySQL.HalfOpen(proxy.Response)
	for range maxStarts {
		n.Start()
		n.Until(time.Minute, "the connector starts", func() bool { return n.countsStart(1) })
		if !wait.Within(20*time.Second, func() bool { return !n.countsStart(1) }) { // before its login times out
			t.Fatal("a waiting connector is still blamed")
		}
		n.Kill()
	}
	n.Heal()
	n.Start()
	n.Until(time.Minute, "the connector runs", func() bool { return n.Part(db).Phase == "running" })
}
