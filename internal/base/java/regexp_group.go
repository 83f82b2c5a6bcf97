package java

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

type captureGroup struct {
	name  string
	state groupState
}

type groupState uint8

const (
	groupClosed     groupState = 1 << iota
	groupOptional              // the pattern can match without this group
	groupInLoop                // the group is inside a repeated group
	groupAtomic                // the group is in a lookahead, atomic group or possessive repetition
	groupUnreliable            // the group is in a lookbehind or negative lookahead
)

func (p *regexpParser) markGroups(first int, state groupState) {
	for i := first; i < len(p.groups); i++ {
		p.groups[i].state |= state
	}
}

// checkGroupReference rejects a reference to a group that might capture different text here
// than in Java. Unlike regexp2, Java keeps the captures inside an atomic construct after
// backtracking past it, and matches a lookbehind from left to right.
func checkGroupReference(groups []captureGroup, number int) error {
	if number > len(groups) {
		return fmt.Errorf("the expression has no group %d", number)
	}
	if number == 0 {
		return nil
	}
	switch s := groups[number-1].state; {
	case s&groupUnreliable != 0:
		return fmt.Errorf("a reference to group %d is not supported: it is in a lookbehind or negative lookahead", number)
	case s&groupAtomic != 0 && s&(groupOptional|groupInLoop) != 0:
		return fmt.Errorf("a reference to group %d is not supported: it is optional or repeated, and in a lookahead, atomic group or possessive repetition", number)
	}
	return nil
}

func groupNumber(groups []captureGroup, name string) (int, error) {
	i := slices.IndexFunc(groups, func(g captureGroup) bool { return g.name == name })
	if i < 0 {
		return 0, fmt.Errorf("the expression has no group %q", name)
	}
	return i + 1, nil
}

func (p *regexpParser) makeAtomic(firstGroup int) error {
	if p.inLookbehind {
		return errors.New("an atomic group or possessive quantifier in a lookbehind is not supported")
	}
	p.needsBacktracking = true
	p.markGroups(firstGroup, groupAtomic)
	return nil
}

var (
	flagGroup      = regexp.MustCompile(`\A\(\?([a-zA-Z]*)(?:-([a-zA-Z]*))?[:)]`)
	namedGroup     = regexp.MustCompile(`\A\(\?P?<(\w+)>`)
	namedReference = regexp.MustCompile(`\A\\k<(\w+)>`)
)

// parseFlags reads and applies inline flags such as "(?i)" or "(?i:", if they come next. The
// end argument is the expected final byte, ')' or ':'.
func (p *regexpParser) parseFlags(end byte) (found bool, err error) {
	if !strings.HasPrefix(p.rest, "(?") {
		return false, nil
	}
	m := flagGroup.FindStringSubmatch(p.rest)
	if len(m) == 0 || m[0][len(m[0])-1] != end {
		return false, nil
	}
	p.accept(m[0])
	for i, letter := range m[1] + m[2] {
		on := i < len(m[1])
		switch letter {
		case 'i':
			p.flags.ignoreCase = on
		case 'm':
			p.flags.multiline = on
		case 's':
			p.flags.dotAll = on
		default:
			return false, fmt.Errorf("flag %c is not supported; the supported flags are i, m and s", letter)
		}
	}
	return true, nil
}

func (p *regexpParser) atCaptureGroup() bool {
	return p.rest[0] == '(' && (!strings.HasPrefix(p.rest, "(?") || namedGroup.MatchString(p.rest))
}

// openGroup reads the opening of a group and returns its kind, such as "(", "(?:" or "(?=",
// without any group name or flags.
func (p *regexpParser) openGroup() (string, error) {
	if p.atCaptureGroup() {
		var group captureGroup
		if m := namedGroup.FindStringSubmatch(p.rest); m != nil {
			group.name = m[1]
			p.accept(m[0])
		} else {
			p.accept("(")
		}
		p.groups = append(p.groups, group)
		return "(", nil
	}
	for _, open := range []string{"(?=", "(?!", "(?<=", "(?<!", "(?>"} {
		if p.accept(open) {
			return open, nil
		}
	}
	found, err := p.parseFlags(':')
	if err == nil && !found {
		err = errors.New("unknown group type after (?")
	}
	return "(?:", err
}

