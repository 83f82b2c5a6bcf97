package contract

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"

	"cdcd/internal/base/panics"
)

// CheckEdit checks that each contract of next is fully compatible with the contract of old that has
// the same topic. Contracts may be added and removed. Both lists must come from [Parse]. The error
// joins one [*Error] for each incompatible contract.
func CheckEdit(old, next []*Contract) error {
	var errs []error
	for _, c := range next {
		i := indexOfTopic(old, c.Topic)
		if i < 0 {
			continue
		}
		e := editChecker{topic: c.Topic, suggestion: nextTopic(c.Topic)}
		for indexOfTopic(old, e.suggestion) >= 0 || indexOfTopic(next, e.suggestion) >= 0 {
			e.suggestion = nextTopic(e.suggestion)
		}
		errs = append(errs, e.checkContract(old[i], c))
	}
	return errors.Join(errs...)
}

func indexOfTopic(contracts []*Contract, topic string) int {
	return slices.IndexFunc(contracts, func(c *Contract) bool { return c.Topic == topic })
}

var topicVersion = regexp.MustCompile(`^(.*[._-][vV])(\d{1,9})$`)

// nextTopic returns the name of a topic's next version.
func nextTopic(topic string) string {
	m := topicVersion.FindStringSubmatch(topic)
	if m == nil {
		return topic + ".v2"
	}
	version, _ := strconv.Atoi(m[2])
	return m[1] + strconv.Itoa(version+1)
}

type editChecker struct{ topic, suggestion string }

func (e editChecker) reject(at position, format string, args ...any) {
	at.fail("incompatible edit of contract %s: %s; keep the contract, and add the new version with topic: %s", e.topic, fmt.Sprintf(format, args...), e.suggestion)
}

func (e editChecker) checkContract(old, next *Contract) (err error) {
	defer panics.RecoverAbort(&err)
	switch {
	case (old.Sources[0].Name == "") != (next.Sources[0].Name == ""):
		e.reject(next.node.positionOf("tables"), "table and tables have different schemas")
	case !slices.Equal(old.Key, next.Key):
		e.reject(next.node.positionOf("key"), "the key changed")
	case old.Stream != next.Stream:
		e.reject(next.node.positionOf("kind"), "kind changed")
	case old.DecimalStrings != next.DecimalStrings && slices.ContainsFunc(old.Sources, (*Source).publishesDecimal):
		e.reject(next.node.positionOf("decimals"), "decimals changed")
	}
	for i, s := range old.Sources {
		if i >= len(next.Sources) || next.Sources[i].Name != s.Name {
			e.reject(next.node.positionOf("tables"), "the item %s of tables was removed or moved (a new item must be last)", s.Name)
		}
		e.checkSource(s, next.Sources[i])
	}
	return nil
}

func (s *Source) publishesDecimal() bool {
	return slices.ContainsFunc(s.Fields, func(f Field) bool { return f.Type.Kind == Decimal && !f.Hidden })
}

func (e editChecker) checkSource(old, next *Source) {
	if !old.Where.equal(next.Where) {
		e.reject(next.node.positionOf("where"), "where changed")
	}
	if !slices.EqualFunc(old.Events, next.Events, func(a, b Event) bool { return a.Type == b.Type && a.On == b.On && a.When.equal(b.When) }) {
		e.reject(next.node.positionOf("events"), "events changed")
	}
	var published []string
	for _, f := range old.Fields {
		if !f.Hidden {
			published = append(published, f.Name)
		}
		if !f.Hidden || old.Reads(f.Name) {
			e.checkField(f, next)
		}
	}
	// Protobuf numbers the fields by position.
	for i, f := range next.Fields {
		at := next.fieldNode(i).position
		switch {
		case f.Hidden:
		case len(published) > 0 && f.Name == published[0]:
			published = published[1:]
		case len(published) > 0:
			e.reject(at, "field %s now precedes %s (the order is fixed, and a new field must be last)", f.Name, published[0])
		case !f.Optional:
			e.reject(at, "the new field %s is not optional", f.Name)
		}
	}
}

func (e editChecker) checkField(old Field, next *Source) {
	i := next.fieldIndex(old.Name)
	if i < 0 || (next.Fields[i].Hidden && !old.Hidden) {
		e.reject(next.node.positionOf("fields"), "field %s was removed", old.Name)
	}
	switch f, n := next.Fields[i], next.fieldNode(i); {
	case f.Type != old.Type:
		e.reject(n.positionOf("type"), "the type of field %s changed from %s to %s", f.Name, old.Type, f.Type)
	case f.Optional != old.Optional && !old.Hidden:
		e.reject(n.positionOf("optional"), "optional changed for field %s", f.Name)
	}
}
