package kafka

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"testing"
	"time"

	"pgregory.net/rapid"

	"cdcd/event"
	"cdcd/sink/format"
)

// TestGroup cuts at random between source transactions and in them, and compares
// the records of each Kafka transaction with a model: those up to its boundary
// and after the one before, in the order of their partition.
func TestGroup(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		m := newGroupModel()
		m.k.codec, _ = newCompressor(rapid.SampledFrom([]Compression{None, Snappy, LZ4}).Draw(t, "codec"))
		m.k.batcher.limits.stream = rapid.SampledFrom([]int64{0, 1 << 20}).Draw(t, "stream")
		m.k.batcher.limits.slowRecords = rapid.Bool().Draw(t, "slow")
		t.Repeat(map[string]func(*rapid.T){
			"append": func(t *rapid.T) {
				topic, size := rapid.IntRange(0, 3).Draw(t, "topic"), rapid.IntRange(1, 90).Draw(t, "n")
				for range rapid.IntRange(1, 40).Draw(t, "records") {
					m.append(t, topic, size)
				}
			},
			"commit": func(*rapid.T) { m.commit() },
			"begin":  func(t *rapid.T) { m.begin(t) },
			"finish": func(t *rapid.T) { m.finish(t) },
		})
	})
}

type groupModel struct {
	k      *Kafka
	topics []*format.Topic
	next   int
	ends   []int // of boundaries: the number of the record after
	done   int   // records of finished transactions
	begun  *interval
}

func newGroupModel() *groupModel {
	c, _ := Config{Brokers: []string{"none"}, BatchSize: 500}.withDefaults()
	m := &groupModel{k: newKafka(context.Background(), c, &client{})}
	m.k.stop(ErrClosed) // nothing is sent
	m.k.batcher = &txnBatcher{
		k: m.k, limits: limits{age: time.Hour, bytes: 2000}, stateTopic: "state",
		encode: func(s event.State) (key, value []byte) { return []byte(stateKey), []byte(itoa(int(s.Position.Offset))) },
	}
	for _, name := range []string{"a", "b", "c", "d", "state"} {
		t := &topic{name: name, limit: defaultLimit}
		t.partitions = []*partition{{topic: t, leader: 1, owner: noProducer}}
		m.k.topics[name] = t
		m.topics = append(m.topics, &format.Topic{Name: name})
	}
	return m
}

func (m *groupModel) append(t *rapid.T, topic, size int) {
	b := batchOf(m.topics[topic], "-", fmt.Sprintf("%0*d", size, m.next))
	m.next++
	m.k.mu.Lock()
	defer m.k.mu.Unlock()
	if err := m.k.addRecord(context.Background(), b, 0); err != nil {
		t.Fatal(err)
	}
}

func (m *groupModel) commit() {
	m.k.mu.Lock()
	defer m.k.mu.Unlock()
	m.ends = append(m.ends, m.next)
	m.k.batcher.addBoundary(at(len(m.ends)), time.Now())
}

// begin is the committer's: it cuts, or begins to stream.
func (m *groupModel) begin(t *rapid.T) {
	m.k.mu.Lock()
	defer m.k.mu.Unlock()
	if m.begun != nil || m.k.batcher.nextTransactionDelay(time.Now()) > 0 {
		t.Skip("nothing to begin")
	}
	m.begun = m.k.batcher.activateNext(time.Now())
}

// finish acknowledges a transaction and checks what was in it.
func (m *groupModel) finish(t *rapid.T) {
	m.k.mu.Lock()
	defer m.k.mu.Unlock()
	if m.begun == nil || !m.begun.closed {
		t.Skip("nothing to finish")
	}
	end := m.ends[m.begun.upto-1]
	var all []int
	for _, p := range m.begun.parts {
		all = append(all, m.drain(t, p)...)
	}
	slices.Sort(all)
	var want []int
	for i := m.done; i < end; i++ {
		want = append(want, i)
	}
	if !slices.Equal(all, want) {
		t.Fatalf("transaction up to boundary %d holds %v, want %v", m.begun.upto, all, want)
	}
	if got := m.k.ledger.takeCompleted(nil); len(got) != 1 || got[0] != m.begun || got[0].state.Position.Offset != m.begun.upto {
		t.Fatalf("reached %v", got)
	}
	m.k.batcher.markCommitted(m.begun, time.Now())
	m.done, m.begun = end, nil
}

