package format

import (
	"cdcd/sink/shape"
	"cdcd/sink/transform"
)

// tagHeaders returns a record header for each SQL comment tag listed in cdcd.context.headers.
// These headers come after the others, and are omitted if the row's statement does not set the
// tag.
func tagHeaders(names []string) (list []transform.Header) {
	for i, name := range names {
		value := &shape.Node{Schema: shape.Plain(shape.String), Source: shape.EventString(func(e *shape.Event) (string, bool) {
			tag := tagValue(e, i)
			return tag, tag != ""
		})}
		list = append(list, transform.Header{Name: name, Value: value})
	}
	return list
}

// tagValue returns the value of SQL comment tag i, or "" if the event's statement does not set
// it.
func tagValue(e *shape.Event, i int) string {
	if e.Meta.Tags == nil || i >= len(*e.Meta.Tags) {
		return ""
	}
	return (*e.Meta.Tags)[i]
}

// tagMask returns a bit mask of the SQL comment tags that the row's statement sets. There are
// at most 64 tags.
func tagMask(r *shape.Row) (shape.Value, error) {
	v := shape.Value{Kind: shape.Int64}
	if r.Event.Meta.Tags == nil {
		return v, nil
	}
	for i, value := range *r.Event.Meta.Tags {
		if value != "" {
			v.Num |= 1 << i
		}
	}
	return v, nil
}

// appendTags appends the tags whose bits are set in mask.
func appendTags(dst, tags []transform.Header, mask uint64) []transform.Header {
	for i, h := range tags {
		if mask>>i&1 != 0 {
			dst = append(dst, h)
		}
	}
	return dst
}
