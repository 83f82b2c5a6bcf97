package differential

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"cdcd/internal/test/env/javatest"
)

// mismatch is a change for which cdcd and the real classes disagree, or a configuration that
// only the real classes refuse.
type mismatch struct {
	*testCase

	javaRefused string // the exception at configuration; the other fields are empty then
	change      change
	input       []javatest.Record // before the transforms
	java, cdcd  []javatest.Record
	javaError   string
	cdcdError   string
}

// difference is an intended kind of mismatch.
type difference struct {
	doc     string // a quotation from docs/reference/differences.md, or from a comment in sink/transform
	matches func(m *mismatch) bool
}

func differences() []difference {
	return slices.Concat([]difference{
		{"digits of FLOAT and DOUBLE", func(m *mismatch) bool { return m.equalAfter(shortenFloats) }},
	}, kafkaDifferences(), timeDifferences(), debeziumDifferences(), expressionDifferences())
}

var differencesComment = regexp.MustCompile(`// Differences from Debezium:\n(//.*\n)+`)

func TestDifferencesAreDocumented(t *testing.T) {
	files, err := filepath.Glob("../../../../sink/transform/*.go")
	if err != nil {
		t.Fatal(err)
	}
	markup := strings.NewReplacer("`", "", "//", "")
	var words []string
	for _, file := range append(files, "../../../../docs/reference/differences.md") {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		if filepath.Ext(file) == ".go" {
			text = differencesComment.Find(text)
		}
		words = append(words, strings.Fields(markup.Replace(string(text)))...)
	}
	doc := strings.Join(words, " ")
	for _, d := range differences() {
		if !strings.Contains(doc, markup.Replace(d.doc)) {
			t.Errorf("docs/reference/differences.md and the comments in sink/transform lack %q", d.doc)
		}
	}
}

// javaFailsWith reports whether only the real classes fail, with an exception that matches.
func (m *mismatch) javaFailsWith(pattern string) bool {
	return m.cdcdError == "" && m.javaError != "" && regexp.MustCompile(pattern).MatchString(m.javaError)
}

// equalAfter reports whether both sides succeed, with records whose descriptions are equal after
// normalize. It also ignores the digits of floats that depend on the Java version.
func (m *mismatch) equalAfter(normalize func(string) string) bool {
	return m.javaRefused+m.javaError+m.cdcdError == "" &&
		shortenFloats(normalize(describe(m.java))) == shortenFloats(normalize(describe(m.cdcd)))
}

var scientificFloat = regexp.MustCompile(`\d\.\d+E-?\d+`)

// shortenFloats removes the extra digit that Java prints before release 19.
func shortenFloats(text string) string {
	return scientificFloat.ReplaceAllStringFunc(text, func(number string) string {
		bits := 64
		if strings.IndexByte(number, 'E') <= len("1.23456789") {
			bits = 32
		}
		f, err := strconv.ParseFloat(number, bits)
		if err != nil {
			return number
		}
		return strconv.FormatFloat(f, 'E', -1, bits)
	})
}

// describe returns a string that is equal only for equal records.
func describe(records []javatest.Record) string {
	var b strings.Builder
	field := func(name string, value []byte) {
		if value == nil {
			fmt.Fprintf(&b, "  %s is null\n", name)
		} else {
			fmt.Fprintf(&b, "  %s: %s\n", name, value)
		}
	}
	for _, r := range records {
		fmt.Fprintf(&b, "topic %s", r.Topic)
		if r.Partition != nil {
			fmt.Fprintf(&b, ", partition %d", *r.Partition)
		}
		if r.Timestamp != nil {
			fmt.Fprintf(&b, ", timestamp %d", *r.Timestamp)
		}
		b.WriteByte('\n')
		field("key", r.Key)
		field("value", r.Value)
		for _, h := range r.Headers {
			field("header "+h.Name, h.Value)
		}
	}
	return b.String()
}

var boilerplate = regexp.MustCompile(`"schema":.*,"payload":|"version":"3.*"query":null|,"ts_us":\d+,"ts_ns":\d+|  header __debezium.context.*\n`)

// summarize describes records without schemas, source blocks and context headers.
func summarize(records []javatest.Record) string {
	return boilerplate.ReplaceAllString(describe(records), "")
}

func (m *mismatch) String() string {
	if m.javaRefused != "" {
		return fmt.Sprintf("%sonly Java refuses the configuration: %s", m.testCase, m.javaRefused)
	}
	head := fmt.Sprintf("%sinput (%c):\n%s", m.testCase, m.change.op, summarize(m.input))
	java, cdcd := describe(m.java), describe(m.cdcd)
	if m.javaError+m.cdcdError != "" {
		return fmt.Sprintf("%sJava: %s\n%scdcd: %s\n%s", head,
			m.javaError, summarize(m.java), m.cdcdError, summarize(m.cdcd))
	}
	at := 0
	for at < min(len(java), len(cdcd)) && java[at] == cdcd[at] {
		at++
	}
	excerpt := func(text string) string { return text[max(0, at-120):min(len(text), at+200)] }
	return fmt.Sprintf("%sJava, %d records: …%s…\ncdcd, %d records: …%s…", head, len(m.java), excerpt(java), len(m.cdcd), excerpt(cdcd))
}
