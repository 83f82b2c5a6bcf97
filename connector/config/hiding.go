package config

import (
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"cdcd/connector/property"
	"cdcd/internal/hide"
	"cdcd/schema"
)

// parseHiding collects the settings that hide data. The other parsers report their errors.
func (p *parser) parseHiding(c *Config) hide.Rules {
	f := c.Filter
	r := hide.Rules{Columns: p.listColumnRules(), Include: f.columns.include, Steps: p.listHidingSteps(), Lists: f.WithoutContracts().selects}
	literal := contractTables{literalNames(f.tables.include.Idle(nil))}
	r.Requests = func(id schema.ID) bool { return f.Signals(id) || f.HasContract(id) || literal.hasTable(id) }
	for _, entry := range f.tables.exclude.Items() {
		if !wildcard.MatchString(entry.Pattern()) {
			r.Excluded = append(r.Excluded, entry)
		}
	}
	hides := len(r.Columns)+len(r.Steps)+len(c.Snapshot.Selects)+p.countTransforms("EventRouter") > 0 || r.Include != nil
	r.OmitsHelpers = hides || p.v.Choice("cdcd.helper.tables") == "exclude"
	return r
}

var wildcard = regexp.MustCompile(`[*+{\[]|\\[dw]`)

func (p *parser) listColumnRules() (rules []hide.Rule) {
	for _, rest := range slices.Sorted(maps.Keys(p.v.Under("column."))) {
		rule := hide.Rule{Property: property.PublicName("column." + rest)}
		switch length, truncates := strings.CutPrefix(rest, "truncate.to."); {
		case truncates:
			n, _ := strconv.Atoi(strings.TrimSuffix(length, ".chars"))
			rule.Strength = hide.Masked - 1 - hide.Strength(n)
		case strings.HasPrefix(rest, "mask."):
			rule.Strength = hide.Masked
		case rest == "exclude.list":
			rule.Strength = hide.Excluded
		default:
			continue
		}
		if rule.Columns = p.v.Matcher("column." + rest); rule.Columns != nil {
			rules = append(rules, rule)
		}
	}
	return rules
}

// listHidingSteps returns the transforms that can mask or drop data, and the routers that precede one.
func (p *parser) listHidingSteps() map[string]hide.Step {
	steps := map[string]hide.Step{}
	for _, alias := range slices.Backward(p.v.List("transforms")) {
		if s := p.describeStep("transforms." + alias); s.Kind != 0 && (s.Kind != hide.RoutesRecords || len(steps) > 0) {
			steps[alias] = s
		}
	}
	return steps
}

func (p *parser) describeStep(name string) hide.Step {
	option := func(option string) string { return strings.TrimSpace(p.v.Text(name + "." + option)) }
	class, script := option("type"), option("condition")
	s := hide.Step{Property: name, Quotes: func(name string) bool {
		return regexp.MustCompile(`['"./|(]` + regexp.QuoteMeta(strings.ToValidUTF8(name, "")) + `['"/|)$]`).MatchString(script)
	}}
	switch simpleClassName(class) {
	case "MaskField$Key":
		s.Kind = hide.MasksKey
	case "MaskField$Value":
		s.Kind = hide.MasksValue
	case "Filter":
		s.Kind = hide.DropsRecords
	case "ContentBasedRouter":
		s.Kind = hide.RoutesRecords
	case "ReplaceField$Key", "ReplaceField$Value":
		if option("exclude")+option("include")+option("blacklist")+option("whitelist") != "" {
			s.Kind = hide.RemovesFields
		}
	case "DropHeaders":
		dropped := splitNames(option("headers"))
		if slices.ContainsFunc(p.v.List("transforms"), func(alias string) bool { return p.movesToHeader("transforms."+alias, dropped) }) {
			s.Kind = hide.RemovesFields
		}
	case "ExtractField$Value":
		if option("field") != "after" { // which only unwraps
			s.Kind = hide.RemovesFields
		}
	}
	s.Fields = splitNames(option("fields"))
	if s.Kind != 0 && option("predicate") != "" {
		s.Property += " or predicates." + option("predicate")
	}
	return s
}

// movesToHeader reports whether a transform is a HeaderFrom that moves a field to one of the headers.
func (p *parser) movesToHeader(name string, headers []string) bool {
	return strings.Contains(p.v.Text(name+".type"), "HeaderFrom") && strings.EqualFold(strings.TrimSpace(p.v.Text(name+".operation")), "move") &&
		slices.ContainsFunc(splitNames(p.v.Text(name+".headers")), func(h string) bool { return slices.Contains(headers, h) })
}

func splitNames(list string) (names []string) {
	for name := range strings.SplitSeq(list, ",") {
		names = append(names, strings.TrimSpace(name))
	}
	return names
}
