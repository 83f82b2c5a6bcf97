package java

import (
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"unicode/utf8"

	"cdcd/internal/problem"
)

// Limits of one regular expression.
const (
	maxRepeat  = 1000
	maxNesting = 1000
	maxRanges  = 4 << 20 // character ranges in all classes and literals
)

// rangesPerInstruction is the number of character ranges that count as one instruction when a
// pattern's compiled size is estimated. A large class such as \pL thus counts as many
// instructions.
const rangesPerInstruction = 16

// translation is a Java pattern rewritten for Go's regexp package and for regexp2. Character
// classes and case-insensitive letters are expanded to explicit sets, so the result does not
// depend on how those packages define flags and classes.
type translation struct {
	linear, backtracking string
	traits
	groups []captureGroup
	size   int // estimated number of compiled instructions
	// compileCost is a penalty for a pattern that is slow to compile. It is measured in
	// instructions and counts toward the size limit. regexp2's compile time is quadratic in the
	// number of quantifiers.
	compileCost int
}

// traits are the features of a pattern that decide whether Go's regexp package can match it, or
// the backtracking engine is needed.
type traits struct {
	needsBacktracking  bool // has a lookaround, atomic group, possessive quantifier or back-reference
	hasLineAnchor      bool // has ^ or $ in multiline mode
	hasInputEnd        bool // has $ or \Z, which in Java also match before a final newline
	hasInnerInputEnd   bool // has $ or \Z before the end of the pattern
	hasLineStart       bool // has (?m)^, which in Java does not match empty input
	hasWordBoundary    bool
	hasFoldedReference bool // has a back-reference that ignores ASCII case only
	hasEmptyLoop       bool // has a repetition whose body can match the empty string
	matchesEmpty       bool
}

type regexpFlags struct {
	ignoreCase, multiline, dotAll bool
	unicodeCase                   bool // ignoreCase also applies to non-ASCII letters
}

// fragment describes a part of the pattern that has been translated.
type fragment struct {
	size     int  // estimated number of compiled instructions
	nullable bool // the fragment can match the empty string
	// earlyEmpty is set if the fragment may match the empty string only at some positions, like
	// (^|a), or may try the empty match first, like a*?. Java repeats such a fragment
	// differently: it stops at an empty match, even below the minimum count.
	earlyEmpty bool
}

// regexpParser translates a Java pattern to the syntax of Go's regexp package and of regexp2,
// in one pass.
// Source: java.util.regex.Pattern.
type regexpParser struct {
	rest                 string
	flags                regexpFlags
	linear, backtracking strings.Builder
	traits
	groups        []captureGroup
	references    []int // numbers of the groups that back-references refer to
	inLookbehind  bool
	depth, ranges int
	quantifiers   int
}

func translatePattern(pattern string, flags regexpFlags) (*translation, error) {
	if !utf8.ValidString(pattern) {
		return nil, errors.New("invalid UTF-8")
	}
	p := &regexpParser{rest: expandQuotes(pattern), flags: flags}
	f, err := p.parseAlternatives()
	if err != nil {
		return nil, err
	}
	if p.rest != "" {
		return nil, errors.New("unexpected )")
	}
	for _, group := range p.references {
		if err := checkGroupReference(p.groups, group); err != nil {
			return nil, err
		}
	}
	p.matchesEmpty = f.nullable
	cost := 0
	if p.needsBacktracking || p.hasLineAnchor || p.hasInputEnd || p.hasWordBoundary {
		cost = p.quantifiers * p.quantifiers / 100
	}
	return &translation{
		linear: p.linear.String(), backtracking: p.backtracking.String(),
		traits: p.traits, groups: p.groups, size: max(f.size, p.ranges/rangesPerInstruction), compileCost: cost,
	}, nil
}

func (p *regexpParser) accept(prefix string) (found bool) {
	p.rest, found = strings.CutPrefix(p.rest, prefix)
	return found
}

func (p *regexpParser) next() rune {
	r, size := utf8.DecodeRuneInString(p.rest)
	p.rest = p.rest[size:]
	return r
}

func (p *regexpParser) emit(text string) {
	p.linear.WriteString(text)
	p.backtracking.WriteString(text)
}

func (p *regexpParser) enterNested() error {
	if p.depth++; p.depth > maxNesting {
		return errors.New("expression nests too deeply")
	}
	return nil
}

func (p *regexpParser) leaveNested() { p.depth-- }

// countRanges returns an error once the pattern has more than maxRanges character ranges. This
// limits the work during parsing, because the other size limits are checked only afterwards.
func (p *regexpParser) countRanges(set runeSet) error {
	if p.ranges += len(set); p.ranges > maxRanges {
		return fmt.Errorf("expression too large: it contains more than %d character ranges; use fewer or smaller character classes", maxRanges)
	}
	return nil
}

