package mysqlbridge

import (
	"database/sql"
	"errors"
	"io"

	"github.com/go-mysql-org/go-mysql/mysql"
)

var errLargePacket = errors.New("packets of 16 MiB are not supported")

// packet is the payload of a MySQL protocol packet.
type packet []byte

func queryPacket(statement string) packet { return append(packet{mysql.COM_QUERY}, statement...) }

func (p packet) startsWith(b byte) bool { return len(p) > 0 && p[0] == b }
func (p packet) isOK() bool             { return p.startsWith(mysql.OK_HEADER) }
func (p packet) isError() bool          { return p.startsWith(mysql.ERR_HEADER) }
func (p packet) isEOF() bool            { return p.startsWith(mysql.EOF_HEADER) && len(p) < 9 }

// announcesResult reports whether another result follows an OK or EOF packet.
func (p packet) announcesResult() bool {
	status := 3
	if p.isOK() {
		_, _, affectedRows := mysql.LengthEncodedInt(p[1:])
		_, _, insertID := mysql.LengthEncodedInt(p[1+affectedRows:])
		status = 1 + affectedRows + insertID
	}
	return uint16(p[status])&mysql.SERVER_MORE_RESULTS_EXISTS != 0
}

func readPacket(r io.Reader) (p packet, sequence byte, err error) {
	var header [4]byte
	if _, err := io.ReadFull(r, header[:]); err != nil {
		return nil, 0, err
	}
	size := int(mysql.FixedLengthInt(header[:3]))
	if size == mysql.MaxPayloadLen {
		return nil, 0, errLargePacket
	}
	p = make(packet, size)
	_, err = io.ReadFull(r, p)
	return p, header[3], err
}

func appendPacket(b []byte, p packet, sequence byte) []byte {
	return append(append(b, byte(len(p)), byte(len(p)>>8), byte(len(p)>>16), sequence), p...)
}

// decodeRow decodes a row of the text protocol.
func decodeRow(data []byte) (row []sql.NullString) {
	for len(data) > 0 {
		size, null, n := mysql.LengthEncodedInt(data)
		row = append(row, sql.NullString{String: string(data[n:][:size]), Valid: !null})
		data = data[n:][size:]
	}
	return row
}

func encodeRow(row []sql.NullString) (p packet) {
	const null = 0xfb
	for _, value := range row {
		if value.Valid {
			p = append(p, mysql.PutLengthEncodedString([]byte(value.String))...)
		} else {
			p = append(p, null)
		}
	}
	return p
}