// drain takes the transaction's batches off a partition.
func (m *groupModel) drain(t *rapid.T, p *partition) []int {
	var ns []int
	for len(p.queue) > 0 && p.queue[0].interval == m.begun {
		b := p.queue[0]
		p.queue = p.queue[1:]
		m.k.ledger.ackBatch(b.interval)
		if !b.framed {
			b.frame(m.k.codec, 0, &m.k.bufs)
		}
		err := fetchedBatch(b.buf).forEachRecord(0, 1<<62, new(decompressor), func(r record) error {
			if r.key == nil {
				n, err := strconv.Atoi(string(r.value))
				ns = append(ns, n)
				return err
			}
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	if !slices.IsSorted(ns) {
		t.Fatalf("order of %s: %v", p.topic.name, ns)
	}
	return ns
}

// TestGroup_Outage gathers what comes, however slowly, while a transaction is with Kafka.
func TestGroup_Outage(t *testing.T) {
	m := newGroupModel()
	g := m.k.batcher
	g.limits.age = time.Millisecond
	m.k.mu.Lock()
	defer m.k.mu.Unlock()
	for i := range 100 {
		if err := m.k.addRecord(t.Context(), batchOf(m.topics[0], "-", "1"), 0); err != nil {
			t.Fatal(err)
		}
		g.addBoundary(at(i+1), time.Now().Add(time.Duration(i)*time.Second))
		if i == 0 {
			g.activateNext(time.Now())
		}
	}
	if n := len(m.k.ledger.intervals); n != 2 {
		t.Errorf("%d transactions wait, want the one with Kafka and another", n)
	}
}

// TestGroup_WaitsForWhatFollows begins a transaction at once, unless another boundary is about
// to follow. Then it waits, but neither long nor with much, nor when it is flushed.
func TestGroup_WaitsForWhatFollows(t *testing.T) {
	const age = time.Second
	f := func(name string, want time.Duration, size, hurry int, more ...bool) {
		t.Helper()
		m, now := newGroupModel(), time.Now()
		g := m.k.batcher
		g.limits, g.flushWaiters = limits{age: age, bytes: 1 << 30, stream: 1 << 30}, hurry
		m.k.mu.Lock()
		defer m.k.mu.Unlock()
		for i := range more {
			m.k.ledger.addRecord(size)
			now, g.more = now.Add(age/4), more[i]
			g.addBoundary(at(i+1), now)
		}
		if got := max(0, g.nextTransactionDelay(now)); got != want {
			t.Errorf("%s: waits for %s, want %s", name, got, want)
		}
	}
	f("alone", 0, 100, 0, false)
	f("more follows", age, 100, 0, true)
	f("counted from the first", age/2, 100, 0, true, true, true)
	f("the last one", 0, 100, 0, true, false)
	f("too old", 0, 100, 0, true, true, true, true, true)
	f("enough", 0, minCommitBytes, 0, true)
	f("flushed", 0, 100, 1, true)
}

// TestGroup_Outruns: a backlog waits for the brokers with half the buffer, but only between source
// transactions, and then has a Kafka transaction begin.
func TestGroup_Outruns(t *testing.T) {
	f := func(name string, want bool, held int64, brokers int, more, inside bool) {
		t.Helper()
		k := newGroupModel().k
		k.mu.Lock()
		defer k.mu.Unlock()
		for broker := range int32(brokers) {
			k.senderFor(broker)
		}
		k.batcher.limits, k.batcher.more, k.held = limits{age: time.Hour, bytes: 1 << 30, stream: 1 << 30}, more, held
		k.ledger.addRecord(100)
		k.batcher.addBoundary(at(1), time.Now())
		if inside {
			k.ledger.addRecord(100)
		}
		if got := k.aheadOfBrokers(); got != want {
			t.Errorf("%s: outruns is %t", name, got)
		}
		k.space = make(chan struct{})
		if wait := k.batcher.nextTransactionDelay(time.Now()); wait > 0 {
			t.Errorf("%s: the transaction waits for %s while Append does", name, wait)
		}
	}
	const half = 16 << 20
	f("half", false, half, 1, true, false)
	f("more", true, half+1, 1, true, false)
	f("two brokers", false, half+1, 2, true, false)
	f("no backlog", false, half+1, 1, false, false)
	f("inside of a transaction", false, half+1, 1, true, true)
}

// A Kafka transaction that stayed open for a source transaction with slow uploads would time
// out in every session.
func TestGroup_SlowRecordsEndAtEachBoundary(t *testing.T) {
	for _, slow := range []bool{false, true} {
		for _, activeFirst := range []bool{false, true} {
			m := newGroupModel()
			g := m.k.batcher
			g.limits.slowRecords = slow
			m.append(nil, 0, 100)
			if activeFirst {
				g.activateNext(time.Now())
			}
			m.commit()
			if !activeFirst {
				g.activateNext(time.Now())
			}
			if g.active.closed != slow {
				t.Errorf("slow %v, active before the boundary %v: closed is %v", slow, activeFirst, g.active.closed)
			}
		}
	}
}
