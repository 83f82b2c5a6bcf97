package impact

import (
	"errors"
	"fmt"
	"slices"

	"cdcd/connector/layout"
	"cdcd/sink/shape"
	"cdcd/sink/transform"
)

// description holds the change topics of one table version.
type description struct {
	*version
	layout.Records

	topics   []string
	fields   map[transform.FieldUse]bool // merged from all kinds of records
	failures []Finding
	isNew    bool // the migration creates the topics, so they have no consumers yet
	// working is the last description of the table whose inserts produce records, or nil. Later versions are
	// compared with it.
	working *description
}

func (c *connector) describe(v *version) *description {
	d := &description{version: v, fields: map[transform.FieldUse]bool{}}
	records, err := c.describer.Describe(v.Table)
	if err != nil {
		d.addFailure(err)
	} else {
		d.Records, d.working = *records, d
	}
	for _, kind := range d.Kinds {
		for _, err := range kind.Errors {
			d.addFailure(err)
		}
		if kind.Incomplete {
			d.failures = append(d.failures, Finding{Code: transformUnchecked, Message: fmt.Sprintf("table %s: the transforms have too many branches to check", v.ID)})
		}
		for use, exists := range kind.Fields {
			d.fields[use] = d.fields[use] || exists
		}
		for _, b := range kind.Branches {
			if !slices.Contains(d.topics, topicName(b)) {
				d.topics = append(d.topics, topicName(b))
			}
		}
	}
	if len(d.failures) > 0 {
		if err == nil && len(d.Kinds[0].Branches) == 0 {
			d.working = nil
		}
		d.topics = slices.Concat(d.topics, c.topicsOf(v.ID), []string{""})[:max(1, len(d.topics))]
		d.failures = forTopics(v.ID, d.topics[:1], d.failures...)
	}
	return d
}

func topicName(b transform.Branch) string {
	if b.RowTopic {
		return ""
	}
	return b.Topic
}

func (d *description) addFailure(err error) {
	f := Finding{Code: encodingFails, Message: fmt.Sprintf("table %s: %v", d.ID, err), Stops: true}
	if _, ok := errors.AsType[*transform.StepError](err); ok {
		f.Code = transformFails
	}
	d.failures = append(d.failures, f)
}

// field returns the field of column i before the transforms. Its schema is nil if the column is excluded.
func (d *description) field(i int) shape.Field {
	row := d.Insert.Value.Field("after")
	for at, part := range row.Parts {
		if c, ok := part.Source.(*shape.Column); ok && c.Index == i {
			return row.Schema.Fields[at]
		}
	}
	return shape.Field{}
}

// publishes reports whether the value of an insert contains column i after the transforms.
func (d *description) publishes(i int) bool {
	var hasField func(s *shape.Schema) bool
	hasField = func(s *shape.Schema) bool { // a converted column is recognized only by its name
		return s != nil && slices.ContainsFunc(s.Fields, func(f shape.Field) bool { return d.namesColumn(f.Name, i) || hasField(f.Schema) })
	}
	return !d.transformsHide(i) && slices.ContainsFunc(d.Kinds[0].Branches, func(b transform.Branch) bool {
		return slices.Contains(layout.Columns(b.Value), i) || hasField(schemaOf(b.Value))
	})
}
