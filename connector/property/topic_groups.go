package property

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// isTopicGroupOption reports whether the property belongs to a topic creation group other than
// the default group.
func (d Definition) isTopicGroupOption() bool { return strings.HasPrefix(d.Name, "topic.creation.<") }

// warnUnlistedTopicGroups warns about the options of groups that topic.creation.groups omits.
func (p *parser) warnUnlistedTopicGroups() {
	if p.v.Wrong("topic.creation.groups") {
		return
	}
	groups := p.v.List("topic.creation.groups")
	for option := range p.v.Under("topic.creation.") {
		name := "topic.creation." + option
		if d, _ := p.v.index.find(name); !d.isTopicGroupOption() || !p.v.Set(name) {
			continue
		}
		if !slices.ContainsFunc(groups, func(g string) bool { return strings.HasPrefix(option, g+".") }) {
			p.warn(name, "has no effect unless topic.creation.groups lists its group, as in Kafka Connect")
		}
	}
}

// checkTopicGroups validates topic.creation.groups.
func checkTopicGroups(value string) error {
	groups := splitList(value)
	if len(groups) > maxTopicGroups {
		return fmt.Errorf("exceeds the limit of %d groups", maxTopicGroups)
	}
	slices.Sort(groups)
	if len(slices.Compact(groups)) < len(groups) {
		return errors.New("a group is listed twice")
	}
	return nil
}
