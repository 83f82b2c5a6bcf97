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

// Schema is an Avro schema that was registered in the schema registry while a test case was
// recorded with Debezium.
type Schema struct {
	Subject  string `json:"subject"`
	ID       int64  `json:"id"`       // content ID, the same under every subject
	GlobalID int64  `json:"globalId"` // Apicurio's ID of the schema version
	Text     string `json:"schema"`
}

// readSchemas reads the case's schemas in registration order.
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

// Readable replaces a record's Avro key and value with text: the schema ID, followed by the
// payload as JsonConverter writes it. Equal bytes produce equal text.
func (c *Case) Readable(r Record) (Record, error) {
	if len(c.Schemas) == 0 || r.Topic == c.Config["schema.history.internal.kafka.topic"] {
		return r, nil
	}
	var err error
	if r.Key, err = c.decodeKeyOrValue(r, "key", r.Key); err != nil {
		return r, fmt.Errorf("%s: key: %w", r.Topic, err)
	}
	if r.Value, err = c.decodeKeyOrValue(r, "value", r.Value); err != nil {
		return r, fmt.Errorf("%s: value: %w", r.Topic, err)
	}
	return r, nil
}

func (c *Case) decodeKeyOrValue(r Record, side string, data *string) (*string, error) {
	prefix := side + ".converter."
	switch {
	case data == nil:
		return nil, nil
	case strings.HasSuffix(c.Config[side+".converter"], "AvroConverter"):
	case c.Config[prefix+"serializer.type"] == "avro":
		prefix += "avro."
	default:
		return c.decodeCloudEvent(*data)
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
	text, err := c.decodeAvro(id, global, rest)
	if err != nil {
		return nil, err
	}
	return c.decodeCloudEvent(text)
}

// Patterns for two fields of a CloudEvent. schemaURL is used to remove the registry address,
// which differs between runs. eventData finds the payload, which may be base64-encoded Avro.
var (
	schemaURL = regexp.MustCompile(`("dataschema":")[^"]*(/schemas/ids/)`)
	eventData = regexp.MustCompile(`"data":"([^"]*)"}$`)
)

// decodeCloudEvent converts the Avro data of a CloudEvent to text. It returns any other text
// unchanged.
func (c *Case) decodeCloudEvent(text string) (*string, error) {
	if !schemaURL.MatchString(text) {
		return &text, nil
	}
	text = schemaURL.ReplaceAllString(text, "$1$2")
	at := eventData.FindStringSubmatchIndex(text)
	if at == nil {
		return nil, errors.New("the CloudEvent has no data")
	}
	raw, err := base64.StdEncoding.DecodeString(text[at[2]:at[3]])
	if err != nil || len(raw) < 5 {
		return nil, errors.New("the data of the CloudEvent is not Avro")
	}
	data, err := c.decodeAvro(int64(binary.BigEndian.Uint32(raw[1:])), false, raw[5:])
	return new(text[:at[2]] + data + `"}`), err
}

// decodeAvro returns the schema ID followed by the Avro payload as text.
func (c *Case) decodeAvro(id int64, global bool, rest []byte) (string, error) {
	for _, s := range c.Schemas {
		if (global && s.GlobalID != id) || (!global && s.ID != id) {
			continue
		}
		var schema any
		if err := json.Unmarshal([]byte(s.Text), &schema); err != nil {
			return "", err
		}
		d := decoder{rest: rest, records: map[string]map[string]any{}}
		d.indexRecords(schema, "")
		d.decodeValue(schema, "")
		if d.err == nil && len(d.rest) > 0 {
			d.err = fmt.Errorf("trailing bytes after the Avro value: %d", len(d.rest))
		}
		return strconv.FormatInt(id, 10) + " " + string(d.text), d.err
	}
	return "", fmt.Errorf("unknown schema ID %d", id)
}

// decoder converts Avro to text. It rejects encodings that Java would not write.
type decoder struct {
	rest    []byte
	text    []byte
	records map[string]map[string]any // record schemas, keyed by full name
	err     error
}

// indexRecords finds the record types of a schema and sets their namespaces.
func (d *decoder) indexRecords(schema any, namespace string) {
	switch s := schema.(type) {
	case []any:
		for _, branch := range s {
			d.indexRecords(branch, namespace)
		}
	case map[string]any:
		if s["type"] != "record" {
			for _, inner := range []string{"type", "items", "values"} {
				d.indexRecords(s[inner], namespace)
			}
			return
		}
		if own, ok := s["namespace"].(string); ok {
			namespace = own
		}
		s["namespace"] = namespace
		d.records[namespace+"."+s["name"].(string)] = s
		for _, f := range s["fields"].([]any) {
			d.indexRecords(f.(map[string]any)["type"], namespace)
		}
	}
}

func (d *decoder) readBytes(n int64) []byte {
	if n < 0 || n > int64(len(d.rest)) {
		d.err = errors.Join(d.err, errors.New("truncated Avro data"))
		return make([]byte, 8)
	}
	b := d.rest[:n]
	d.rest = d.rest[n:]
	return b
}

func (d *decoder) readLong() int64 {
	n, size := binary.Varint(d.rest)
	if size <= 0 || size != len(binary.AppendVarint(nil, n)) {
		d.err = errors.Join(d.err, errors.New("invalid or non-minimal varint"))
		return 0
	}
	d.readBytes(int64(size))
	return n
}

func (d *decoder) appendJSON(v any) {
	var b strings.Builder
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	if err := e.Encode(v); err != nil {
		d.err = errors.Join(d.err, err)
	}
	d.text = append(d.text, strings.TrimSuffix(b.String(), "\n")...)
}

func (d *decoder) decodeValue(schema any, namespace string) {
	if d.err != nil {
		return
	}
	switch s := schema.(type) {
	case []any:
		if i := d.readLong(); i >= 0 && i < int64(len(s)) {
			d.decodeValue(s[i], namespace)
			return
		}
		d.err = errors.Join(d.err, errors.New("union branch index out of range"))
	case map[string]any:
		d.decodeComplex(s, namespace)
	case string:
		d.decodePrimitive(s, namespace)
	}
}

func (d *decoder) decodePrimitive(name, namespace string) {
	switch name {
	case "null":
		d.text = append(d.text, "null"...)
	case "boolean":
		d.text = strconv.AppendBool(d.text, d.readBytes(1)[0] != 0)
	case "int", "long":
		d.text = strconv.AppendInt(d.text, d.readLong(), 10)
	case "float":
		d.text = fmt.Append(d.text, math.Float32frombits(binary.LittleEndian.Uint32(d.readBytes(4))))
	case "double":
		d.text = fmt.Append(d.text, math.Float64frombits(binary.LittleEndian.Uint64(d.readBytes(8))))
	case "string":
		text := string(d.readBytes(d.readLong()))
		if !strings.ContainsRune(text, '\uFFFD') && strings.ToValidUTF8(text, "") != text {
			d.appendJSON("not UTF-8: " + hex.EncodeToString([]byte(text)))
			return
		}
		d.appendJSON(text)
	case "bytes":
		d.appendJSON(base64.StdEncoding.EncodeToString(d.readBytes(d.readLong())))
	default:
		if namespace != "" && !strings.Contains(name, ".") {
			name = namespace + "." + name
		}
		if d.records[name] == nil {
			d.err = fmt.Errorf("unknown record type %s", name)
			return
		}
		d.decodeComplex(d.records[name], "")
	}
}

func (d *decoder) decodeComplex(s map[string]any, namespace string) {
	switch s["type"] {
	case "record":
		namespace, _ = s["namespace"].(string)
		for i, f := range s["fields"].([]any) {
			field := f.(map[string]any)
			d.text = append(d.text, "{,"[min(i, 1)])
			d.appendJSON(field["name"])
			d.text = append(d.text, ':')
			d.decodeValue(field["type"], namespace)
		}
		d.text = append(d.text, '}')
	case "array", "map":
		d.text = append(d.text, '[')
		if n := d.readLong(); n != 0 {
			for i := range n {
				if i > 0 {
					d.text = append(d.text, ',')
				}
				if s["type"] == "map" {
					d.decodePrimitive("string", "")
					d.text = append(d.text, ':')
					d.decodeValue(s["values"], namespace)
				} else {
					d.decodeValue(s["items"], namespace)
				}
			}
			if d.readLong() != 0 {
				d.err = errors.Join(d.err, errors.New("an array or map has more than one block"))
			}
		}
		d.text = append(d.text, ']')
	default:
		d.decodeValue(s["type"], namespace)
	}
}
