package runbook

import (
	_ "embed"
	"fmt"
	"strings"

	"cdcd/internal/problem"

	"github.com/goccy/go-yaml"
)

//go:embed messages.yaml
var catalogue []byte

// section is a group of related messages.
type section struct {
	Title      string  `yaml:"title"`
	Subsection bool    `yaml:"subsection"` // if false, the section starts a chapter
	Note       string  `yaml:"note"`
	Entries    []entry `yaml:"entries"`
}

type entry struct {
	Code   problem.Code `yaml:"code"`
	Match  []string     `yaml:"match"`
	Remedy string       `yaml:"remedy"`
}

func parseCatalogue() (sections []section) {
	if err := yaml.UnmarshalWithOptions(catalogue, &sections, yaml.Strict()); err != nil {
		panic("runbook: invalid messages.yaml: " + err.Error()) // the file is embedded, so tests detect this
	}
	return sections
}

// Markdown returns the catalogue as chapters that continue the runbook's page. Its links are
// relative to the docs directory.
func Markdown() string {
	var page strings.Builder
	escape := strings.NewReplacer("|", `\|`).Replace
	for _, s := range parseCatalogue() {
		level := "##"
		if s.Subsection {
			level = "###"
		}
		fmt.Fprintf(&page, "\n%s %s\n\n%s\n\n", level, s.Title, s.Note)
		if len(s.Entries) > 0 {
			page.WriteString("| message | remedy |\n|---|---|\n")
		}
		for _, e := range s.Entries {
			code := ""
			if e.Code != "" {
				code = " (code `" + string(e.Code) + "`)"
			}
			fmt.Fprintf(&page, "| `%s`%s | %s |\n", escape(strings.Join(e.Match, "`; `")), code, escape(e.Remedy))
		}
	}
	return page.String()
}
