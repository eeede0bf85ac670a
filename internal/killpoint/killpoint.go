// Package killpoint names the steps of a protocol at which tests cut a node's power or
// hold it up. A part of a node has a [Hook] called Killpoint, and a point is one line
// that calls At with a literal "protocol/step". TestBubble in test/cluster finds those
// lines, and fails if it does not reach one; see docs/internals/testing.md.
//
// Outside of tests the hook is nil, and a point costs one comparison.
package killpoint

// Hook is told of each point that its node passes, on the goroutine that passes it.
type Hook func(point string)

// At passes a point. No mutex may be held: the hook may sleep, and the time of a
// synctest bubble stands still while a goroutine waits for a mutex.
func (h Hook) At(point string) {
	if h != nil {
		h(point)
	}
}
