package mysqlsim

import (
	"cmp"
	"database/sql"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/go-mysql-org/go-mysql/client"
	"github.com/go-mysql-org/go-mysql/mysql"
	"github.com/go-mysql-org/go-mysql/replication"

	"cdcd/event"
	"cdcd/internal/test/env/mysqlsim/internal/catalog"
	"cdcd/internal/test/env/mysqlsim/internal/eventlog"
	"cdcd/internal/test/env/mysqlsim/internal/sqlerr"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/simnet"
)

func TestMain(m *testing.M) { mysqltest.Main(m) }

// fixture returns the first three transactions of each test.
func fixture() []string {
	return []string{"CREATE DATABASE d", "CREATE TABLE d.t (id INT PRIMARY KEY, v BIGINT, s VARCHAR(100))", "INSERT INTO d.t VALUES (1, 10, 'a'), (2, 20, 'b')"}
}

// rig is a simulated server on its own network.
type rig struct {
	*Server
	t    testing.TB
	host *simnet.Host
}

const address = "127.0.0.1:1"

func startRig(t testing.TB, o Options) *rig {
	t.Helper()
	var network simnet.Network
	l, err := network.Listen("tcp", address)
	check(t, err)
	if o.OnError == nil {
		o.OnError = func(err error) { t.Error(err) }
	}
	r := &rig{Start(l, o), t, network.Host()}
	t.Cleanup(r.Close)
	return r
}

// onFlavors runs f in a bubble, on a server with the fixture.
func onFlavors(t *testing.T, f func(*rig, event.Flavor)) {
	t.Helper()
	for _, flavor := range []event.Flavor{event.MySQL, event.MariaDB} {
		t.Run(string(flavor), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := startRig(t, Options{Flavor: flavor, GTIDs: true})
				r.exec(fixture()...)
				f(r, flavor)
			})
		})
	}
}

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func (r *rig) connect() *client.Conn {
	c, err := client.ConnectWithDialer(r.t.Context(), "tcp", address, "root", "", "", r.host.Dial)
	check(r.t, err)
	return c
}

// exec runs statements in a new session, which stays open.
func (r *rig) exec(statements ...string) *Session {
	r.t.Helper()
	s := r.Session()
	for _, statement := range statements {
		_, err := s.Query(r.t.Context(), statement)
		check(r.t, err)
	}
	return s
}

func (r *rig) ask(s *Session, statement string) string {
	return formatResult(s.Query(r.t.Context(), statement))
}

// background returns when the statement has finished or waits.
func (r *rig) background(s *Session, statement string) <-chan string {
	outcome := make(chan string, 1)
	go func() { outcome <- r.ask(s, statement) }()
	synctest.Wait()
	return outcome
}

// choose resolves a string of the form "for MySQL | for MariaDB".
func (r *rig) choose(s string) string {
	first, second, _ := strings.Cut(s, " | ")
	return catalog.Choose(r.dialect, first, cmp.Or(second, first))
}

func (r *rig) equal(got, want string) {
	r.t.Helper()
	if got = strings.ReplaceAll(got, eventlog.ServerUUID(1).String(), "UUID"); got != r.choose(want) {
		r.t.Errorf("got %q, want %q", got, r.choose(want))
	}
}

func (r *rig) expect(statement, want string) {
	r.t.Helper()
	synctest.Wait()
	r.equal(r.ask(r.Session(), r.choose(statement)), want)
}

func formatResult(rows [][]sql.NullString, err error) string {
	if code := sqlerr.Code(err); code != 0 {
		return fmt.Sprint("error ", code)
	} else if err != nil {
		return err.Error()
	}
	var lines []string
	for _, row := range rows {
		var values []string
		for _, v := range row {
			if !v.Valid {
				v.String = "NULL"
			}
			values = append(values, v.String)
		}
		lines = append(lines, strings.Join(values, ","))
	}
	return cmp.Or(strings.Join(lines, ";"), "ok")
}

func queryConn(c *client.Conn, statement string) (rows [][]sql.NullString, err error) {
	r, err := c.Execute(statement)
	if err != nil || r.Resultset == nil {
		return nil, err
	}
	for i := range r.Values {
		row := make([]sql.NullString, len(r.Fields))
		for j := range row {
			row[j].String, _ = r.GetString(i, j)
			row[j].Valid = r.Values[i][j].Type != mysql.FieldValueTypeNull
		}
		rows = append(rows, row)
	}
	return rows, nil
}

func requestDump(t testing.TB, c *client.Conn, command byte, body []byte) {
	t.Helper()
	_, err := c.Execute("SET @master_binlog_checksum = 'CRC32', @mariadb_slave_capability = 4, @master_heartbeat_period = 5000000000")
	check(t, err)
	c.ResetSequence()
	check(t, c.WritePacket(append([]byte{4: command}, body...)))
}

func offsetRequest(file string, offset, id uint32) []byte {
	le := binary.LittleEndian
	return append(le.AppendUint32(le.AppendUint16(le.AppendUint32(nil, offset), replication.BINLOG_SEND_ANNOTATE_ROWS_EVENT), id), file...)
}

// readDump describes events until the dump ends, or until an event of the given type.
func readDump(t testing.TB, c *client.Conn, until replication.EventType) string {
	t.Helper()
	var lines []string
	for {
		b, err := c.ReadPacket()
		check(t, err)
		switch {
		case b[0] == mysql.ERR_HEADER:
			return formatResult(nil, c.HandleErrorPacket(b))
		case b[0] == mysql.EOF_HEADER || b[5] == byte(until):
			return strings.Join(lines, "\n")
		case crc32.ChecksumIEEE(b[1:len(b)-4]) != binary.LittleEndian.Uint32(b[len(b)-4:]):
			t.Errorf("wrong checksum in event %x", b)
		case b[5] != byte(replication.MARIADB_BINLOG_CHECKPOINT_EVENT): // a background thread writes these
			lines = append(lines, describeEvent(replication.EventType(b[5]), b[1+replication.EventHeaderSize:len(b)-4]))
		}
	}
}

// describeEvent returns an event's content, without times, UUIDs and internal IDs.
func describeEvent(kind replication.EventType, body []byte) string {
	switch kind {
	case replication.FORMAT_DESCRIPTION_EVENT:
		body = fmt.Appendf(nil, "created=%t %x", binary.LittleEndian.Uint32(body[52:]) != 0, body[56:])
	case replication.QUERY_EVENT:
		end := 13 + binary.LittleEndian.Uint16(body[11:])
		hasXID := regexp.MustCompile(`11( ..){8} 12`).MatchString(fmt.Sprintf("% x", body[13:end])) // the variables 17 and 18
		body = fmt.Appendf(nil, "xid=%t %s", hasXID, body[end:])
	case replication.GTID_EVENT, replication.ANONYMOUS_GTID_EVENT:
		body = body[17:25]
	case replication.PREVIOUS_GTIDS_EVENT:
		body = body[min(24, len(body)):]
	case replication.XID_EVENT:
		body = nil
	case replication.TABLE_MAP_EVENT, replication.WRITE_ROWS_EVENTv1, replication.UPDATE_ROWS_EVENTv1, replication.DELETE_ROWS_EVENTv1,
		replication.WRITE_ROWS_EVENTv2, replication.UPDATE_ROWS_EVENTv2, replication.DELETE_ROWS_EVENTv2:
		body = body[6:]
	}
	return fmt.Sprintf("%v %.90q %08x", kind, body, crc32.ChecksumIEEE(body))
}