func (p *regexpParser) parseAlternatives() (fragment, error) {
	firstGroup := len(p.groups)
	all, err := p.parseSequence()
	branches := false
	for err == nil && p.accept("|") {
		p.emit("|")
		var f fragment
		f, err = p.parseSequence()
		all = fragment{all.size + f.size + 1, all.nullable || f.nullable, all.earlyEmpty || f.earlyEmpty || all.nullable}
		branches = true
	}
	if branches {
		p.markGroups(firstGroup, groupOptional)
	}
	return all, err
}

func (p *regexpParser) parseSequence() (fragment, error) {
	all := fragment{nullable: true}
	for p.rest != "" && p.rest[0] != '|' && p.rest[0] != ')' {
		if found, err := p.parseFlags(')'); err != nil {
			return all, err
		} else if found {
			continue
		}
		start := atomStart{firstGroup: len(p.groups), isGroup: p.rest[0] == '(', captures: p.atCaptureGroup()}
		f, err := p.parseAtom()
		if err == nil && p.atQuantifier() {
			f, err = p.parseQuantifier(f, start)
		}
		if err != nil {
			return all, err
		}
		all = fragment{all.size + f.size, all.nullable && f.nullable, all.earlyEmpty || f.earlyEmpty}
	}
	return all, nil
}

// parseAtom translates one character, class, group, anchor or back-reference. It writes the
// result as a single unit, so that a following quantifier applies to all of it.
func (p *regexpParser) parseAtom() (fragment, error) {
	switch {
	case p.atQuantifier():
		return fragment{}, fmt.Errorf("%c has nothing to repeat", p.rest[0])
	case p.rest[0] == '(':
		return p.parseGroup()
	case strings.HasPrefix(p.rest, `\b{g}`):
		return fragment{}, errors.New(`\b{g} is not supported`)
	case len(p.rest) > 1 && p.rest[0] == '\\' && strings.IndexByte("k123456789", p.rest[1]) >= 0:
		return p.parseBackReference()
	}
	if linear, backtracking := p.parseAnchor(); linear != "" {
		p.linear.WriteString("(?:" + linear + ")")
		p.backtracking.WriteString("(?:" + backtracking + ")")
		return fragment{size: 1 + len(backtracking)/16, nullable: true, earlyEmpty: true}, nil
	}
	set, err := p.parseSet()
	if err != nil {
		return fragment{}, err
	}
	set = set.normalize()
	p.emit(set.pattern())
	return fragment{size: 1 + len(set)/rangesPerInstruction}, nil
}

// parseSet reads an atom that matches one character.
func (p *regexpParser) parseSet() (runeSet, error) {
	switch {
	case p.accept("["):
		return p.parseClass()
	case p.accept("."):
		var excluded runeSet
		if !p.flags.dotAll {
			for _, r := range lineTerminators {
				excluded = append(excluded, runeRange{r, r})
			}
		}
		return excluded.complement(), nil
	}
	if set, ok, err := p.parseNamedClass(); ok {
		return set, err
	}
	r, err := p.parseCharacter()
	return p.foldCase(runeRange{r, r}), err
}

// These regexp2 patterns emulate Java's ^, $ and \b. They treat \r\n as one line break. A
// combining mark after a letter or digit counts as part of the word.
const (
	lineBreak = `[\r\x85\u2028\u2029]|(?<!\r)\n`
	inputEnd  = `(?=(?:\r\n|` + lineBreak + `)?\z)`
	lineEnd   = `(?=\z|` + lineBreak + `)`
	lineStart = `(?!\z)(?:\A|(?<=[\n\x85\u2028\u2029])|(?<=\r)(?!\n))`

	wordBefore = `[0-9A-Z_a-z]|[\p{L}\p{Nd}]\p{Mn}+`
	wordAfter  = `[0-9A-Z_a-z]|\p{Mn}(?<=[\p{L}\p{Nd}]\p{Mn}+)`
	wordEdge   = `(?<=` + wordBefore + `)(?!` + wordAfter + `)|(?<!` + wordBefore + `)(?=` + wordAfter + `)`
)

// parseAnchor reads an anchor such as ^ or \b, if one comes next. It returns one translation
// for Go's regexp package and one for regexp2. The Go translation is correct only if
// [Regexp.isLinear] is true for the input.
func (p *regexpParser) parseAnchor() (linear, backtracking string) {
	switch {
	case p.flags.multiline && p.accept("^"):
		p.hasLineAnchor, p.hasLineStart = true, true
		return `\A`, lineStart
	case p.flags.multiline && p.accept("$"):
		p.hasLineAnchor = true
		return `\z`, lineEnd
	case p.accept("^"), p.accept(`\A`):
		return `\A`, `\A`
	case p.accept("$"), p.accept(`\Z`):
		p.hasInputEnd, p.hasInnerInputEnd = true, p.hasInnerInputEnd || p.rest != ""
		return `\z`, inputEnd
	case p.accept(`\z`):
		return `\z`, `\z`
	case p.accept(`\b`):
		p.hasWordBoundary = true
		return `\b`, wordEdge
	case p.accept(`\B`):
		p.hasWordBoundary = true
		return `\B`, `(?!` + wordEdge + `)`
	}
	return "", ""
}

