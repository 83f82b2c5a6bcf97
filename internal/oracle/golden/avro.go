package golden

import (
	"bufio"
	"encoding/base64"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
)

// Schema is a schema that a case's converters have registered.
type Schema struct {
	Subject  string `json:"subject"`
	ID       int64  `json:"id"`       // of the content, the same under every subject
	GlobalID int64  `json:"globalId"` // of the version, as Apicurio has it
	Text     string `json:"schema"`
}

// readSchemas reads the schemas that a case has, in the order in which they were
// registered.
func (c *Case) readSchemas() error {
	f, err := os.Open(filepath.Join(c.Dir, "schemas.jsonl"))
	if os.IsNotExist(err) {
		return nil
	} else if err != nil {
		return err
	}
	defer f.Close()
	lines := bufio.NewScanner(f)
	lines.Buffer(nil, 16<<20)
	for lines.Scan() {
		var s Schema
		if err := json.Unmarshal(lines.Bytes(), &s); err != nil {
			return fmt.Errorf("%s: schemas: %w", c.Name, err)
		}
		c.Schemas = append(c.Schemas, s)
	}
	return lines.Err()
}

// Readable returns a record whose key or value is Avro with text in its place: the id of
// the schema, and the payload as JsonConverter has it. Two texts are the same where the
// bytes are.
func (c *Case) Readable(r Record) (Record, error) {
	if len(c.Schemas) == 0 || r.Topic == c.Config["schema.history.internal.kafka.topic"] {
		return r, nil
	}
	var err error
	if r.Key, err = c.readable(r, "key", r.Key); err != nil {
		return r, fmt.Errorf("%s: key: %w", r.Topic, err)
	}
	if r.Value, err = c.readable(r, "value", r.Value); err != nil {
		return r, fmt.Errorf("%s: value: %w", r.Topic, err)
	}
	return r, nil
}

func (c *Case) readable(r Record, side string, data *string) (*string, error) {
	prefix := side + ".converter."
	switch {
	case data == nil:
		return nil, nil
	case strings.HasSuffix(c.Config[side+".converter"], "AvroConverter"):
	case c.Config[prefix+"serializer.type"] == "avro":
		prefix += "avro."
	default:
		return c.event(*data)
	}
	rest, id, global := []byte(*data), int64(0), true
	switch front := c.Config[prefix+"apicurio.registry.headers.enabled"]; {
	case c.Config[prefix+"apicurio.registry.as-confluent"] == "true" && len(rest) > 5:
		id, rest, global = int64(binary.BigEndian.Uint32(rest[1:])), rest[5:], false
	case front == "false" && len(rest) > 9:
		id, rest = int64(binary.BigEndian.Uint64(rest[1:])), rest[9:]
	default:
		for _, h := range r.Headers {
			if h.Name == "apicurio."+side+".globalId" && h.Value != nil && len(*h.Value) == 8 {
				id = int64(binary.BigEndian.Uint64([]byte(*h.Value)))
			}
		}
	}
	text, err := c.decode(id, global, rest)
	if err != nil {
		return nil, err
	}
	return c.event(text)
}

// A CloudEvent says where its schema is: in the registry of the moment. Its data may be
// Avro.
var (
	schemaAt  = regexp.MustCompile(`("dataschema":")[^"]*(/schemas/ids/)`)
	eventData = regexp.MustCompile(`"data":"([^"]*)"}$`)
)

// event makes the data of a CloudEvent readable, and returns other text as it is.
func (c *Case) event(text string) (*string, error) {
	if !schemaAt.MatchString(text) {
		return &text, nil
	}
	text = schemaAt.ReplaceAllString(text, "$1$2")
	at := eventData.FindStringSubmatchIndex(text)
	if at == nil {
		return nil, errors.New("an event has no data")
	}
	raw, err := base64.StdEncoding.DecodeString(text[at[2]:at[3]])
	if err != nil || len(raw) < 5 {
		return nil, errors.New("the data of an event is no Avro")
	}
	data, err := c.decode(int64(binary.BigEndian.Uint32(raw[1:])), false, raw[5:])
	return new(text[:at[2]] + data + `"}`), err
}

// decode returns the text of Avro behind the id of its schema.
func (c *Case) decode(id int64, global bool, rest []byte) (string, error) {
	for _, s := range c.Schemas {
		if global && s.GlobalID != id || !global && s.ID != id {
			continue
		}
		var schema any
		if err := json.Unmarshal([]byte(s.Text), &schema); err != nil {
			return "", err
		}
		d := decoder{rest: rest, records: map[string]map[string]any{}}
		d.name(schema, "")
		d.value(schema, "")
		if d.err == nil && len(d.rest) > 0 {
			d.err = fmt.Errorf("%d bytes too many", len(d.rest))
		}
		return strconv.FormatInt(id, 10) + " " + string(d.text), d.err
	}
	return "", fmt.Errorf("no schema has the id %d", id)
}

