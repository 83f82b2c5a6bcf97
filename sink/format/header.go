package format

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"slices"

	"cdcd/sink/shape"
	"cdcd/sink/transform"
)

// contextHeaders returns the headers that are added to every record of a table.
// Source: io.debezium.connector.common.DebeziumHeaderProducer.
func (enc *Encoder) contextHeaders() []transform.Header {
	if !enc.cfg.ContextHeaders {
		return nil
	}
	var list []transform.Header
	for _, h := range [][2]string{
		{"connectorLogicalName", enc.cfg.TopicPrefix}, {"taskId", enc.cfg.TaskID}, {"connectorName", enc.cfg.Connector}, {"runId", enc.cfg.RunID},
	} {
		value := &shape.Node{Schema: shape.Plain(shape.String), Source: shape.Constant{Value: shape.Text(h[1])}}
		list = append(list, transform.Header{Name: "__debezium.context." + h[0], Value: value})
	}
	return list
}

// header is the compiled encoder of one Kafka record header.
type header struct {
	name     string
	constant []byte         // name and value, encoded, if they are the same in every record
	program  *shape.Program // writes the value if it is not constant
	perRow   bool           // the value can differ between the rows of an event

	// writeTag is set instead of program for a header that carries an SQL comment tag
	// (cdcd.context.headers). The header is omitted if the statement does not set the tag.
	writeTag shape.Writer
	tagIndex int
}

// headerList is the compiled headers of a record.
type headerList struct {
	source   []transform.Header
	all      []*header // the headers in order, with adjacent constant ones merged
	constant []byte    // the whole encoded list, if every header is constant
	perRow   bool
	late     []lateHeader
}

// compileCommonHeaders compiles the headers that all tables share: __debezium.context.* and
// those listed in cdcd.context.headers.
func (enc *Encoder) compileCommonHeaders() (err error) {
	c := enc.newCompiler("")
	for _, headers := range [][]transform.Header{enc.context, slices.Concat(enc.context, enc.tags)} {
		if _, err := c.compileHeaders(headers); err != nil {
			return err
		}
	}
	for i, tag := range enc.tags {
		h := c.headers[tag]
		h.program, h.tagIndex = nil, i
		if h.writeTag, err = enc.header.Writer("", tag.Value.Schema); err != nil {
			return fmt.Errorf("header.converter: header %s: %w", tag.Name, err)
		}
	}
	enc.commonHeaders, enc.commonLists = c.headers, slices.Clip(c.lists)
	return nil
}

func (c *compiler) compileHeaders(headers []transform.Header) (*headerList, error) {
	for _, list := range c.lists {
		if slices.Equal(headers, list.source) {
			return list, nil
		}
	}
	list := &headerList{source: headers}
	var constants []byte // encoded constant headers not yet added to list.all
	for i, h := range headers {
		compiled, err := c.compileHeader(h)
		if err == nil && isLate(h.Value) {
			late := lateHeader{index: i, field: h.Value.Source.(shape.Late).Field}
			late.write, err = c.encoder.header.Writer(c.topic, h.Value.Schema)
			list.late = append(list.late, late)
		}
		if err != nil {
			return nil, fmt.Errorf("header.converter: header %s: %w", h.Name, err)
		}
		if compiled.constant != nil {
			constants = append(constants, compiled.constant...)
			continue
		}
		if constants != nil {
			list.all, constants = append(list.all, &header{constant: constants}), nil
		}
		list.all, list.perRow = append(list.all, compiled), list.perRow || compiled.perRow
	}
	if list.all == nil {
		list.constant = append(binary.AppendVarint(nil, int64(len(headers))), constants...)
	} else if constants != nil {
		list.all = append(list.all, &header{constant: constants})
	}
	c.lists = append(c.lists, list)
	return list, nil
}

func (c *compiler) compileHeader(h transform.Header) (*header, error) {
	if cached := cmp.Or(c.encoder.commonHeaders[h], c.headers[h]); cached != nil {
		return cached, nil
	}
	if h.Value == nil || isLate(h.Value) {
		return &header{constant: appendNullHeader(nil, h.Name)}, nil
	}
	programs, err := c.encoder.header.Compile(c.topic, h.Value)
	if err != nil {
		return nil, err
	}
	_, isWord := h.Value.Source.(shape.EventString)
	_, isNumber := h.Value.Source.(shape.EventInt)
	compiled := &header{name: h.Name, program: programs[0], perRow: !isWord && !isNumber}
	if _, known := h.Value.Known(); known {
		s, shared := new(scratch), new(shape.EventCache)
		compiled.program.Share(shared, s.beginEvent(&s.room).Event)
		constant, err := s.appendHeaderValue(nil, compiled, shared)
		if err != nil {
			return nil, err
		}
		compiled = &header{constant: constant}
	}
	c.headers[h] = compiled
	return compiled, nil
}

