//go:build !linux

package main

// This file imports nothing, so that its one error replaces those of all the Linux-only packages.
const _ int = "Cairn runs only on Linux: build it there, or set GOOS=linux."

func main() {}