// atQuantifier reports whether a quantifier comes next. A "{" that is not followed by a digit
// is a literal: Java rejects it, but cdcd 0.2 accepted it.
func (p *regexpParser) atQuantifier() bool {
	return (p.rest != "" && strings.IndexByte("?*+", p.rest[0]) >= 0) ||
		(len(p.rest) > 1 && p.rest[0] == '{' && isDigit(rune(p.rest[1])))
}

const unbounded = -1

var repeatCount = regexp.MustCompile(`\A\{(\d+)(,?)(\d*)\}`)

func (p *regexpParser) parseRepeatCount() (least, most int, err error) {
	switch {
	case p.accept("?"):
		return 0, 1, nil
	case p.accept("*"):
		return 0, unbounded, nil
	case p.accept("+"):
		return 1, unbounded, nil
	}
	m := repeatCount.FindStringSubmatch(p.rest)
	if m == nil {
		return 0, 0, ErrOpenRepetition
	}
	p.accept(m[0])
	least, _ = strconv.Atoi(m[1]) // an overflow gives MaxInt, which is rejected below
	most, _ = strconv.Atoi(m[3])
	switch {
	case m[2] == "":
		most = least
	case m[3] == "":
		most = unbounded
	}
	if max(least, most) > maxRepeat || (most != unbounded && most < least) {
		return 0, 0, errors.New("invalid repeat count")
	}
	return least, most, nil
}

// atomStart describes an atom, such as a character or a group, for parseQuantifier. It is
// filled in before the atom is parsed.
type atomStart struct {
	firstGroup        int // index in regexpParser.groups of the element's first group
	isGroup, captures bool
}

// mergeBarrier is a no-op assertion that is inserted between nested repetitions. Without it,
// regexp2 would merge them and change the meaning of patterns such as (?:a++)? and (?:a{2,4})+.
const mergeBarrier = `(?!\z.)`

// parseQuantifier translates the quantifier, such as * or {2,4}, that follows the given
// fragment.
func (p *regexpParser) parseQuantifier(body fragment, start atomStart) (fragment, error) {
	firstGroup := start.firstGroup
	least, most, err := p.parseRepeatCount()
	if err != nil {
		return body, err
	}
	p.quantifiers++
	loops := most == unbounded || most > 1
	switch {
	case p.inLookbehind && most == unbounded:
		return body, errors.New("a lookbehind needs a maximum length; write {0,100} instead of *")
	case least > 1 && body.nullable && body.earlyEmpty:
		return body, errors.New("a minimum count above 1, such as {2}, is not supported on this group, which can match the empty string; write the group several times instead")
	case most == unbounded:
		p.emit(fmt.Sprintf("{%d,}", least))
	default:
		p.emit(fmt.Sprintf("{%d,%d}", least, most))
	}
	switch {
	case p.accept("?"):
		p.emit("?")
		body.earlyEmpty = body.earlyEmpty || body.nullable || least == 0
	case p.accept("+"):
		// Java never backtracks into an earlier iteration to reach the minimum count. The
		// regexp2 library does, so the results could differ.
		if start.isGroup && least > 1 {
			return body, errors.New("a possessive minimum count above 1, as in (ab){2}+, is not supported on a group; write (?>...) around the group")
		}
		p.emit("+" + mergeBarrier)
		// A possessive repetition matches the empty string only at some positions: a*+ does so
		// only if no "a" follows.
		body.earlyEmpty = body.earlyEmpty || body.nullable || least == 0
		err = p.makeAtomic(firstGroup)
	}
	if least == 0 {
		p.markGroups(firstGroup, groupOptional)
	}
	if loops {
		p.hasEmptyLoop = p.hasEmptyLoop || body.nullable
		// groupInLoop forbids back-references to a group. In ((a)b)*, only the inner group gets
		// this mark. If the outer group can be empty, it is marked too, because Java may
		// discard an empty capture.
		if start.captures && !body.nullable {
			firstGroup++
		}
		p.markGroups(firstGroup, groupInLoop)
	}
	const tooLarge = 1 << 30 // above every size limit; capping at it avoids overflow
	size := min(body.size*max(least, most, 1)+max(most-least, 1), tooLarge)
	return fragment{size, body.nullable || least == 0, body.earlyEmpty}, err
}

// ErrOpenRepetition means that a "{" starts no valid repetition. Its advice is for [ParseMatcher].
var ErrOpenRepetition = problem.New("config.repetition", `repetition is not closed; in a comma-separated list, write {n\,m} for {n,m}`)
