package fusefs

import "slices"

// maxEnds bounds [writeEnds].
const maxEnds = 64

// writeEnds tells how far this host's writes since an event reach. Its events rise, and its ends fall.
type writeEnds []writeEnd

type writeEnd struct{ event, end uint64 }

func (w *writeEnds) add(event, end uint64) {
	all := slices.DeleteFunc(*w, func(x writeEnd) bool { return x.end <= end })
	if len(all) == maxEnds { // too high an end only delays a lower size
		all[1].end = all[0].end
		all = slices.Delete(all, 0, 1)
	}
	*w = append(all, writeEnd{event, end})
}

func (w writeEnds) since(began ticket) uint64 {
	for _, x := range w {
		if x.event > began.event {
			return x.end
		}
	}
	return 0
}

// sizeSince adds this host's later writes to a size that a request has read. The result is false after an
// append, whose end is unknown, and after a truncation.
func (f *cachedFile) sizeSince(size uint64, began ticket) (_ uint64, valid bool) {
	return max(size, f.ends.since(began)), max(f.appended, f.truncated) <= began.event
}

// stillEndsAt reports whether this host has left the end that a read found. An append does not count,
// because it waits for the read's last page.
func (f *cachedFile) stillEndsAt(end uint64, began ticket) bool {
	return f.ends.since(began) <= end && f.truncated <= began.event
}
