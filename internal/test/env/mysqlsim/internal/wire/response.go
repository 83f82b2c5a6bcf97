package wire

import (
	"encoding/binary"
	"errors"

	"github.com/go-mysql-org/go-mysql/mysql"

	"cdcd/internal/test/env/mysqlsim/internal/catalog"
)

// WriteOK writes the response to a statement without a result set.
func (c *Conn) WriteOK(affected int, status uint16) {
	b := mysql.AppendLengthEncodedInteger(append(c.scratch, mysql.OK_HEADER), uint64(affected))
	c.writePacket(append(b, 0, byte(status), byte(status>>8), 0, 0))
}

// WriteEOF ends a list of columns, rows or events.
func (c *Conn) WriteEOF(status uint16) {
	c.writePacket(append(c.scratch, mysql.EOF_HEADER, 0, 0, byte(status), byte(status>>8)))
}

// WriteError writes an error. A *mysql.MyError keeps its code.
func (c *Conn) WriteError(err error) {
	e, ok := errors.AsType[*mysql.MyError](err)
	if !ok {
		e = mysql.NewError(mysql.ER_UNKNOWN_ERROR, err.Error())
	}
	c.writePacket(append(binary.LittleEndian.AppendUint16([]byte{mysql.ERR_HEADER}, e.Code), "#"+e.State+e.Message...))
}

// WriteEvent writes an event of a binlog dump.
func (c *Conn) WriteEvent(data []byte) {
	c.writePacket(append(append(c.scratch, mysql.OK_HEADER), data...))
}

// WriteRows writes a result set. It declares every column as a string.
func (c *Conn) WriteRows(columns []string, rows []catalog.Row, status uint16) {
	const null, fixedFields, utf8mb4 = 0xfb, 12, 45
	c.writePacket(mysql.AppendLengthEncodedInteger(c.scratch, uint64(len(columns))))
	for _, name := range columns {
		b := c.scratch
		for _, field := range []string{"def", "", "", "", name, ""} {
			b = appendString(b, field)
		}
		c.writePacket(append(b, fixedFields, utf8mb4, 0, 0xff, 0xff, 0, 0, mysql.MYSQL_TYPE_VAR_STRING, 0, 0, 0, 0, 0))
	}
	c.WriteEOF(status)
	for _, row := range rows {
		b := c.scratch
		for _, v := range row {
			if v.IsNull() {
				b = append(b, null)
			} else {
				b = appendString(b, v.String())
			}
		}
		c.writePacket(b)
	}
	c.WriteEOF(status)
}

func appendString(b []byte, s string) []byte {
	return append(mysql.AppendLengthEncodedInteger(b, uint64(len(s))), s...)
}
