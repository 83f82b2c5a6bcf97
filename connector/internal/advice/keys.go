package advice

import (
	"context"
	"fmt"
	"slices"

	"go.uber.org/zap"

	"cdcd/connector/config"
	"cdcd/event"
	"cdcd/internal/base/message"
	"cdcd/schema"
	"cdcd/sink/format"
)

// maxListedColumns limits the number of column names in a warning about record keys.
const maxListedColumns = 10

// ExamineKeys returns the findings about the record keys of the captured tables.
func ExamineKeys(ctx context.Context, cfg config.Config, tables []*schema.Table) []event.Finding {
	checker, err := NewCompatChecker(ctx, cfg, nil, zap.NewNop())
	if err != nil {
		// The same error is reported later, when the connector starts or Kafka is checked.
		return nil
	}
	return checker.keyFindings(tables...)
}

// keyFindings returns warnings about columns that can give one row two different record keys,
// or two rows the same record key, and about unknown labels. There is one warning for each cause.
func (f *CompatChecker) keyFindings(tables ...*schema.Table) (found []event.Finding) {
	var snapshot, text, adjusted, defaults, labels []string
	for _, t := range tables {
		if t != nil && f.capture(t.ID) {
			h := f.keyHazards(t)
			snapshot, text, adjusted = appendColumnNames(snapshot, t, h.Snapshot), appendColumnNames(text, t, h.Text), appendColumnNames(adjusted, t, h.Adjusted)
			defaults = appendColumnNames(defaults, t, h.HexDefault)
			for i := range t.Columns {
				if t.Columns[i].UnknownLabels {
					labels = appendColumnNames(labels, t, []int{i})
				}
			}
		}
	}
	add := func(columns []string, problem, fix string) {
		if len(columns) == 0 {
			return
		}
		slices.Sort(columns)
		found = append(found, event.Finding{Text: problem + ": " + message.List(columns, maxListedColumns), Fix: fix})
	}
	const twoKeys = "a row can have one key in a snapshot and another in the stream, because of these key columns"
	add(snapshot, twoKeys, "set cdcd.snapshot.keys.as.streamed=true")
	add(text, twoKeys, "choose other key columns in message.key.columns, or in the transform that sets the record key")
	add(adjusted, "two rows can have the same key, because years below 100 are written as 1970 to 2069 in these key columns",
		"set enable.time.adjuster=false if these columns can hold such years")
	add(defaults, "the connector encodes record keys as cdcd 0.2 did, so the default value of these columns is published in hex instead of as text",
		"set cdcd.key.compatibility=debezium; existing keys may then change or move to other partitions")
	add(labels, "cannot read the real ENUM or SET labels of these columns; streamed changes have ? for each four-byte character, or stop the connector if the column is in a key",
		"if the connector stops, run the commands in its error; otherwise restart it when it has caught up, "+
			"or before MySQL 8.0 repeat the column's definition in ALTER TABLE ... MODIFY; then run cdcd verify --repair")
	return found
}

func (f *CompatChecker) keyHazards(t *schema.Table) format.KeyHazards {
	var added []int
	if f.transforms.KeysFromValues() {
		r, _ := f.describeRecords(t)
		added = r.keyColumns
	}
	return f.records.Encoder.KeyHazards(t, added)
}

// warnKeys logs the record key warnings that apply to a table's new definition but not to its
// old one. The old definition is nil for a new table.
func (f *CompatChecker) warnKeys(before, now *schema.Table) {
	found := f.keyFindings(now)
	if len(found) == 0 {
		return
	}
	known := f.keyFindings(before)
	for _, finding := range found {
		if !slices.Contains(known, finding) {
			f.log.Warn(finding.Text, zap.String("fix", finding.Fix))
		}
	}
}

func appendColumnNames(names []string, t *schema.Table, columns []int) []string {
	for _, i := range columns {
		names = append(names, fmt.Sprintf("%s.%s (%s)", t.ID, t.Columns[i].Name, t.Columns[i].TypeText))
	}
	return names
}
