package bench

import (
	"bytes"
	"crypto/tls"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io"
	"net"
	"slices"
	"testing"
	"time"

	"github.com/go-mysql-org/go-mysql/client"
	"github.com/go-mysql-org/go-mysql/mysql"
	"github.com/go-mysql-org/go-mysql/replication"
	"github.com/pierrec/lz4/v4"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"golang.org/x/sync/errgroup"
)

// The bounds measure how long the server and the broker need to transfer cdcd's bytes without
// any processing.
const (
	onlyRead    = "only-read"
	onlyProduce = "only-produce"
)

// bounds measures both bounds with the network and partitions of j. The commands request the same
// rows from the server.
func (r *rig) bounds(t *testing.T, j job, out *output, commands ...[]byte) map[string]measures {
	t.Helper()
	return map[string]measures{
		onlyRead:    throughput(out.records, r.read(t, j, out.records, commands)),
		onlyProduce: throughput(out.records, r.produce(t, j, out)),
	}
}

func throughput(records int, took time.Duration) measures {
	return measures{"ns/op": float64(took), "records/s": float64(records) / took.Seconds()}
}

// dumpCommand requests the binlog from a position to its end.
func dumpCommand(from position) []byte {
	const serverID = 6999
	le := binary.LittleEndian
	command := le.AppendUint16(le.AppendUint32([]byte{mysql.COM_BINLOG_DUMP}, uint32(from.offset)), replication.BINLOG_DUMP_NON_BLOCK)
	return append(le.AppendUint32(command, serverID), from.file...)
}

// selectCommands requests the rows of a table, with an empty set of query attributes.
func selectCommands(table string) [][]byte {
	return [][]byte{append([]byte{mysql.COM_QUERY, 0, 1}, "SELECT * FROM "+table...), {mysql.COM_QUIT}}
}

