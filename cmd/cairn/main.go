//go:build linux

// Command cairn is Cairn: its servers, and the tools to run and look at them.
// All of it is in package cli.
package main

import (
	"os"

	"github.com/cairn-storage/cairn/cmd/cairn/cli"
)

func main() {
	os.Exit(cli.Main(cli.Args(os.Args), os.Stdin, os.Stdout, os.Stderr))
}
