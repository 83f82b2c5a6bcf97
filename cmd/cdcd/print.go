package main

import (
	"fmt"
	"io"

	"cdcd/event"
)

// printfTo returns a printf that escapes control characters and line breaks in string
// arguments. It ignores write errors, which a tabwriter reports in Flush.
func printfTo(t io.Writer) func(format string, args ...any) {
	return func(format string, args ...any) {
		for i, a := range args {
			if text, ok := a.(string); ok {
				args[i] = event.Printable(text)
			}
		}
		_, _ = fmt.Fprintf(t, format, args...)
	}
}

// printText writes text, escaping control characters other than line breaks.
func printText(w io.Writer, text string) error {
	_, err := io.WriteString(w, event.PrintableLines(text))
	return err
}
