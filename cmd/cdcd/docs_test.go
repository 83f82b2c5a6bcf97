package main

import (
	"cmp"
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"cdcd/internal/test/env/doctest"
)

const commandsIntro = "# Commands\n\n" +
	"This page contains the `--help` of every command. A command exits with 0 on success and 1 on failure, unless it lists other exit codes.\n\n"

func TestDocs(t *testing.T) {
	var b strings.Builder
	b.WriteString(commandsIntro + "| command | purpose |\n|---|---|\n")
	commands := listCommands(rootCommand())[1:]
	for _, cmd := range commands {
		if !cmd.Hidden && !cmd.HasSubCommands() {
			fmt.Fprintf(&b, "| [%s](#%s) | %s |\n", cmd.CommandPath(), strings.ReplaceAll(cmd.CommandPath(), " ", "-"), helpToMarkdown(cmd.Short))
		}
	}
	for _, cmd := range commands {
		if !cmd.Hidden {
			writeCommandSection(&b, cmd)
		}
	}
	doctest.Check(t, "reference/commands.md", b.String())
}

func writeCommandSection(b *strings.Builder, cmd *cobra.Command) {
	fmt.Fprintf(b, "\n%s %s\n", strings.Repeat("#", len(strings.Fields(cmd.CommandPath()))), cmd.CommandPath())
	flags := renderFlagRows(cmd.LocalFlags()) + renderFlagRows(cmd.InheritedFlags())
	if !cmd.HasSubCommands() {
		fmt.Fprintf(b, "\n```text\nUsage: %s\n```\n", cmd.UseLine())
	}
	for paragraph := range strings.SplitSeq(cmp.Or(cmd.Long, cmd.Short+"."), "\n\n") {
		if strings.Contains("\n"+paragraph, "\n ") { // indented lines keep their layout
			fmt.Fprintf(b, "\n```text\n%s\n```\n", paragraph)
		} else {
			fmt.Fprintf(b, "\n%s\n", helpToMarkdown(paragraph))
		}
	}
	if cmd.HasSubCommands() {
		return
	}
	fmt.Fprintf(b, "\n```sh%s\n```\n", strings.ReplaceAll("\n"+cmd.Example, "\n  ", "\n"))
	if flags != "" {
		b.WriteString("\n| flag | meaning |\n|---|---|\n" + flags)
	}
}

// renderFlagRows converts pflag's own lines, so that types and defaults match --help.
func renderFlagRows(flags *pflag.FlagSet) string {
	var b strings.Builder
	for line := range strings.Lines(flags.FlagUsages()) {
		flag, usage, _ := strings.Cut(strings.TrimSpace(line), "  ")
		fmt.Fprintf(&b, "| `%s` | %s |\n", flag, helpToMarkdown(usage))
	}
	return b.String()
}

var (
	markdownSyntax = regexp.MustCompile("[\\\\`*<|$]")
	flagMention    = regexp.MustCompile(`--[a-z][a-z-]*`)
)

func helpToMarkdown(text string) string {
	text = markdownSyntax.ReplaceAllString(strings.Join(strings.Fields(text), " "), `\$0`)
	return flagMention.ReplaceAllString(text, "`$0`")
}
