package cli

import (
	"fmt"
	"strings"

	"cairn/node/health"
)

// bar draws how much is done, and a space; nothing where p does not paint.
func (p paint) bar(done, total int) string {
	const width = 20
	if !p || total <= 0 {
		return ""
	}
	n := width * min(max(done, 0), total) / total
	return "[" + p.green(strings.Repeat("#", n)) + strings.Repeat("-", width-n) + "] "
}

func paceWords(p health.Pace) string {
	if len(p.Left) != 2 {
		return size(p.Rate) + "/s, time left not known"
	}
	return fmt.Sprintf("%s/s, %s to %s left", size(p.Rate), p.Left[0].Rough(), p.Left[1].Rough())
}

func renderWaits(b *textBuffer, waits []string) {
	for _, why := range waits {
		fmt.Fprintf(b, "  waits: %s\n", plain(why))
	}
}
