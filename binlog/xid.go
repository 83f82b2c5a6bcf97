package binlog

import (
	"encoding/hex"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"cdcd/binlog/internal/fields"
)

// xid names an XA branch as servers print it: X'gtrid',X'bqual',formatID, in
// lower-case hexadecimal digits.
type xid string

var errXID = errors.New("cannot parse the xid of an XA statement in the binlog; report a bug with the server's version")

// newXID formats an xid. It keeps only the low 32 bits of formatID, so that the xid in an XA
// statement (up to 63 bits) equals the one in XA_PREPARE_LOG_EVENT (32 bits).
func newXID(formatID uint64, gtrid, bqual []byte) xid {
	return xid(fmt.Sprintf("X'%x',X'%x',%d", gtrid, bqual, uint32(formatID)))
}

// parseXIDText parses the xid at the start of text and returns the remaining text. The server
// always logs an xid in hexadecimal, regardless of the form that the client used.
func parseXIDText(text string) (x xid, rest string, err error) {
	gtrid, rest, ok := hexLiteral(text)
	if !ok {
		return "", "", errXID
	}
	bqual, rest, ok := hexLiteral(strings.TrimPrefix(rest, ","))
	if !ok || !strings.HasPrefix(rest, ",") {
		return "", "", errXID
	}
	digits, rest, _ := strings.Cut(strings.TrimLeft(rest[1:], " "), " ")
	formatID, err := strconv.ParseUint(digits, 10, 64)
	if err != nil {
		return "", "", errXID
	}
	return newXID(formatID, gtrid, bqual), rest, nil
}

// hexLiteral reads X'...'.
func hexLiteral(s string) (b []byte, rest string, ok bool) {
	s = strings.TrimLeft(s, " ")
	if !strings.HasPrefix(s, "X'") && !strings.HasPrefix(s, "x'") {
		return nil, "", false
	}
	digits, rest, ok := strings.Cut(s[2:], "'")
	b, err := hex.DecodeString(digits)
	return b, rest, ok && err == nil
}

// parseXAPrepare decodes XA_PREPARE_LOG_EVENT. Source: MySQL control_events.h,
// XA_prepare_event.
func parseXAPrepare(body []byte) (x xid, onePhase bool, err error) {
	f := fields.Reader{Data: body}
	onePhase = f.U8() != 0
	formatID := f.U32()
	gtridLen, bqualLen := int(f.U32()), int(f.U32())
	gtrid, bqual := f.Bytes(gtridLen), f.Bytes(bqualLen)
	if f.Err != nil {
		return "", false, fmt.Errorf("XA prepare event: %w", f.Err)
	}
	return newXID(uint64(formatID), gtrid, bqual), onePhase, nil
}
