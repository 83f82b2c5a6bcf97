package view

import (
	"regexp"
	"sync"

	g "maragu.dev/gomponents"

	"cdcd/internal/health/manual"
	"cdcd/internal/health/runbook"
)

// manualPages maps the name of each page of the manual to a function that renders it once.
type manualPages map[string]func() (title, html string)

func newManualPages() manualPages {
	pages := manualPages{}
	for _, name := range manual.Names() {
		pages[name] = sync.OnceValues(func() (string, string) {
			p := manual.Parse(name)
			html := p.HTML(p.Document)
			if name == manual.Runbook {
				catalogue := manual.ParseCatalogue(runbook.Markdown())
				html += catalogue.HTML(catalogue.Document)
			}
			return p.Text(p.Document.FirstChild()), html
		})
	}
	return pages
}

// Manual renders a page of the manual, such as guides/archive.md.
func (r *Renderer) Manual(p Page, name string) (document []byte, found bool) {
	render, found := r.manual[name]
	if !found {
		return nil, false
	}
	title, html := render()
	return r.renderPage(p, proseLayout, title, g.Raw(html)), true
}

var manualPath = regexp.MustCompile(`docs/([a-z]+/[a-z-]+\.md)((?:#[\w-]+)?)`)

// linkManualPaths renders untrusted text, with a link for each embedded page that it names.
func linkManualPaths(s string) (nodes g.Group) {
	end := 0
	for _, m := range manualPath.FindAllStringSubmatchIndex(s, -1) {
		if target := manual.URL(s[m[2]:m[3]]); target != "" {
			nodes, end = append(nodes, g.Text(s[end:m[0]]), link(target+s[m[4]:m[5]], s[m[0]:m[1]])), m[1]
		}
	}
	return append(nodes, g.Text(s[end:]))
}