// read sends commands over TLS, as the connectors do, and discards the response until the
// server closes the connection.
func (r *rig) read(t *testing.T, j job, records int, commands [][]byte) time.Duration {
	t.Helper()
	c, err := client.Connect(r.serverAddr(j.network), r.server.User, r.server.Password, database, func(c *client.Conn) error {
		c.SetTLSConfig(&tls.Config{InsecureSkipVerify: true}) // the certificate is self-signed
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = c.Close() }()
	_, err = c.Execute("SET @source_binlog_checksum = 'NONE'")
	began := time.Now()
	err = errors.Join(err, c.SetDeadline(began.Add(runTimeout)))
	for _, command := range commands {
		c.ResetSequence()
		err = errors.Join(err, c.WritePacket(slices.Concat(make([]byte, 4), command)))
	}
	size := 0
	for buf, n := make([]byte, 256<<10), 0; err == nil; size += n {
		n, err = c.Read(buf)
	}
	const smallestRow = 100
	if (!errors.Is(err, io.EOF) && !errors.Is(err, io.ErrUnexpectedEOF)) || size < smallestRow*records {
		t.Fatalf("read %d bytes for %d records: %v", size, records, err)
	}
	return time.Since(began)
}

// produce sends ready batches without a transaction, on one connection per partition.
func (r *rig) produce(t *testing.T, j job, out *output) time.Duration {
	t.Helper()
	topic, n := r.newName(), j.partitionCount()
	r.kafka.createTopics(t, n, topic)
	defer r.kafka.DeleteTopics(t, topic)
	topics, err := r.kafka.admin.ListTopics(t.Context(), topic)
	if err != nil {
		t.Fatal(err)
	}
	requests := make([][][]byte, n)
	for i, batch := range out.batches {
		request := &kmsg.ProduceRequest{
			Version: produceVersion, Acks: -1, TimeoutMillis: int32(runTimeout.Milliseconds()),
			Topics: []kmsg.ProduceRequestTopic{{Topic: topic, Partitions: []kmsg.ProduceRequestTopicPartition{{Partition: int32(i % n), Records: batch}}}},
		}
		requests[i%n] = append(requests[i%n], kmsg.NewRequestFormatter().AppendRequest(nil, request, int32(i)))
	}
	var g errgroup.Group
	began := time.Now()
	for i, p := range topics[topic].Partitions {
		g.Go(func() error { return sendPipelined(r.brokerAddrs(j.network)[p.Leader-1], requests[i]) })
	}
	if err := g.Wait(); err != nil {
		t.Fatal(err)
	}
	took := time.Since(began)
	if got := sumOffsets(r.kafka.endOffsets(t, topic)); got != out.records {
		t.Fatalf("produced %d records, want %d", got, out.records)
	}
	return took
}

const (
	produceVersion = 8 // the last version without tagged fields in the response header
	maxInFlight    = 5 // Kafka's limit per partition for an idempotent producer
)

// sendPipelined sends Produce requests on one connection and waits for their responses.
func sendPipelined(addr string, requests [][]byte) error {
	conn, err := net.Dial("tcp", addr)
	if err != nil {
		return err
	}
	defer conn.Close()
	err = conn.SetDeadline(time.Now().Add(runTimeout))
	for sent, acked := 0, 0; err == nil && acked < len(requests); {
		if sent < min(len(requests), acked+maxInFlight) {
			_, err = conn.Write(requests[sent])
			sent++
		} else {
			err = readProduceResponse(conn)
			acked++
		}
	}
	return err
}

func readProduceResponse(conn io.Reader) error {
	var header struct{ Length, CorrelationID int32 }
	if err := binary.Read(conn, binary.BigEndian, &header); err != nil {
		return err
	}
	body, response := make([]byte, header.Length-4), kmsg.ProduceResponse{Version: produceVersion}
	if _, err := io.ReadFull(conn, body); err != nil {
		return err
	}
	if err := response.ReadFrom(body); err != nil {
		return err
	}
	return kerr.ErrorForCode(response.Topics[0].Partitions[0].ErrorCode)
}

// output holds the records that cdcd writes for a workload, in batches of up to 1 MiB after
// compression.
type output struct {
	records int
	batches [][]byte
}

// collector returns a function that adds a record to o. It returns nil except for cdcd's first run.
func (o *output) collector(e entrant, j job) func(*kgo.Record) {
	if e.by != ours || o.batches != nil {
		return nil
	}
	const full = 960_000 // leaves room for the compressor's last block
	var (
		payload      bytes.Buffer // writes to it cannot fail
		w            io.Writer    = &payload
		codec        kgo.CompressionCodecType
		count, total int
	)
	compressor := lz4.NewWriter(&payload)
	if j.lz4 {
		_ = compressor.Apply(lz4.BlockSizeOption(lz4.Block64Kb), lz4.ChecksumOption(false))
		w, codec = compressor, kgo.CodecLz4
	}
	return func(r *kgo.Record) {
		_, _ = w.Write(encodeRecord(r, count))
		count, total = count+1, total+1
		if payload.Len() < full && total < o.records {
			return
		}
		if j.lz4 {
			_ = compressor.Close()
			compressor.Reset(&payload)
		}
		b := kmsg.RecordBatch{Attributes: int16(codec), ProducerID: -1, ProducerEpoch: -1, FirstSequence: -1, NumRecords: int32(count), Records: payload.Bytes()}
		o.batches, count = append(o.batches, encodeBatch(&b)), 0
		payload.Reset()
	}
}

func encodeRecord(r *kgo.Record, offsetDelta int) []byte {
	record := kmsg.Record{OffsetDelta: int32(offsetDelta), Key: r.Key, Value: r.Value}
	for _, h := range r.Headers {
		record.Headers = append(record.Headers, kmsg.Header(h))
	}
	body := record.AppendTo(nil)[1:] // skip the length, which is 0
	return append(binary.AppendVarint(nil, int64(len(body))), body...)
}

// encodeBatch completes the header of b, and encodes it.
func encodeBatch(b *kmsg.RecordBatch) []byte {
	now := time.Now().UnixMilli()
	b.Magic, b.FirstTimestamp, b.MaxTimestamp, b.LastOffsetDelta = 2, now, now, b.NumRecords-1
	const length, checksum = 8, 17 // field offsets; each field covers the bytes after it
	batch := b.AppendTo(nil)
	binary.BigEndian.PutUint32(batch[length:], uint32(len(batch)-length-4))
	binary.BigEndian.PutUint32(batch[checksum:], crc32.Checksum(batch[checksum+4:], crc32.MakeTable(crc32.Castagnoli)))
	return batch
}