// decoder writes Avro as text. It takes no bytes that Java would not write.
type decoder struct {
	rest    []byte
	text    []byte
	records map[string]map[string]any // by full name
	err     error
}

// name finds the records that a schema has, and gives each its namespace.
func (d *decoder) name(schema any, space string) {
	switch s := schema.(type) {
	case []any:
		for _, branch := range s {
			d.name(branch, space)
		}
	case map[string]any:
		if s["type"] != "record" {
			for _, inner := range []string{"type", "items", "values"} {
				d.name(s[inner], space)
			}
			return
		}
		if own, ok := s["namespace"].(string); ok {
			space = own
		}
		s["namespace"] = space
		d.records[space+"."+s["name"].(string)] = s
		for _, f := range s["fields"].([]any) {
			d.name(f.(map[string]any)["type"], space)
		}
	}
}

func (d *decoder) take(n int64) []byte {
	if n < 0 || n > int64(len(d.rest)) {
		d.err = errors.Join(d.err, errors.New("bytes are missing"))
		return make([]byte, 8)
	}
	b := d.rest[:n]
	d.rest = d.rest[n:]
	return b
}

func (d *decoder) long() int64 {
	n, size := binary.Varint(d.rest)
	if size <= 0 || size != len(binary.AppendVarint(nil, n)) {
		d.err = errors.Join(d.err, errors.New("a number is not as Java writes it"))
		return 0
	}
	d.take(int64(size))
	return n
}

func (d *decoder) json(v any) {
	var b strings.Builder
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	if err := e.Encode(v); err != nil {
		d.err = errors.Join(d.err, err)
	}
	d.text = append(d.text, strings.TrimSuffix(b.String(), "\n")...)
}

func (d *decoder) value(schema any, space string) {
	if d.err != nil {
		return
	}
	switch s := schema.(type) {
	case []any:
		if i := d.long(); i >= 0 && i < int64(len(s)) {
			d.value(s[i], space)
			return
		}
		d.err = errors.Join(d.err, errors.New("no such branch"))
	case map[string]any:
		d.complex(s, space)
	case string:
		d.primitive(s, space)
	}
}

func (d *decoder) primitive(name, space string) {
	switch name {
	case "null":
		d.text = append(d.text, "null"...)
	case "boolean":
		d.text = strconv.AppendBool(d.text, d.take(1)[0] != 0)
	case "int", "long":
		d.text = strconv.AppendInt(d.text, d.long(), 10)
	case "float":
		d.text = fmt.Append(d.text, math.Float32frombits(binary.LittleEndian.Uint32(d.take(4))))
	case "double":
		d.text = fmt.Append(d.text, math.Float64frombits(binary.LittleEndian.Uint64(d.take(8))))
	case "string":
		text := string(d.take(d.long()))
		if !strings.ContainsRune(text, '\uFFFD') && strings.ToValidUTF8(text, "") != text {
			d.json("not UTF-8: " + hex.EncodeToString([]byte(text)))
			return
		}
		d.json(text)
	case "bytes":
		d.json(base64.StdEncoding.EncodeToString(d.take(d.long())))
	default:
		if space != "" && !strings.Contains(name, ".") {
			name = space + "." + name
		}
		if d.records[name] == nil {
			d.err = fmt.Errorf("no record has the name %s", name)
			return
		}
		d.complex(d.records[name], "")
	}
}

func (d *decoder) complex(s map[string]any, space string) {
	switch s["type"] {
	case "record":
		space, _ = s["namespace"].(string)
		for i, f := range s["fields"].([]any) {
			field := f.(map[string]any)
			d.text = append(d.text, "{,"[min(i, 1)])
			d.json(field["name"])
			d.text = append(d.text, ':')
			d.value(field["type"], space)
		}
		d.text = append(d.text, '}')
	case "array", "map":
		d.text = append(d.text, '[')
		if n := d.long(); n != 0 {
			for i := range n {
				if i > 0 {
					d.text = append(d.text, ',')
				}
				if s["type"] == "map" {
					d.primitive("string", "")
					d.text = append(d.text, ':')
					d.value(s["values"], space)
				} else {
					d.value(s["items"], space)
				}
			}
			if d.long() != 0 {
				d.err = errors.Join(d.err, errors.New("a second block"))
			}
		}
		d.text = append(d.text, ']')
	default:
		d.value(s["type"], space)
	}
}
