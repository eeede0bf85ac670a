// Package stack saves the repeated growth of a goroutine's stack.
package stack

// Grow enlarges the stack of a new goroutine to 16 KiB, which a call to another node needs. The
// runtime would double it step by step, and adjust every frame of a deep stack at each step.
//
//go:noinline
func Grow() {
	var frame [12 << 10]byte
	keep(frame[:])
}

//go:noinline
func keep([]byte) {}
