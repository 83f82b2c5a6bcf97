package checker

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/apache/pulsar-client-go/pulsar"

	"cdcd/internal/test/env/pulsartest"
)

// pulsarNullKey is the default of null.key.
const pulsarNullKey = "default"

// producerName captures the session in cdcd-CLUSTER-CONNECTOR-SESSION-RANDOM.
var producerName = regexp.MustCompile(`^cdcd-.+-(\d{1,18})-\w+$`)

// Pulsar specifies the messages to check.
type Pulsar struct {
	Broker    *pulsartest.Broker
	Namespace string // in the tenant public
	// ResetAfter is the last session before an offset reset to Config.From, or 0. Only later
	// sessions are compared with the binlog, so they must have published the changes again.
	ResetAfter uint64
}

// RunPulsar is like [Run] for Pulsar topics, and ignores the fields Brokers, StateTopic and Bank.
// It checks for loss, duplicates, each key's order, each partition's session order and the final
// rows. The offset in a violation is the message's index in its partition.
func RunPulsar(t testing.TB, c Config, p Pulsar) *Report {
	t.Helper()
	h, err := c.readServer(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	l := newPulsarLog(h, p.ResetAfter)
	for i, table := range c.Tables {
		p.Broker.Scan(t, "public/"+p.Namespace+"/"+table.Topic, func(m pulsar.Message) { l.addMessage(int16(i), m) })
	}
	return l.check()
}

// pulsarLog adds Pulsar messages to a history.
type pulsarLog struct {
	*history
	resetAfter uint64
	partitions map[string]*pulsarPartition
	sessions   map[uint64]bool
	batched    int
}

type pulsarPartition struct {
	*partition
	session uint64 // the highest so far
}

func newPulsarLog(h *history, resetAfter uint64) *pulsarLog {
	return &pulsarLog{history: h, resetAfter: resetAfter, partitions: map[string]*pulsarPartition{}, sessions: map[uint64]bool{}}
}

// addMessage adds a partition's next message.
func (l *pulsarLog) addMessage(table int16, m pulsar.Message) {
	p := l.partitions[m.Topic()]
	if p == nil {
		topic, suffix, _ := strings.Cut(m.Topic(), "-partition-")
		number, _ := strconv.Atoi(suffix) // 0 for an unpartitioned topic
		p = &pulsarPartition{partition: l.log.addPartition(extent{topic: topic, number: int32(number)}, table)}
		l.partitions[m.Topic()] = p
	}
	raw := rawRecord{offset: p.next}
	p.next++
	session := parseSession(m.ProducerName())
	if session < max(1, p.session) {
		l.log.found.add(violationAt(Session, p.partition, raw.offset, "", fmt.Sprintf("producer %s wrote after session %d", m.ProducerName(), p.session)))
	}
	p.session = max(p.session, session)
	if session <= l.resetAfter {
		return
	}
	l.sessions[session] = true
	if m.ID().BatchSize() > 1 {
		l.batched++
	}
	if m.Key() != pulsarNullKey {
		raw.key = []byte(m.Key())
	}
	if len(m.Payload()) > 0 {
		raw.value = m.Payload()
	}
	for name, value := range m.Properties() {
		raw.headers = append(raw.headers, rawHeader{name, []byte(value)})
	}
	p.records = append(p.records, l.log.decodeRecord(p.partition, &raw))
}

// parseSession returns the session in a producer name, or 0.
func parseSession(producer string) (session uint64) {
	if m := producerName.FindStringSubmatch(producer); m != nil {
		session, _ = strconv.ParseUint(m[1], 10, 64) // the pattern matches only valid numbers
	}
	return session
}

func (l *pulsarLog) check() *Report {
	r := &Report{Batched: l.batched}
	if l.resetAfter > 0 {
		l.tables = nil // the later sessions did not publish every row
	}
	l.finishReport(r, checkLoss, checkDuplicates, checkKeyOrder)
	r.Sessions = len(l.sessions)
	return r
}
