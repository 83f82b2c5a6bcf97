package storegc

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"strings"
	"time"

	"cdcd/internal/base/topicname"
	"cdcd/internal/large/largevalue"
	"cdcd/sink/kafka"
)

const checksumLength = 2 * sha256.Size

// topicDay identifies the objects of one topic and UTC day.
type topicDay struct {
	topic string
	day   time.Time
}

// objectName is the part of an object key after the connector's prefix.
type objectName struct {
	topicDay
	checksum [sha256.Size]byte
}

func (n objectName) key(connector string) string {
	return largevalue.Key(connector, n.topic, n.day, hex.EncodeToString(n.checksum[:]))
}

// parseName accepts only <topic>/<day>/<checksum>, exactly as a connector writes it.
func parseName(s string) (n objectName, ok bool) {
	topic, s, _ := strings.Cut(s, "/")
	date, checksum, _ := strings.Cut(s, "/")
	if !topicname.Valid(topic) || len(checksum) != checksumLength || checksum != strings.ToLower(checksum) {
		return n, false
	}
	day, dateErr := time.Parse(time.DateOnly, date)
	_, hexErr := hex.Decode(n.checksum[:], []byte(checksum))
	n.topicDay = topicDay{topic, day}
	return n, dateErr == nil && hexErr == nil
}

// parseAddress parses the last three segments of an address. It ignores the base, because one
// store can have several URLs or mount points.
func parseAddress(address []byte) (objectName, bool) {
	topicEnd := len(address) - len("/"+time.DateOnly+"/") - checksumLength
	if topicEnd < 0 || address[topicEnd] != '/' || address[len(address)-checksumLength-1] != '/' {
		return objectName{}, false
	}
	return parseName(string(address[bytes.LastIndexByte(address[:topicEnd], '/')+1:]))
}

// parseReference returns the object that a record refers to, if any. An address needs no headers,
// because a copy of the record may have lost them.
func parseReference(r kafka.ScannedRecord) (n objectName, ok bool, err error) {
	if n, ok = parseAddress(r.Value); ok || r.Value == nil {
		return n, ok, nil
	}
	for _, h := range r.Headers {
		backed := string(h.Name) == largevalue.BackedHeader && string(h.Value) != "\x00"
		// bakdata's serializer names its own objects <topic>/values/<id>.
		if string(h.Name) == largevalue.ReferenceHeader || (backed && !bytes.Contains(r.Value, []byte("/values/"))) {
			return n, false, errors.New("malformed reference: the record has a large-value header, but its value does not end in <topic>/<day>/<sha256>; check whether another producer wrote it")
		}
	}
	return n, false, nil
}
