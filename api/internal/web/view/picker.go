package view

import (
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"

	g "maragu.dev/gomponents"
	h "maragu.dev/gomponents/html"

	"cdcd/event"
	"cdcd/internal/health/humanize"
)

// Selection is the state of the table picker. The form carries all of it, so filtering and paging
// need neither a script nor state on the node.
type Selection struct {
	Tables []string `json:"tables,omitempty"` // sorted
	Groups []string `json:"groups,omitempty"` // the filters whose matches are all selected
	Filter string   `json:"filter,omitempty"`
	Page   int      `json:"page,omitempty"`
}

// ParseSelection reads the fields of the table picker.
func ParseSelection(form url.Values) Selection {
	decode := func(field string) (values []string) {
		for _, value := range form[field] {
			if decoded, err := url.QueryUnescape(value); err == nil {
				value = decoded
			}
			values = append(values, value)
		}
		slices.Sort(values)
		return slices.Compact(values)
	}
	page, _ := strconv.Atoi(form.Get("page")) // the picker clamps it
	return Selection{Tables: decode("table"), Groups: decode("all"), Filter: strings.TrimSpace(form.Get("q")), Page: page}
}

// Each filter is matched against every table, so these limits bound the work of a request.
const (
	maxGroups      = 20
	maxFilterBytes = 400 // more than the longest table name
)

// CheckLimits returns the reason why the selection is too large, or "".
func (s Selection) CheckLimits() string {
	isLong := func(filter string) bool { return len(filter) > maxFilterBytes }
	if len(s.Groups) > maxGroups || isLong(s.Filter) || slices.ContainsFunc(s.Groups, isLong) {
		return fmt.Sprintf("A selection may use at most %d filters of %d bytes each. Use fewer or shorter filters.", maxGroups, maxFilterBytes)
	}
	return ""
}

// Resolve returns the selected tables among the sorted captured ones, and those that are not captured.
func (s Selection) Resolve(captured []string) (selected, missing []string) {
	for _, name := range s.Tables {
		if containsSorted(captured, name) {
			selected = append(selected, name)
		} else {
			missing = append(missing, name)
		}
	}
	for _, filter := range s.Groups {
		selected = append(selected, filterTables(captured, filter)...)
	}
	slices.Sort(selected)
	return slices.Compact(selected), missing
}

func containsSorted(names []string, name string) bool {
	_, found := slices.BinarySearch(names, name)
	return found
}

func filterTables(names []string, filter string) []string {
	filter = strings.ToLower(filter)
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return !strings.Contains(strings.ToLower(name), filter) })
}

// tablePicker renders one page of the matching tables, and the rest of the selection. Filter is the
// form's first button, so the Enter key starts no snapshot.
func tablePicker(captured []string, s Selection) g.Node {
	matches := filterTables(captured, s.Filter)
	page := paginate(len(matches), s.Page)
	shown := matches[page.start:page.end]
	var others g.Group
	for _, filter := range s.Groups {
		if filter != s.Filter || len(matches) <= 1 {
			others = append(others, groupCheckbox(filter, len(filterTables(captured, filter)), true))
		}
	}
	for _, name := range s.Tables {
		if !containsSorted(shown, name) {
			others = append(others, tableCheckbox(name, true))
		}
	}
	button := func(id, label string, page int) g.Node {
		return h.Button(h.ID(id), h.Name("page"), h.Value(strconv.Itoa(page)), g.Text(label))
	}
	return g.Group{
		h.FieldSet(h.ID("picker"), h.Legend(g.Text("Tables")),
			h.Div(h.Role("search"),
				h.Input(h.ID("filter"), h.Type("search"), h.Name("q"), h.Value(event.Printable(s.Filter)), h.Aria("label", "Filter tables"), h.Placeholder("Part of a name"), verbatimInput()),
				button("apply-filter", "Filter", 1),
			),
			g.If(len(matches) > 1, groupCheckbox(s.Filter, len(matches), slices.Contains(s.Groups, s.Filter))),
			h.Div(h.Class("choices"),
				g.If(len(matches) == 0, hint("No captured table matches the filter.")),
				g.Map(shown, func(name string) g.Node { return tableCheckbox(name, containsSorted(s.Tables, name)) }),
			),
			page.render(button),
		),
		g.If(len(others) > 0, h.FieldSet(h.ID("selected"), h.Legend(g.Text("Also selected")), h.Div(h.Class("choices"), others))),
	}
}

// tableCheckbox quotes a name with invisible characters, which could look like another name.
func tableCheckbox(name string, checked bool) g.Node {
	label := name
	if strings.ContainsFunc(name, func(r rune) bool { return !strconv.IsPrint(r) }) {
		label = strconv.Quote(name)
	}
	return checkbox("table", name, label, checked)
}

func groupCheckbox(filter string, count int, checked bool) g.Node {
	label := "All " + humanize.Plural(count, "table")
	if filter != "" {
		label += " matching “" + filter + "”"
	}
	return checkbox("all", filter, label+", including unchecked ones", checked)
}

// checkbox encodes its value, because browsers rewrite line breaks.
func checkbox(field, value, label string, checked bool) g.Node {
	return h.Label(h.Input(h.Type("checkbox"), h.Name(field), h.Value(url.QueryEscape(value)), g.If(checked, h.Checked())), h.Span(text(label)))
}
