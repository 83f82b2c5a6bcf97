package column

import (
	"bytes"

	"cdcd/event"
	"cdcd/internal/base/largebuf"
)

// Detach drops the cursor's references to a large event after its last row, and copies the row's
// small values. If all large values were converted, the event can then be freed before the row
// is encoded.
func (c *Cursor) Detach(image []event.Value) {
	c.Data, c.documents = nil, nil
	budget := largebuf.Threshold
	for i := range image {
		if v := &image[i]; len(v.Bytes) <= budget {
			v.Bytes, budget = bytes.Clone(v.Bytes), budget-len(v.Bytes)
		}
	}
}

// reserveText replaces the scratch buffer with one that fits the UTF-8 form of b. Earlier values
// keep the previous buffer.
func (c *Cursor) reserveText(from *charset, b []byte) {
	var m largebuf.Meter
	m.Add(b, from.transcode)
	c.scratch = largebuf.Make(m.Capacity())
}

// reserveDocument is like reserveText for a binary JSON document. It ignores a malformed
// document, which the printer reports.
func (c *Cursor) reserveDocument(b []byte) {
	m := jsonMeter{printer: jsonPrinter{mark: plainMark, exact: c.Exact, unclaimed: len(b)}}
	if c.Escapes {
		m.printer.mark = escapedMark
	}
	if m.addValue(b[0], b[1:]) == nil {
		c.scratch = largebuf.Make(m.Capacity())
	}
}

// jsonMeter measures the text of a binary JSON document by printing one small part at a time.
type jsonMeter struct {
	largebuf.Meter
	printer jsonPrinter
}

func (m *jsonMeter) addValue(t byte, b []byte) error {
	j := &m.printer
	switch t {
	case jsonLargeObject, jsonLargeArray: // the small forms have at most 64 KiB
		return m.addContainer(t, b)
	case jsonString:
		s, err := j.readPayload(b)
		m.addString(s)
		return err
	}
	j.dst = j.dst[:0]
	err := j.printValue(t, b)
	m.AddSize(len(j.dst))
	return err
}

func (m *jsonMeter) addString(s []byte) {
	if len(s) == 0 {
		m.AddSize(2 * m.printer.mark.size)
	}
	m.Add(s, func(dst, s []byte) []byte { return m.printer.appendQuoted(dst, s, 0, len(s)) })
}

func (m *jsonMeter) addContainer(t byte, b []byte) error {
	j := &m.printer
	var c jsonContainer
	if j.depth++; j.depth > maxJSONDepth || c.parseHeader(t, b) != nil || j.claimBytes(c.values+c.n*(1+c.width)) != nil {
		return errJSON
	}
	m.AddSize(len("[]") + c.n*len(","))
	if j.exact {
		m.AddSize(2 * c.n) // a space after each comma and colon
	}
	for i := range c.n {
		if err := m.addMember(&c, i); err != nil {
			return err
		}
	}
	j.depth--
	return nil
}

func (m *jsonMeter) addMember(c *jsonContainer, i int) error {
	if c.object {
		start, n := c.keyAt(i)
		if start+n > len(c.b) || m.printer.claimBytes(n) != nil {
			return errJSON
		}
		m.addString(c.b[start : start+n])
		m.AddSize(len(":"))
	}
	t, at := c.valueAt(i)
	if at >= len(c.b) {
		return errJSON
	}
	return m.addValue(t, c.b[at:])
}
