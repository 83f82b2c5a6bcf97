package view

import (
	"fmt"
	"math"
	"strconv"
	"time"

	g "maragu.dev/gomponents"
	h "maragu.dev/gomponents/html"

	"cdcd/internal/health/humanize"
	"cdcd/internal/health/status"
)

const (
	// Plot coordinates are integers. The browser stretches the plot, but not its labels, which
	// are HTML.
	plotWidth  = 720
	plotHeight = 200
	// maxSampleGap allows for a late sample, but not for a missing one.
	maxSampleGap = status.SampleInterval * 7 / 4
)

// chart plots one figure of a connector's history.
type chart struct {
	id, title string
	value     func(status.Sample) float64
	format    func(*float64) string
	ceiling   func(peak float64) float64 // returns the top of the vertical axis
}

func rateChart() chart {
	return chart{"chart-rate", "Rows per second", func(s status.Sample) float64 { return s.RowsPerSecond }, humanize.Rate, numberCeiling}
}

func lagChart() chart {
	return chart{"chart-lag", "Lag", func(s status.Sample) float64 { return s.LagSeconds }, humanize.Lag, secondsCeiling}
}

// numberCeiling rounds up to a number whose half is also round.
func numberCeiling(peak float64) float64 {
	peak = max(peak, 2)
	step := 2 * math.Pow10(int(math.Log10(peak)))
	return math.Ceil(peak/step) * step
}

// secondsCeiling is like numberCeiling, in the largest unit of time that fits.
func secondsCeiling(peak float64) float64 {
	for _, unit := range []float64{24 * 3600, 3600, 60, 1} {
		if peak > unit {
			return numberCeiling(peak/unit) * unit
		}
	}
	return numberCeiling(max(peak*1000, 20)) / 1000 // a smaller axis would magnify the jitter of the clocks
}

// timeSpan returns the length of the horizontal axis: the age of the oldest point, rounded up.
func timeSpan(oldest time.Duration) time.Duration {
	step := status.SampleInterval
	if oldest > 3*time.Minute {
		step = time.Minute
	}
	return max(step, (oldest + step - 1).Truncate(step))
}

// point is a known value of a chart.
type point struct {
	age   time.Duration
	value float64
}

func (c chart) points(history []status.Sample, now time.Time) []point {
	points := make([]point, 0, len(history))
	for _, s := range history {
		age, value := now.Sub(s.Time), c.value(s)
		if age <= status.HistoryLength && !math.IsNaN(value) && !math.IsInf(value, 0) {
			points = append(points, point{max(age, 0), max(value, 0)})
		}
	}
	return points
}

func (c chart) render(history []status.Sample, now time.Time) g.Node {
	points := c.points(history, now)
	if len(points) == 0 {
		return card(c.id, c.title, hint("No samples in the last hour."))
	}
	var peak point
	var sum float64
	for _, p := range points {
		sum += p.value
		if p.value >= peak.value {
			peak = p
		}
	}
	top, span := c.ceiling(peak.value), timeSpan(points[0].age)
	whole, half := humanize.Duration(span.Seconds()), humanize.Duration(span.Seconds()/2)
	describe := func(p point) string { return c.format(&p.value) + " at " + now.Add(-p.age).UTC().Format("15:04 MST") }
	alternative := fmt.Sprintf("%s in the last %s: first %s, peak %s, last %s",
		c.title, whole, describe(points[0]), describe(peak), describe(points[len(points)-1]))
	return card(c.id, c.title,
		h.P(h.Class("facts"), fact("Average", c.format(new(sum/float64(len(points))))), fact("Peak", describe(peak))),
		h.Div(h.Class("chart"), h.Role("img"), h.Aria("label", alternative),
			axis("y-axis", c.format(&top), c.format(new(top/2)), "0"),
			h.SVG(g.Attr("viewBox", fmt.Sprintf("0 0 %d %d", plotWidth, plotHeight)), g.Attr("preserveAspectRatio", "none"), h.Aria("hidden", "true"),
				g.El("path", h.Class("grid"), g.Attr("d", fmt.Sprintf("M0 0H%[1]dM0 %[2]dH%[1]dM0 %[3]dH%[1]d", plotWidth, plotHeight/2, plotHeight))),
				g.El("path", h.Class("series"), g.Attr("d", linePath(points, top, span))),
			),
			axis("x-axis", whole+" ago", half+" ago", "now"),
		),
	)
}

func axis(class string, labels ...string) g.Node {
	return h.Div(h.Class(class), g.Map(labels, func(label string) g.Node { return h.Span(g.Text(label)) }))
}

// linePath returns SVG path data that is interrupted where samples are missing.
func linePath(points []point, top float64, span time.Duration) string {
	path := make([]byte, 0, 10*len(points))
	for i, p := range points {
		command, suffix := byte('L'), ""
		if i == 0 || points[i-1].age-p.age > maxSampleGap {
			command, suffix = 'M', "h0" // An empty segment draws an isolated sample as a dot.
		}
		path = strconv.AppendInt(append(path, command), plotWidth-int64(p.age*plotWidth/span), 10)
		path = strconv.AppendInt(append(path, ' '), plotHeight-int64(math.Round(p.value/top*plotHeight)), 10)
		path = append(path, suffix...)
	}
	return string(path)
}