// prepareHeaders encodes the header data that all rows of the current event share.
func (s *scratch) prepareHeaders(state *formState) (err error) {
	list := state.form.headers
	if list == s.lastList { // for example, a tombstone reuses the headers of its delete
		state.headers = s.lastHeaders
		return nil
	}
	if missing := len(list.all) - len(state.header); missing > 0 {
		state.header = append(state.header, make([]shape.EventCache, missing)...)
	}
	for i, h := range list.all {
		if h.program != nil {
			h.program.Share(&state.header[i], &s.event)
		}
	}
	if !list.perRow {
		state.headers, err = s.encodeHeaders(state)
		s.lastList, s.lastHeaders = list, state.headers
	}
	return err
}

// encodeHeaders returns the headers of the current row in Kafka's v2 record format.
func (s *scratch) encodeHeaders(state *formState) (_ []byte, err error) {
	all, count := state.form.headers.all, int64(len(state.form.headers.source))
	for _, h := range all {
		if h.writeTag != nil && tagValue(&s.event, h.tagIndex) == "" {
			count--
		}
	}
	dst := binary.AppendVarint(s.headers, count)
	for i, h := range all {
		switch {
		case h.constant != nil:
			dst = append(dst, h.constant...)
		case h.writeTag == nil:
			if dst, err = s.appendHeaderValue(dst, h, &state.header[i]); err != nil {
				return nil, err
			}
		case tagValue(&s.event, h.tagIndex) != "":
			s.tag.Kind, s.tag.Bytes = shape.String, append(s.tag.Bytes[:0], tagValue(&s.event, h.tagIndex)...)
			s.header = h.writeTag(s.header[:0], &s.tag)
			dst = appendHeader(dst, h.name, s.header)
		}
	}
	return s.keepHeaders(dst), nil
}

// appendHeaderValue evaluates header h for the current row, and appends its name and value.
func (s *scratch) appendHeaderValue(dst []byte, h *header, shared *shape.EventCache) (_ []byte, err error) {
	s.row.Null = false
	if s.header, _, err = h.program.Append(s.header[:0], shared, &s.row); err != nil || s.row.Null {
		return appendNullHeader(dst, h.name), err
	}
	return appendHeader(dst, h.name, s.header), nil
}

// keepHeaders replaces the buffer s.headers with its argument, and returns the new bytes at the
// end. The argument must be s.headers with one record's headers appended.
func (s *scratch) keepHeaders(extended []byte) []byte {
	start := len(s.headers)
	s.headers = extended
	return slices.Clip(extended[start:])
}

func appendNullHeader(dst []byte, name string) []byte {
	return binary.AppendVarint(appendName(dst, name), -1)
}

func appendName(dst []byte, name string) []byte {
	return append(binary.AppendVarint(dst, int64(len(name))), name...)
}

func appendHeader[V string | []byte](dst []byte, name string, value V) []byte {
	dst = appendName(dst, name)
	dst = binary.AppendVarint(dst, int64(len(value)))
	return append(dst, value...)
}

// prependHeader appends an encoded header list to dst. The list starts with the given header,
// followed by the already encoded headers in the last argument.
func prependHeader(dst []byte, name string, value, others []byte) []byte {
	count, n := binary.Varint(others)
	dst = binary.AppendVarint(dst, count+1)
	dst = appendHeader(dst, name, value)
	return append(dst, others[n:]...)
}

// MessageIDHeader is the name of the header that [Record.MessageID] returns.
const MessageIDHeader = "cdcd.message.id"

// AllHeaders iterates over the names and values of r's headers. A null value is nil. The slices
// point into r.Headers.
func (r *Record) AllHeaders(yield func(name, value []byte) bool) {
	_, at := binary.Varint(r.Headers)
	for rest := r.Headers[at:]; len(rest) > 0; {
		var name, value []byte
		name, rest = cutBytes(rest)
		if value, rest = cutBytes(rest); !yield(name, value) {
			return
		}
	}
}

// cutBytes splits b after its first length-prefixed header name or value.
func cutBytes(b []byte) (field, rest []byte) {
	length, n := binary.Varint(b)
	if length < 0 {
		return nil, b[n:]
	}
	return b[n:][:length], b[n:][length:]
}

// MessageID returns the id by which a sink recognizes a replayed record, or nil if r has none.
func (r *Record) MessageID() []byte {
	for name, value := range r.AllHeaders {
		if string(name) == MessageIDHeader {
			return value
		}
	}
	return nil
}

// SetMessageID makes id the first header of record i, unless id is nil. It removes other headers of
// that name, so that a transform or a row value cannot make a sink skip a record.
func (b *Batch) SetMessageID(i int, id []byte) {
	r, s := &b.Records[i], &b.scratch
	count, at := binary.Varint(r.Headers)
	for at < len(r.Headers) {
		name, rest := cutBytes(r.Headers[at:])
		_, rest = cutBytes(rest)
		if string(name) == MessageIDHeader {
			_, first := binary.Varint(r.Headers)
			count--
			r.Headers = s.keepHeaders(append(append(binary.AppendVarint(s.headers, count), r.Headers[first:at]...), rest...))
		}
		at = len(r.Headers) - len(rest)
	}
	if id != nil {
		r.Headers = s.keepHeaders(prependHeader(s.headers, MessageIDHeader, id, r.Headers))
	}
}
