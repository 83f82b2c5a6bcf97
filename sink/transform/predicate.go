package transform

import (
	"fmt"
	"slices"
	"strings"
)

// NewPredicate returns the predicate of a class of Kafka Connect.
// Source: org.apache.kafka.connect.transforms.predicates.
func NewPredicate(class string, o *Options) (Predicate, error) {
	var p Predicate
	switch class[strings.LastIndexByte(class, '.')+1:] {
	case "TopicNameMatches":
		topic, err := o.patterns.ParseRewrite(o.required("pattern"), "")
		if err != nil {
			o.fail("pattern", "%v", err)
		}
		p = func(r *Record) (matches bool) {
			matches, r.predicateErr = topic.TryMatches(r.Topic)
			return matches
		}
	case "HasHeaderKey":
		name := o.required("name")
		p = func(r *Record) bool {
			return slices.ContainsFunc(r.Headers, func(h Header) bool { return h.Name == name })
		}
	case "RecordIsTombstone":
		p = (*Record).IsTombstone
	default:
		return nil, fmt.Errorf("%q is not known: TopicNameMatches, HasHeaderKey and RecordIsTombstone of org.apache.kafka.connect.transforms.predicates are", class)
	}
	return p, nil
}
