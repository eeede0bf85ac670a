package ui

import (
	"context"
	"fmt"
	"io"
	"math"
	"strconv"
	"strings"
	"time"
)

// The coordinates of a chart. It is stretched to fit, so its labels are outside the SVG.
const chartWidth, chartHeight = 600, 120

// Chart draws series over time, from zero up.
type Chart struct {
	Title    string
	From, To time.Time
	Step     time.Duration
	Series   []Series
	Format   func(float64) string
	// Gaps says that a step without a value is unknown. Otherwise it is zero.
	Gaps bool
}

// Series is one line of a chart.
type Series struct {
	Name   string
	Colour int               // 0 to 3
	Values map[int64]float64 // by the Unix time at which their step begins
}

// Render implements templ.Component.
func (c Chart) Render(ctx context.Context, w io.Writer) error {
	return chart(c, c.top()).Render(ctx, w)
}

// top returns the value at the upper edge: a round one at or above the highest, or 0 without any.
func (c Chart) top() (highest float64) {
	for _, s := range c.Series {
		for _, v := range s.Values {
			highest = max(highest, v)
		}
	}
	if highest == 0 {
		return 0
	}
	unit := 1.0
	if strings.Contains(c.Format(1024), "KiB") && highest >= 1 {
		unit = math.Pow(1024, math.Floor(math.Log(highest)/math.Log(1024)))
	}
	decade := math.Pow(10, math.Floor(math.Log10(highest/unit)))
	return math.Ceil(highest/unit/decade) * decade * unit
}

func (c Chart) steps() (starts []int64) {
	for at := c.From; at.Before(c.To); at = at.Add(c.Step) {
		starts = append(starts, at.Unix())
	}
	return starts
}

// column returns the left edge and the width of a step.
func (c Chart) column(start int64) (x, width float64) {
	n := math.Ceil(float64(c.To.Sub(c.From)) / float64(c.Step))
	return float64(start-c.From.Unix()) / c.Step.Seconds() / n * chartWidth, chartWidth / n
}

// path returns the line of a series.
func (c Chart) path(s Series, top float64) string {
	var b strings.Builder
	drawing := false
	for _, start := range c.steps() {
		v, known := s.Values[start]
		if !known && c.Gaps {
			drawing = false
			continue
		}
		x, width := c.column(start)
		if point := fmt.Sprintf("%.1f %.1f", x+width/2, chartHeight*(1-v/top)); drawing {
			b.WriteString("L" + point)
		} else {
			b.WriteString("M" + point + "h0")
		}
		drawing = true
	}
	return b.String()
}

// dots returns the points of a path that no line joins.
func dots(path string) (lone string) {
	for part := range strings.SplitSeq(path, "M") {
		if strings.HasSuffix(part, "h0") {
			lone += "M" + part
		}
	}
	return lone
}

// tip describes a step, or is empty if it has no value.
func (c Chart) tip(start int64) string {
	var values []string
	for _, s := range c.Series {
		if v, ok := s.Values[start]; ok {
			values = append(values, s.Name+": "+c.Format(v))
		}
	}
	if values == nil {
		return ""
	}
	return time.Unix(start, 0).UTC().Format("Jan 2 15:04 UTC\n") + strings.Join(values, "\n")
}

func (c Chart) peak(s Series) string {
	highest := 0.0
	for _, v := range s.Values {
		highest = max(highest, v)
	}
	return c.Format(highest)
}

func fraction(part, whole float64) string {
	if whole <= 0 {
		return "0"
	}
	return strconv.FormatFloat(min(part/whole, 1), 'f', 3, 64)
}
