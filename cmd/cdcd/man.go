package main

import (
	"cmp"
	"fmt"
	"io"
	"strings"
	"unicode"

	"github.com/spf13/cobra"

	"cdcd/daemon"
)

func manCommand() *cobra.Command {
	return &cobra.Command{
		Use:     "man",
		Short:   "Print the man page in roff format",
		Hidden:  true,
		Example: "  cdcd man",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			_, err := io.WriteString(cmd.OutOrStdout(), manPage(cmd.Root()))
			return err
		},
	}
}

// manLayout is the format string of the man page. Its arguments are the version, the summary
// and the commands. It contains no date, so that package builds are reproducible.
const manLayout = `.TH CDCD 1 "" "cdcd %s" "User Commands"
.nh
.ad l
.SH NAME
cdcd \- %s
.SH SYNOPSIS
.B cdcd
.I command
.RI [ flags ]
.SH COMMANDS
%s.SH EXIT STATUS
0 on success and 1 on failure.
.B cdcd check
exits with 2 if its command line is wrong.
`

func manPage(root *cobra.Command) string {
	var commands strings.Builder
	manCommands(&commands, root)
	return fmt.Sprintf(manLayout, escapeRoff(daemon.Version()), escapeRoff(root.Short), commands.String())
}

// manCommands writes a subsection for each visible command below parent.
func manCommands(b *strings.Builder, parent *cobra.Command) {
	for _, cmd := range parent.Commands() {
		if !cmd.IsAvailableCommand() {
			continue
		}
		fmt.Fprintf(b, ".SS \"%s\"\n", escapeRoff(parent.CommandPath()+" "+cmd.Use))
		manText(b, cmp.Or(cmd.Long, cmd.Short+"."))
		if cmd.Example != "" {
			manText(b, "Examples:\n\n"+cmd.Example)
		}
		for line := range strings.Lines(cmd.LocalFlags().FlagUsages() + cmd.InheritedFlags().FlagUsages()) {
			flag, usage, _ := strings.Cut(strings.TrimSpace(line), "  ")
			fmt.Fprintf(b, ".TP\n.B \"%s\"\n%s\n", escapeRoff(flag), escapeRoff(strings.TrimSpace(usage)))
		}
		manCommands(b, cmd)
	}
}

// manText writes the paragraphs of a help text. Indented ones keep their layout.
func manText(b *strings.Builder, text string) {
	for paragraph := range strings.SplitSeq(strings.TrimSpace(text), "\n\n") {
		if strings.HasPrefix(paragraph, " ") || strings.HasPrefix(paragraph, "\t") {
			fmt.Fprintf(b, ".PP\n.nf\n%s\n.fi\n", escapeRoff(paragraph))
		} else {
			fmt.Fprintf(b, ".PP\n%s\n", escapeRoff(paragraph))
		}
	}
}

// escapeRoff escapes text so that no line becomes a roff request, and so that commands can be
// pasted into a shell.
func escapeRoff(text string) string {
	escapes := map[rune]string{'\\': `\e`, '-': `\-`, '\'': `\(aq`, '"': `\(dq`, '`': `\(ga`, '~': `\(ti`, '^': `\(ha`}
	var b strings.Builder
	for i, r := range text {
		switch {
		case escapes[r] != "":
			b.WriteString(escapes[r])
		case r == '.' && (i == 0 || text[i-1] == '\n'):
			b.WriteString(`\&.`)
		case r > unicode.MaxASCII:
			fmt.Fprintf(&b, `\[u%04X]`, r)
		default:
			b.WriteRune(r)
		}
	}
	return b.String()
}
