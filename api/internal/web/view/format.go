package view

import (
	"time"

	g "maragu.dev/gomponents"
	h "maragu.dev/gomponents/html"

	"cdcd/internal/health/humanize"
)

// figure renders a value that may be unknown.
func figure(value *float64, format func(*float64) string) g.Node {
	s := format(value)
	if s == humanize.Unknown {
		return h.Span(h.Class("muted"), g.Text(s))
	}
	return g.Text(s)
}

func formatCount[T int | int64 | uint64](n T) string { return humanize.Count(int64(n)) }

func formatTime(t time.Time) string { return t.UTC().Format("2006-01-02 15:04:05 MST") }
