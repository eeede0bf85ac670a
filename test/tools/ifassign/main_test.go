package main

import (
	"slices"
	"testing"
)

func TestFindings(t *testing.T) {
	lines, err := findings("example.go", []byte(`package example
func f() {
	if c.cache = nil; ok {}
	if err := g(); err != nil {}
	if n++; n > 1 {}
	if ok {} else if n += 2; n > 1 {}
	if a == b {}
}`))
	if err != nil || !slices.Equal(lines, []int{3, 5, 6}) {
		t.Fatal(lines, err)
	}
}
