package transform

import (
	"fmt"
	"slices"
	"strings"
)

// NewPredicate returns the predicate for a class in
// org.apache.kafka.connect.transforms.predicates.
func NewPredicate(class string, o *Options) (Predicate, error) {
	var p Predicate
	switch class[strings.LastIndexByte(class, '.')+1:] {
	case "TopicNameMatches":
		topic, err := o.patterns.ParseRewrite(o.requiredString("pattern"), "")
		if err != nil {
			o.addError("pattern", "%v", err)
		}
		p = func(r *Record) (matches bool) {
			matches, r.predicateErr = topic.TryMatches(r.Topic)
			return matches
		}
	case "HasHeaderKey":
		name := o.requiredString("name")
		p = func(r *Record) bool {
			return slices.ContainsFunc(r.Headers, func(h Header) bool { return h.Name == name })
		}
	case "RecordIsTombstone":
		p = (*Record).IsTombstone
	default:
		return nil, fmt.Errorf("unknown predicate %q; use TopicNameMatches, HasHeaderKey or RecordIsTombstone from org.apache.kafka.connect.transforms.predicates", class)
	}
	return p, nil
}
