package hide

import (
	"math"
	"slices"
	"strings"

	"cdcd/internal/base/java"
	"cdcd/internal/hide/helper"
	"cdcd/schema"
)

// Strength orders rules by how much they hide. A truncation to n characters has the strength
// Masked-1-n, and 0 hides nothing.
type Strength int64

// The strengths of the rules that hide a whole value.
const (
	Excluded Strength = math.MaxInt64
	Masked            = Excluded - 1
)

// Rule is a property that excludes, masks or truncates columns.
type Rule struct {
	Property string // without a salt
	Strength Strength
	Columns  *java.Matcher
}

// StepKind is the way in which a transform hides data.
type StepKind uint8

// The kinds of [Step].
const (
	RemovesFields StepKind = iota + 1
	MasksKey
	MasksValue
	DropsRecords
	RoutesRecords // the topic selects the predicates of later steps
)

// Step is a transform that takes part in hiding data.
type Step struct {
	Kind     StepKind
	Property string
	Fields   []string // the masked fields
	// Quotes reports whether the transform's script contains a name.
	Quotes func(name string) bool
}

// Rules are the settings with which a connector hides data. They know no former names.
type Rules struct {
	Columns []Rule
	Include *java.Matcher   // column.include.list
	Steps   map[string]Step // by alias

	// Lists reports whether the database and table lists select a table.
	Lists func(schema.ID) bool
	// Requests reports whether the configuration asks for a table by its literal name.
	Requests func(schema.ID) bool
	// Excluded holds the entries of table.exclude.list that have no wildcard.
	Excluded []*java.Regexp
	// OmitsHelpers is set if the helpers of published tables are withheld too.
	OmitsHelpers bool
}

// Match returns the strongest rule for a column, or the zero Rule. The include list applies only if
// mayOmit is set.
func (r *Rules) Match(n Name, mayOmit bool) (strongest Rule) {
	if n.Column == "" {
		return strongest
	}
	if mayOmit && r.Include != nil && !r.Include.Match(n.String()) {
		return Rule{Property: "column.include.list", Strength: Excluded}
	}
	for _, rule := range r.Columns {
		if rule.Strength > strongest.Strength && matchName(rule.Columns, n) {
			strongest = rule
		}
	}
	return strongest
}

var lineBreaks = strings.NewReplacer("\n", " ", "\r", " ", "\u0085", " ", "\u2028", " ", "\u2029", " ")

// matchName also lets a dot match a line break, with which a name would escape a rule for every table.
func matchName(m *java.Matcher, n Name) bool {
	name := n.String()
	flat := lineBreaks.Replace(name)
	return m.Match(name) || (flat != name && m.Match(flat))
}

// Excludes reports whether table.exclude.list names a table without a wildcard.
func (r *Rules) Excludes(id schema.ID) bool {
	return slices.ContainsFunc(r.Excluded, func(re *java.Regexp) bool {
		matches, err := re.Matches(id.String())
		return matches || err != nil
	})
}

// Withholds reports whether a helper of the given tables is not published, although the lists select it.
func (r *Rules) Withholds(id schema.ID, originals []schema.ID) bool {
	reveals := slices.ContainsFunc(originals, func(o schema.ID) bool { return r.OmitsHelpers || !r.Lists(o) })
	return reveals && r.Lists(id) && !r.Requests(id)
}

// MayBeHelper reports whether a table is named like a helper.
func MayBeHelper(id schema.ID) bool {
	return helper.Originals(id.Name) != nil || helper.MayBeTruncated(id.Name)
}

// IsHelperOf reports whether a table is named like a helper of another.
func IsHelperOf(id, original schema.ID) bool {
	return id.Database == original.Database && helper.IsOf(id.Name, original.Name)
}

// FindOriginals returns the tables of which id may be a helper.
func FindOriginals(id schema.ID, tables []schema.ID) (originals []schema.ID) {
	names, truncated := helper.Originals(id.Name), helper.MayBeTruncated(id.Name)
	for _, t := range tables {
		if (truncated || slices.Contains(names, t.Name)) && IsHelperOf(id, t) {
			originals = append(originals, t)
		}
	}
	return originals
}
