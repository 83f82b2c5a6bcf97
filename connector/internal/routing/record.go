package routing

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"net/url"
	"strings"

	"cdcd/connector/config"
	"cdcd/connector/property"
	"cdcd/internal/problem"
)

// UnknownLists replaces lists that cannot be stored, so that older ones are not used instead.
const UnknownLists = "unknown"

// UnknownChange is an encoded record that differs from every configuration; see [Recorder.HasUnknownChange].
const UnknownChange = UnknownLists + "&routing=&routing.digest=unknown&lists.digest=unknown"

// Record is the content of a history entry with lists. Release 0.3 reads the lists and ignores
// the other fields.
type Record struct {
	Lists string
	// Routing is the result of [config.Config.Routing], which may be encrypted, or "" if it is unknown.
	Routing string
	// ListsDigest and RoutingDigest replace a part that cannot be stored, and reveal only that it changes.
	ListsDigest, RoutingDigest string
}

// IsComplete reports whether r describes the routing too. The records of release 0.3 do not.
func (r Record) IsComplete() bool { return r.Routing != "" || r.RoutingDigest != "" }

// String returns the record before its encryption.
func (r Record) String() string {
	switch {
	case r.RoutingDigest != "":
		return r.Lists + "&routing=&routing.digest=" + r.RoutingDigest + "&lists.digest=" + r.ListsDigest
	case r.Routing == "":
		return r.Lists
	}
	return r.Lists + "&routing=" + url.QueryEscape(r.Routing)
}

// Recorder encodes and decodes the records of one connector.
type Recorder struct {
	Config *config.Config
	Key    property.Key
	// Durable means that entries leave the process, so secrets in them must be encrypted.
	Durable  bool
	MaxBytes int // limits the result of Encode
}

// Decode returns empty lists if they cannot be decrypted, because cluster.secret changed.
func (c Recorder) Decode(stored string) Record {
	text := c.Decrypt(stored)
	lists, _, _ := strings.Cut(text, "&routing=")
	values, _ := url.ParseQuery(text[len(lists):]) // Record.String wrote it
	return Record{Lists: lists, Routing: values.Get("routing"), ListsDigest: values.Get("lists.digest"), RoutingDigest: values.Get("routing.digest")}
}

// Decrypt returns "" if the key has changed.
func (c Recorder) Decrypt(stored string) string {
	text, _ := c.Key.OpenText(c.Config.Name, stored)
	return text
}

// IsLost reports whether a stored record or its routing cannot be decrypted.
func (c Recorder) IsLost(stored string) bool {
	routing := c.Decode(stored).Routing
	return (stored != "" && c.Decrypt(stored) == "") || (routing != "" && c.Decrypt(routing) == "")
}

// NewRecord returns the record of the current configuration. It reuses an equal routing,
// because each encryption has another result.
func (c Recorder) NewRecord(previous Record) Record {
	var r Record
	r.Lists, _ = c.Config.Filter.Lists()
	routing, secret := c.Config.Routing()
	if c.Decrypt(previous.Routing) == routing {
		r.Routing = previous.Routing
	} else if sealed, err := c.encrypt(routing, secret); err == nil {
		r.Routing = sealed
	} else {
		r.RoutingDigest = c.digestRouting()
	}
	return r
}

func (c Recorder) encrypt(text string, secret bool) (string, error) {
	if secret && c.Durable {
		return c.Key.SealText(c.Config.Name, text)
	}
	return text, nil
}

// Encode returns r for the schema history. It removes a routing that is too large. Lists that
// cannot be stored are an error only if cdcd.snapshot.new.tables is set.
func (c Recorder) Encode(r *Record) (string, error) {
	_, secret := c.Config.Filter.Lists()
	text, err := c.encrypt(r.String(), secret)
	if err == nil && len(text) > c.MaxBytes {
		*r = Record{Lists: r.Lists, RoutingDigest: c.digestRouting()}
		text, err = c.encrypt(r.String(), secret)
	}
	switch {
	case err == nil && len(text) <= c.MaxBytes:
		return text, nil
	case !c.Config.Snapshot.NewTables:
		*r = Record{Lists: UnknownLists, ListsDigest: Digest(r.Lists), RoutingDigest: c.digestRouting()}
		return r.String(), nil
	case err != nil:
		return "", problem.New("snapshot.new-tables", "cannot use cdcd.snapshot.new.tables: an include or exclude list uses a ${…} reference, so it must be stored encrypted; set cluster.secret")
	}
	return "", problem.Errorf("snapshot.new-tables", "cannot use cdcd.snapshot.new.tables: the encoded include and exclude lists exceed %d bytes; shorten them with patterns", c.MaxBytes)
}

// HasUnknownChange reports whether the configuration differs from a record in a part that has only a digest.
func (c Recorder) HasUnknownChange(previous Record) bool {
	lists, _ := c.Config.Filter.Lists()
	return (previous.ListsDigest != "" && previous.ListsDigest != Digest(lists)) || (previous.RoutingDigest != "" && previous.RoutingDigest != c.digestRouting())
}

// digestRouting ignores the transforms that cannot change a topic.
func (c Recorder) digestRouting() string {
	routing, _ := c.Config.Routing()
	values, _ := url.ParseQuery(routing) // config.Config.Routing wrote it
	return Digest(fmt.Sprint(selectUnder(values, "topic.").Encode(), listRouters(routing)))
}

// Digest returns a checksum of strings. It has only 16 bits, so that it cannot confirm a guess of a secret.
func Digest(parts ...string) string {
	sum := sha256.Sum256([]byte(strings.Join(parts, "\x00")))
	return hex.EncodeToString(sum[:2])
}
