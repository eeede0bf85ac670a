package volume

import "github.com/cairn-storage/cairn/blockapi/machine"

const (
	sector  = 512
	nearby  = 2048 // sectors around the border of two chunks
	distant = 300  // sectors in chunks of their own: more than one command can flush
)

// offset returns where a sector of the model is in the volume.
func offset(s int) int64 {
	if s < nearby {
		return machine.ChunkSize - nearby*sector/2 + int64(s)*sector
	}
	return int64(s-nearby+2) * machine.ChunkSize * 3
}

// version is something that was written to a sector.
type version struct {
	number int // of the write, in their order
	stamp  uint32
	sure   bool // the write was acknowledged, or read
}

// image of what a volume may hold: for each sector what was written to it, the oldest
// first. The oldest is sure.
type history [nearby + distant][]version

func newHistory() *history {
	h := &history{}
	for s := range h {
		h[s] = []version{{sure: true}}
	}
	return h
}

// write notes a write, whose outcome may be unknown.
func (h *history) write(s int, v version) {
	h[s] = append(h[s], v)
}

// allowed reports whether a sector may show a stamp when the log ends with the write
// numbered cut.
func (h *history) allowed(s int, stamp uint32, cut int) bool {
	for i := len(h[s]) - 1; i >= 0; i-- {
		v := h[s][i]
		if v.number > cut {
			continue
		}
		if v.stamp == stamp {
			return true
		}
		if v.sure {
			return false
		}
	}
	return false
}

// saw notes that a sector shows a stamp: what was unsure behind it never happened. What
// no loss of power can bring back is forgotten.
func (h *history) saw(s int, stamp uint32, cut, durable int) {
	last := len(h[s]) - 1
	for h[s][last].stamp != stamp || h[s][last].number > cut {
		last--
	}
	h[s] = h[s][:last+1]
	h[s][last].sure = true
	for i := last; i > 0; i-- {
		if h[s][i].sure && h[s][i].number <= durable {
			h[s] = append(h[s][:0], h[s][i:]...)
			return
		}
	}
}

// shows reports whether a volume whose log ends with the write numbered cut may show
// this.
func (h *history) shows(got []uint32, cut int) bool {
	for s, stamp := range got {
		if !h.allowed(s, stamp, cut) {
			return false
		}
	}
	return true
}
