package simulator

import (
	"bufio"
	"fmt"
	"html"
	"io"
	"slices"

	"github.com/cairn-storage/cairn/placement"
)

// Fill is how full the disks are after an event, if all rows hold the same.
type Fill struct {
	Event string
	Zones [][]float64 // by zone and disk: the share of its capacity in use
}

func (r *run) fill(event string) Fill {
	used, bytes := make(map[placement.DiskID]float64), r.slotBytes()
	for i := range r.Rows {
		for _, d := range r.Rows[i].Holders {
			used[d] += bytes(&r.Rows[i])
		}
	}
	f := Fill{Event: event, Zones: make([][]float64, r.cfg.Zones)}
	for _, d := range r.Topology.Disks() {
		switch d.Admin {
		case placement.DiskRetired:
			continue
		case placement.DiskOut:
			used[d.ID] = 0
		}
		n, _ := r.Topology.NodeOf(d.ID)
		z := slices.Index(r.Topology.Zones(), n.Zone)
		f.Zones[z] = append(f.Zones[z], used[d.ID]/float64(d.Capacity))
	}
	return f
}

func (f Fill) fullest() float64 { return slices.Max(slices.Concat(f.Zones...)) }

// The measures of the picture, in pixels.
const (
	chartWidth  = 900
	chartHeight = 100
	chartMargin = 50
)

// zoneColours can be told apart by the colour-blind (Okabe and Ito, 2008).
var zoneColours = []string{"#0072b2", "#e69f00", "#009e73", "#cc79a7", "#56b4e9", "#d55e00"}

// WriteSVG draws a chart for each fill: a bar for each disk, a colour for each zone.
func WriteSVG(w io.Writer, fills []Fill) error {
	b := bufio.NewWriter(w)
	fmt.Fprintf(b, `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 %d %d" font-family="sans-serif" font-size="12">
<rect width="100%%" height="100%%" fill="white"/>
<text x="%d" y="30" font-size="16" font-weight="bold">Fill by disk: a bar for each disk, a colour for each zone</text>
`, chartWidth+2*chartMargin, len(fills)*(chartHeight+chartMargin)+chartMargin, chartMargin)
	for i, f := range fills {
		fmt.Fprintf(b, "<g transform=\"translate(%d %d)\">\n", chartMargin, (i+1)*(chartHeight+chartMargin)+chartMargin/2)
		f.chart(b)
		fmt.Fprintln(b, "</g>")
	}
	fmt.Fprintln(b, "</svg>")
	return b.Flush()
}

// chart draws upwards from the origin.
func (f Fill) chart(w io.Writer) {
	disks := len(slices.Concat(f.Zones...))
	fmt.Fprintf(w, "<text y=\"%d\">%s: the fullest of %d disks is at %.1f %%</text>\n", -chartHeight-8, html.EscapeString(f.Event), disks, 100*f.fullest())
	for percent := 0; percent <= 100; percent += 50 {
		y := -percent * chartHeight / 100
		fmt.Fprintf(w, `<path d="M0 %dh%d" stroke="#ccc"/><text x="-6" y="%d" text-anchor="end">%d %%</text>`, y, chartWidth, y+4, percent)
	}
	first := 0
	for z, zone := range f.Zones {
		fmt.Fprintf(w, "<path fill=%q transform=\"scale(%.6f %g)\" d=%q/>\n",
			zoneColours[z%len(zoneColours)], chartWidth/float64(disks), -chartHeight/100.0, outline(first, zone))
		first += len(zone)
	}
}

// outline returns the path around bars that begin at x: one unit a disk across, one
// a percent upwards.
func outline(x int, shares []float64) []byte {
	path := fmt.Appendf(nil, "M%d 0", x)
	for i, share := range shares {
		if i+1 == len(shares) || shares[i+1] != share {
			path = fmt.Appendf(path, "V%.1fH%d", 100*min(share, 1), x+i+1)
		}
	}
	return append(path, "V0z"...)
}