// parseGroup translates a parenthesized group or lookaround.
// Source: Pattern.group0.
func (p *regexpParser) parseGroup() (fragment, error) {
	defer p.leaveNested()
	if err := p.enterNested(); err != nil {
		return fragment{}, err
	}
	flags, inLookbehind, firstGroup, quantifiers := p.flags, p.inLookbehind, len(p.groups), p.quantifiers
	open, err := p.openGroup()
	if err != nil {
		return fragment{}, err
	}
	p.emit(open)
	if open != "(" && open != "(?:" && open != "(?>" {
		p.inLookbehind = strings.HasPrefix(open, "(?<")
	}
	f, err := p.parseAlternatives()
	if err != nil {
		return f, err
	}
	if !p.accept(")") {
		return f, errors.New("missing closing )")
	}
	if open == "(?>" || (open == "(?:" && p.quantifiers > quantifiers && p.atQuantifier()) {
		p.backtracking.WriteString(mergeBarrier)
	}
	p.emit(")")
	p.flags, p.inLookbehind = flags, inLookbehind
	f.size++
	switch open {
	case "(":
		p.groups[firstGroup].state |= groupClosed
	case "(?>":
		f.earlyEmpty = f.earlyEmpty || f.nullable
		err = p.makeAtomic(firstGroup)
	case "(?=":
		p.needsBacktracking, f.nullable, f.earlyEmpty = true, true, true
		p.markGroups(firstGroup, groupAtomic)
	case "(?!", "(?<=", "(?<!":
		p.needsBacktracking, f.nullable, f.earlyEmpty = true, true, true
		p.markGroups(firstGroup, groupUnreliable)
	}
	return f, err
}

// parseBackReference translates a back-reference such as \1 or \k<name>.
// Source: Pattern.ref.
func (p *regexpParser) parseBackReference() (f fragment, err error) {
	var number int
	if m := namedReference.FindStringSubmatch(p.rest); m != nil {
		p.accept(m[0])
		if number, err = groupNumber(p.groups, m[1]); err != nil {
			return f, err
		}
	} else if number, p.rest = cutGroupNumber(p.rest[1:], len(p.groups)); number < 0 {
		return f, errors.New(`\k needs a group name in angle brackets`)
	}
	switch {
	case number > len(p.groups) || p.groups[number-1].state&groupClosed == 0:
		return f, fmt.Errorf("a back-reference to group %d is supported only after that group", number)
	case p.groups[number-1].state&groupInLoop != 0:
		return f, fmt.Errorf("a back-reference to group %d is not supported: the group is inside a repeated group, or repeats the empty string", number)
	case p.inLookbehind:
		return f, errors.New("a back-reference in a lookbehind is not supported")
	}
	p.references, p.needsBacktracking = append(p.references, number), true
	flag := ""
	if p.flags.ignoreCase {
		flag, p.hasFoldedReference = "i", !p.flags.unicodeCase
	}
	p.emit(fmt.Sprintf(`(?%s:\k<%d>)`, flag, number))
	return fragment{size: 1, nullable: true, earlyEmpty: true}, nil
}

// cutGroupNumber reads a group number. It always consumes the first digit, and consumes further
// digits only while the number does not exceed the count of groups. It returns -1 if text does
// not start with a digit.
func cutGroupNumber(text string, groups int) (number int, rest string) {
	if text == "" || !isDigit(rune(text[0])) {
		return -1, text
	}
	number, rest = int(text[0]-'0'), text[1:]
	for rest != "" && isDigit(rune(rest[0])) && number*10+int(rest[0]-'0') <= groups {
		number, rest = number*10+int(rest[0]-'0'), rest[1:]
	}
	return number, rest
}
