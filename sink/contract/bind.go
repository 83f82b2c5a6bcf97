package contract

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"cdcd/internal/problem"
	"cdcd/schema"
)

// The codes of the violations that [Contract.Bind] reports.
const (
	CodeColumnMissing  = "contract-column-missing"
	CodeColumnType     = "contract-column-type"
	CodeColumnNullable = "contract-column-nullable"
	CodeKeyNotUnique   = "contract-key-not-unique"
	CodeTableCase      = "contract-table-case"
)

// Violation is a reason why a contract does not fit a table.
type Violation struct { //nolint:errname // the usual term for a broken contract
	Code    string
	Topic   string
	Field   string // empty if the violation concerns the whole table
	Message string
	Fix     string
}

func (v *Violation) Error() string {
	subject := "contract " + v.Topic
	if v.Field != "" {
		subject += ", field " + v.Field
	}
	return fmt.Sprintf("%s: %s; %s (%s)", subject, v.Message, v.Fix, v.Code)
}

// Problem implements [problem.Typed].
func (v *Violation) Problem() problem.Kind {
	detail := v.Message
	if v.Field != "" {
		detail = "field " + v.Field + ": " + detail
	}
	return problem.Kind{Subject: v.Topic, Detail: detail}
}

// SplitErrors returns the errors that err joins, at any depth. It returns nil if err is nil.
func SplitErrors(err error) (all []error) {
	if joined, ok := err.(interface{ Unwrap() []error }); ok {
		for _, err := range joined.Unwrap() {
			all = append(all, SplitErrors(err)...)
		}
	} else if err != nil {
		all = []error{err}
	}
	return all
}

// Bind returns the index in t.Columns for each field of s, or -1 if the column is absent. The error
// joins a [*Violation] for each reason why t does not fit. Bind recognizes MariaDB's system
// versioning as [schema.Table.RowTimes] does.
func (c *Contract) Bind(s *Source, t *schema.Table) (columns []int, err error) {
	var (
		errs []error
		key  []int
	)
	report := func(code, field, message, fix string) {
		errs = append(errs, &Violation{Code: code, Topic: c.Topic, Field: field, Message: message, Fix: fix})
	}
	if !s.Matches(t.ID) && slices.ContainsFunc(s.Tables, func(id schema.ID) bool { return strings.EqualFold(id.String(), t.ID.String()) }) {
		report(CodeTableCase, "", "the server stores the table name as "+t.ID.String(), "use the same letter case in the contract")
	}
	newTopic := fmt.Sprintf(" (in a new topic, such as %s, if this one is in use)", nextTopic(c.Topic))
	for _, f := range s.Fields {
		i, inKey := f.findColumn(t), slices.Contains(c.Key, f.Name)
		columns = append(columns, i)
		if inKey {
			key = append(key, i)
		}
		if i < 0 {
			if !f.NullIfMissing {
				report(CodeColumnMissing, f.Name, fmt.Sprintf("table %s has no column %s", t.ID, strings.Join(f.From, " or ")), f.missingColumnFix())
			}
			continue
		}
		column := &t.Columns[i]
		name, narrowest := fmt.Sprintf("column %s.%s", t.ID, column.Name), narrowestType(column)
		fix := "change the column's type, or use " + narrowest.String() + newTopic
		switch {
		case !f.Type.holds(column):
			report(CodeColumnType, f.Name, fmt.Sprintf("%s is %s, which cannot be converted to %s without loss", name, column.TypeWithoutLabels(), f.Type), fix)
		case inKey && ((f.Type.Kind == String && narrowest.Scale > 0) || (f.Type.Kind == Bytes && column.Type == schema.TypeBit)):
			report(CodeColumnType, f.Name, fmt.Sprintf("%s is %s, so widening it would change a %s key", name, column.TypeWithoutLabels(), f.Type), fix)
		}
		switch {
		case column.Nullable && inKey:
			report(CodeColumnNullable, f.Name, name+" is nullable, but the field is in the key", "declare the column NOT NULL")
		case column.Nullable && !f.Optional:
			report(CodeColumnNullable, f.Name, name+" is nullable, but the field is required", "declare the column NOT NULL, or set optional: true"+newTopic)
		}
	}
	if !c.Stream && !slices.Contains(key, -1) && findUniqueKey(t, key) == nil {
		report(CodeKeyNotUnique, "", fmt.Sprintf("the key [%s] contains no primary or unique key of table %s", strings.Join(c.Key, ", "), t.ID),
			"add a unique index on its columns, or set kind: stream"+newTopic)
	}
	return columns, errors.Join(errs...)
}

func (f *Field) findColumn(t *schema.Table) int {
	for _, name := range f.From {
		if i := t.Column(name); i >= 0 && !t.Columns[i].Implicit { // a snapshot omits implicit columns
			return i
		}
	}
	return -1
}

func (f *Field) missingColumnFix() string {
	names := strings.Join(f.From, ", ")
	if f.Optional {
		return fmt.Sprintf("write from: [%s, NEW] for a renamed column, or from: [%[1]s, null] for one that is dropped or added later", names)
	}
	return fmt.Sprintf("keep the column, or write from: [%s, NEW] if it is renamed", names)
}

// findUniqueKey returns a primary or unique key whose parts are all among the columns, or nil. An
// index on a prefix qualifies, because values with different prefixes are different.
func findUniqueKey(t *schema.Table, columns []int) []int {
	keys := [][]int{t.Key}
	for _, ix := range t.Indexes {
		if !ix.Unique || ix.Expression {
			continue
		}
		var key []int
		for _, name := range ix.Columns {
			key = append(key, t.Column(name))
		}
		keys = append(keys, key)
	}
	for _, key := range keys {
		key = withoutRowEnd(t, key)
		if len(key) > 0 && !slices.ContainsFunc(key, func(i int) bool { return !slices.Contains(columns, i) }) {
			return key
		}
	}
	return nil
}

// withoutRowEnd removes the ROW END column that MariaDB appends to the keys of a system-versioned
// table. Only current rows are published, and they are unique without it.
func withoutRowEnd(t *schema.Table, key []int) []int {
	times, versioned := t.RowTimes()
	if last := len(key) - 1; versioned && last > 0 && slices.Contains(times[:], key[last]) && t.Columns[key[last]].Scale == 6 {
		return key[:last]
	}
	return key
}
