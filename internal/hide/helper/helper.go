package helper

import (
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"
)

// maxName is the length to which the tools truncate a name.
const maxName = 64

// forms match helper names. The group is the original's name.
var forms = []*regexp.Regexp{
	regexp.MustCompile(`(?s)^_(.+)_(?:new|old|gho|ghc|ghk|del|chkpnt)$`),
	regexp.MustCompile(`(?s)^_(.+?)_(?:\d{14}_del|(?:\d{14}_)?rev_del|old_\d{8}_\d{6})$`),
	regexp.MustCompile(`(?s)^(?:lhmn|lhma(?:_\d+){7}|__osc_(?:new|old|chg)|__oak|__arc)_(.+)$`),
}

// Originals returns the names of the tables of which name may be a helper. The list is incomplete if
// the name [MayBeTruncated].
func Originals(name string) (originals []string) {
	if !strings.HasPrefix(name, "_") && !strings.HasPrefix(name, "lhm") {
		return nil
	}
	for _, form := range forms {
		if m := form.FindStringSubmatch(name); m != nil {
			originals = append(originals, trimUnderscores(m[1])...)
		}
	}
	return originals
}

// trimUnderscores returns name with each number of its leading underscores. pt-online-schema-change
// adds them until a name is unused.
func trimUnderscores(name string) (names []string) {
	for more := true; more && name != ""; name, more = strings.CutPrefix(name, "_") {
		names = append(names, name)
	}
	return names
}

// MayBeTruncated reports whether name may be that of a helper which a tool has shortened.
func MayBeTruncated(name string) bool {
	return (len(name) == maxName || utf8.RuneCountInString(name) == maxName) && (name[0] == '_' || Originals(name) != nil)
}

// IsOf reports whether a tool may give name to a helper of the table original.
func IsOf(name, original string) bool {
	if !MayBeTruncated(name) {
		return slices.Contains(Originals(name), original)
	}
	return name != original && slices.ContainsFunc(append(Originals(name), trimUnderscores(name[1:])...), func(start string) bool {
		return strings.HasPrefix(original+"_new", start) || strings.HasPrefix(original+"_old", start)
	})
}
