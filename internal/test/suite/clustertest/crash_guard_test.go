package clustertest

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"cdcd/internal/test/env/kafkatest"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/proxy"
	"cdcd/internal/test/env/wait"
)

// blamedStart is a known fault: the crash guard blames a connector that only waits, so three kills stop it.
const blamedStart = "blamed-start"

// maxStarts is the number of interrupted starts after which a node refuses another.
const maxStarts = 3

// countsStart reports whether a kill would leave the given number of interrupted starts.
func (n *Node) countsStart(number int) bool {
	return slices.ContainsFunc([]string{"starts.json", "archiver-starts.json"}, func(name string) bool {
		notes, _ := os.ReadFile(filepath.Join(n.Dir, "data", name)) // the file may not exist
		return bytes.Contains(notes, fmt.Appendf(nil, `"attempts":%d`, number))
	})
}

// avoidLastStart waits until the nodes can crash without reaching blamedStart.
func (s *storm) avoidLastStart(nodes ...*Node) {
	s.t.Helper()
	if s.avoids[blamedStart] {
		s.Until(90*time.Second, "no node is in its last start", func() bool {
			return !slices.ContainsFunc(nodes, func(n *Node) bool { return n.countsStart(maxStarts) })
		})
	}
}

func TestKnown_BlamedStart(t *testing.T) {
	server := mysqltest.Start(t, mysqltest.MySQL97)
	db := createCrashTables(t, server)
	c := New(t, Config{Nodes: 1, Kafka: kafkatest.Start(t, kafkatest.Config{}), MySQL: server, Connectors: map[string]map[string]string{
		db: capturingTable(server, db, "sound", 7100),
	}})
	n := c.Nodes[0]
	n.MySQL.HalfOpen(proxy.Response)
	for start := 1; start <= maxStarts; start++ {
		n.Start()
		n.Until(time.Minute, "the connector starts", func() bool { return n.countsStart(start) })
		if wait.Within(2*time.Second, func() bool { return !n.countsStart(start) }) {
			t.Fatalf("a waiting connector is no longer blamed; remove the switch %s, and require that the connector runs", blamedStart)
		}
		n.Kill()
	}
	n.Heal()
	n.Start()
	if reason := superviseUntilFailed(c, db, 0); !strings.Contains(reason, crashLoop) {
		t.Errorf("the connector failed with: %s", reason)
	}
}
