package experience

import "strings"

// claim is what a status tells clients to expect.
type claim struct {
	reads, writes bool
	// everywhere is set if it admits no problem, so that it also speaks for nodes that are not ready.
	everywhere bool
}

func (s Status) claim() claim {
	says := func(words string) bool { return strings.Contains(strings.ToLower(s.Headline), words) }
	if s.Verdict == "healthy" || says("reads and writes work") {
		return claim{reads: true, writes: true, everywhere: true}
	}
	return claim{reads: says("reads continue") || says("reads and writes continue"), writes: says("writes continue")}
}

func (c claim) covers(s Stream) bool {
	if s.Writes {
		return c.writes
	}
	return c.reads
}
