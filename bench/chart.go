package main

import (
	"fmt"
	"html"
	"slices"
	"strings"
)

// chart draws the ratio of each row that has a target as a bar, in SVG.
func chart(rows []rowResult) string {
	const left, barsWidth, top, step = 440.0, 360.0, 60, 24
	rows = slices.DeleteFunc(slices.Clone(rows), func(r rowResult) bool { return r.Target == 0 || len(r.Systems) < 2 })
	most := 1.0
	for _, r := range rows {
		most = max(most, median(r.ratios()), r.Target)
	}
	x := func(ratio float64) float64 { return left + barsWidth*ratio/most }
	bottom := top + step*len(rows)

	var b strings.Builder
	add := func(format string, args ...any) { fmt.Fprintf(&b, format+"\n", args...) }
	add(`<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 860 %d" font-family="sans-serif" font-size="13" role="img">`, bottom+30)
	add(`<title>Cairn's CPU time divided by the peer's</title><rect width="100%%" height="100%%" fill="#fff"/>`)
	add(`<text x="10" y="22" font-size="15" font-weight="bold">Cairn's CPU time divided by the peer's; shorter is better</text>`)
	add(`<text x="10" y="42" fill="#555">The black mark is the target. Blue meets it, and orange misses it.</text>`)
	add(`<path d="M%.1f %dV%d" stroke="#888" stroke-dasharray="4"/><text x="%.1[1]f" y="%[4]d" text-anchor="middle" fill="#555">as much as the peer</text>`, x(1), top, bottom, bottom+18)
	for i, r := range rows {
		y := top + step*i
		ratio := median(r.ratios())
		color := "#2f6db3"
		if ratio > r.Target {
			color = "#d9822b"
		}
		add(`<text x="%.0f" y="%d" text-anchor="end">%s</text>`, left-8, y+16, html.EscapeString(r.Work+" · "+r.Systems[1].Name))
		add(`<rect x="%.0f" y="%d" width="%.1f" height="16" fill="%s"/>`, left, y+4, x(ratio)-left, color)
		add(`<path d="M%.1f %dv20" stroke="#000" stroke-width="2"/>`, x(r.Target), y+2)
		add(`<text x="%.1f" y="%d">%.2f</text>`, x(max(ratio, r.Target))+6, y+16, ratio)
	}
	add(`</svg>`)
	return b.String()
}
