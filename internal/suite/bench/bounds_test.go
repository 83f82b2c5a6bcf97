package bench

import (
	"crypto/tls"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io"
	"slices"
	"testing"
	"time"

	"github.com/go-mysql-org/go-mysql/client"
	"github.com/go-mysql-org/go-mysql/mysql"
	"github.com/go-mysql-org/go-mysql/replication"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"cdcd/internal/testenv/daemontest"
)

// The bounds: what the server and the broker take for cdcd's bytes, when nobody does anything
// with them.
const (
	onlyRead    = "only-read"
	onlyProduce = "only-produce"
)

// bounds measures both for cdcd's last run, whose rows the commands ask the server for.
func (r *rig) bounds(t *testing.T, topic string, commands ...[]byte) map[string]measures {
	t.Helper()
	speed := func(took time.Duration) measures {
		return measures{"ns/op": float64(took), "records/s": float64(len(r.records)) / took.Seconds()}
	}
	return map[string]measures{onlyRead: speed(r.read(t, commands)), onlyProduce: speed(r.produce(t, topic))}
}

// dumpCommand asks for the binlog from a place to its end.
func dumpCommand(from place) []byte {
	const serverID = 6999
	le := binary.LittleEndian
	command := le.AppendUint16(le.AppendUint32([]byte{mysql.COM_BINLOG_DUMP}, uint32(from.offset)), replication.BINLOG_DUMP_NON_BLOCK)
	return append(le.AppendUint32(command, serverID), from.file...)
}

// selectCommands ask for the rows of a table, with one set of no query attributes.
func selectCommands(table string) [][]byte {
	return [][]byte{append([]byte{mysql.COM_QUERY, 0, 1}, "SELECT * FROM "+table...), {mysql.COM_QUIT}}
}

// read sends commands, in TLS as the connectors do, and reads the socket until the server
// closes it.
func (r *rig) read(t *testing.T, commands [][]byte) time.Duration {
	t.Helper()
	c, err := client.Connect(r.server.Addr(), r.server.User, r.server.Password, database, func(c *client.Conn) error {
		c.SetTLSConfig(&tls.Config{InsecureSkipVerify: true}) // the server has signed for itself
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = c.Close() }()
	_, err = c.Execute("SET @source_binlog_checksum = 'NONE'")
	began := time.Now()
	err = errors.Join(err, c.SetDeadline(began.Add(patience)))
	for _, command := range commands {
		c.ResetSequence()
		err = errors.Join(err, c.WritePacket(slices.Concat(make([]byte, 4), command)))
	}
	size := 0
	for buf, n := make([]byte, 256<<10), 0; err == nil; size += n {
		n, err = c.Read(buf)
	}
	const smallestRow = 100
	if !errors.Is(err, io.EOF) && !errors.Is(err, io.ErrUnexpectedEOF) || size < smallestRow*len(r.records) {
		t.Fatalf("read %d bytes for %d records: %v", size, len(r.records), err)
	}
	return time.Since(began)
}

// produce sends the records in batches that are made beforehand, four in a request, without a
// transaction.
func (r *rig) produce(t *testing.T, topic string) time.Duration {
	t.Helper()
	r.topic(t, topic)
	defer r.kafka.DeleteTopics(t, topic)
	producer, err := kgo.NewClient(kgo.SeedBrokers(r.kafka.Brokers()...), kgo.MaxVersions(kversion.V3_6_0()))
	if err != nil {
		t.Fatal(err)
	}
	defer producer.Close()
	var all []kmsg.ProduceRequestTopicPartition
	for rest := r.records; len(rest) > 0; {
		p := kmsg.ProduceRequestTopicPartition{Partition: int32(len(all) % partitions)}
		p.Records, rest = nextBatch(rest)
		all = append(all, p)
	}
	daemontest.Until(t, patience, "the broker has opened the topic", nil, func() bool {
		_, err := r.written(t.Context(), topic)
		return err == nil
	})
	began := time.Now()
	for some := range slices.Chunk(all, 4) {
		request := kmsg.NewPtrProduceRequest()
		request.Acks, request.Topics = -1, []kmsg.ProduceRequestTopic{{Topic: topic, Partitions: some}}
		answer, err := request.RequestWith(t.Context(), producer)
		if err != nil {
			t.Fatal(err)
		}
		for _, p := range answer.Topics[0].Partitions {
			if err := kerr.ErrorForCode(p.ErrorCode); err != nil {
				t.Fatal(err)
			}
		}
	}
	return time.Since(began)
}

// nextBatch packs a megabyte of records.
func nextBatch(records []*kgo.Record) (batch []byte, rest []*kgo.Record) {
	now := time.Now().UnixMilli()
	b := kmsg.RecordBatch{Magic: 2, FirstTimestamp: now, MaxTimestamp: now, ProducerID: -1, ProducerEpoch: -1, FirstSequence: -1}
	for rest = records; len(rest) > 0 && len(b.Records) < 1e6; rest = rest[1:] {
		record := kmsg.Record{OffsetDelta: b.NumRecords, Key: rest[0].Key, Value: rest[0].Value}
		for _, h := range rest[0].Headers {
			record.Headers = append(record.Headers, kmsg.Header(h))
		}
		body := record.AppendTo(nil)[1:] // after a length of 0
		b.Records = append(binary.AppendVarint(b.Records, int64(len(body))), body...)
		b.LastOffsetDelta, b.NumRecords = b.NumRecords, b.NumRecords+1
	}
	const length, checksum = 8, 17 // where they stand; each is of what follows it
	batch = b.AppendTo(nil)
	binary.BigEndian.PutUint32(batch[length:], uint32(len(batch)-length-4))
	binary.BigEndian.PutUint32(batch[checksum:], crc32.Checksum(batch[checksum+4:], crc32.MakeTable(crc32.Castagnoli)))
	return batch, rest
}
