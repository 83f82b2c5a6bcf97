package verifytest

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"reflect"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"cdcd/event"
	"cdcd/internal/test/env/kafkatest"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/verify/repair"
	"cdcd/schema"
)

// repairTable has a case-insensitive key, and required columns that a delete must fill.
const repairTable = `CREATE TABLE t (id VARCHAR(20) PRIMARY KEY, n INT NOT NULL, amount DECIMAL(8,2) NOT NULL DEFAULT 1.5,
	day DATE NOT NULL DEFAULT '2020-02-02', size ENUM('s','l') NOT NULL, raw VARBINARY(4) NOT NULL DEFAULT 'x', body LONGTEXT)`

// repairClient sends the requests for one topic of table t.
type repairClient struct {
	*fixture

	name, output string
	partitions   int32
}

// addRepairClient adds a connector with revision headers and one partition.
func (f *fixture) addRepairClient(suffix string, extra map[string]string) repairClient {
	props := map[string]string{"cdcd.revision.headers": "true", "topic.creation.default.partitions": "1"}
	maps.Copy(props, extra)
	name := f.addConnector(suffix, props)
	return repairClient{f, name, f.topic(name, "t"), 1}
}

// addContractClients is like addRepairClient, and adds a contract for the rows with a positive n.
func (f *fixture) addContractClients(suffix string, extra map[string]string) (changes, contract repairClient) {
	topic := f.db + "-" + suffix + ".v1"
	props := map[string]string{"cdcd.contracts": fmt.Sprintf(`{topic: %s, table: %s.t, key: [id], where: "n > 0", fields: [{name: id, type: string}, {name: "n", type: int32}, `+
		`{name: amount, type: "decimal(8,2)"}, {name: day, type: date}, {name: size, type: string}, {name: raw, type: bytes}, {name: body, type: string, optional: true}], `+
		`events: [{type: Zeroed, on: delete, when: "before.n == 0"}, {type: Removed, on: delete}]}`, topic, f.db)}
	maps.Copy(props, extra)
	changes = f.addRepairClient(suffix, props)
	return changes, repairClient{f, changes.name, topic, 1}
}

func (c repairClient) send(path string, request any) (code int, body string) {
	text, err := json.Marshal(request)
	check(c.t, err)
	return c.Post("/connectors/"+c.name+"/"+path, string(text))
}

// call retries a request after temporary errors, as a client must.
func (c repairClient) call(path string, request, response any) {
	c.t.Helper()
	c.Until(time.Minute, "the connector responds", func() bool {
		switch code, body := c.send(path, request); code {
		case http.StatusOK:
			check(c.t, json.Unmarshal([]byte(body), response))
			return true
		case http.StatusConflict, http.StatusServiceUnavailable, http.StatusGatewayTimeout:
		default:
			c.t.Fatalf("%s: %d %s", path, code, body)
		}
		return false
	})
}

func (c repairClient) awaitBarrier() (response repair.BarrierResponse) {
	c.t.Helper()
	c.Until(time.Minute, "the barrier is reached", func() bool {
		request := repair.BarrierRequest{Wait: true, Position: response.Position}
		response = repair.BarrierResponse{}
		c.call("barrier", request, &response)
		return response.Reached
	})
	return response
}

func (c repairClient) newRequest(ids ...string) repair.Request {
	r := repair.Request{Table: schema.ID{Database: c.db, Name: "t"}, Topic: c.output, Columns: []string{"id"}}
	for _, id := range ids {
		r.Keys = append(r.Keys, repair.Key{
			Tuples: [][]event.Value{{{Kind: event.String, Bytes: []byte(id)}}}, Record: &repair.Record{Key: fmt.Appendf(nil, `{"id":%q}`, id)},
		})
	}
	return r
}

func (c repairClient) sendRepair(r repair.Request) (response repair.Response) {
	c.t.Helper()
	c.call("repair", r, &response)
	return response
}

func (c repairClient) wantRepair(r repair.Request, want repair.Response) {
	c.t.Helper()
	if got := c.sendRepair(r); !reflect.DeepEqual(got, want) {
		c.t.Fatalf("%s: got %+v, want %+v", c.output, got, want)
	}
}

// readRecords returns the output's records. A broker writes transaction markers after it has confirmed
// the commit.
func (c repairClient) readRecords() []kafkatest.Record {
	c.t.Helper()
	c.awaitBarrier()
	client := c.client()
	defer client.Close()
	c.Until(time.Minute, "the topic has no open transaction", func() bool { return c.sumEndOffsets(client, 1) == c.sumEndOffsets(client, 0) })
	return c.kafka.Consume(c.t, c.output)
}

func (c repairClient) sumEndOffsets(client *kgo.Client, isolation int8) (sum int64) {
	request := kmsg.NewPtrListOffsetsRequest()
	request.IsolationLevel = isolation
	request.Topics = []kmsg.ListOffsetsRequestTopic{{Topic: c.output}}
	for i := range c.partitions {
		request.Topics[0].Partitions = append(request.Topics[0].Partitions, kmsg.ListOffsetsRequestTopicPartition{Partition: i, CurrentLeaderEpoch: -1, Timestamp: -1})
	}
	response, err := request.RequestWith(c.t.Context(), client)
	check(c.t, err)
	for _, p := range response.Topics[0].Partitions {
		sum += p.Offset
	}
	return sum
}

// wantRows applies the records as the consumer libraries do, and compares the result with the rows that
// meet a condition. A record must never lower a row's n.
func (c repairClient) wantRows(where string) {
	c.t.Helper()
	got, want, revisions, highest := map[string]string{}, map[string]string{}, map[string]int64{}, map[string]int{}
	for _, r := range c.readRecords() {
		type row struct{ N int }
		var key struct{ ID string }
		var value struct{ After, Data *row }
		check(c.t, json.Unmarshal(r.Key, &key))
		revision, err := strconv.ParseInt(r.Header("cdcd.revision"), 10, 64)
		check(c.t, err)
		if revision <= revisions[key.ID] {
			continue
		}
		revisions[key.ID] = revision
		check(c.t, json.Unmarshal(r.Value, &value)) // a tombstone has the revision of its delete
		switch row := cmp.Or(value.After, value.Data); {
		case row == nil:
			if _, live := got[key.ID]; live {
				highest[key.ID]++ // the deleted version must not return
			}
			delete(got, key.ID)
		case row.N < highest[key.ID] && row.N > 0:
			c.t.Fatalf("%s, offset %d: key %s returns to the stale n=%d", c.output, r.Offset, key.ID, row.N)
		default:
			got[key.ID], highest[key.ID] = strconv.Itoa(row.N), row.N
		}
	}
	rows, err := mysqltest.Query(c.t.Context(), c.server.DB(c.t), "SELECT id, n FROM "+c.db+".t WHERE "+where)
	check(c.t, err)
	for _, row := range rows {
		want[row[0].String] = row[1].String
	}
	if !maps.Equal(got, want) {
		c.t.Fatalf("%s has %v, want %v", c.output, got, want)
	}
}
