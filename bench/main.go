// Command bench measures Cairn beside its peers, for `make bench`, or beside another build of
// itself, for `make bench-compare`. docs/performance.md describes the method.
//
// The speed of a shared host varies by a factor of two, so the systems take turns at the same work,
// and the result is the median of the rounds' ratios. Everything runs in a network namespace that
// reaches no other host.
//
// rows.go lists the comparisons and checks.go the measurements of Cairn alone. The work is in
// objects.go, keys.go, volumes.go, files.go and console.go, and cairn.go and peers.go start
// the servers.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"log"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"regexp"
	"syscall"

	"github.com/cairn-storage/cairn/chaos/sandbox"
)

// options are the flags.
type options struct {
	binary, base string
	dir, out     string
	rows         *regexp.Regexp
	rounds, keys int
	profile      bool
}

func main() {
	log.SetFlags(log.Ltime)
	o := options{rows: regexp.MustCompile("")}
	flag.StringVar(&o.binary, "binary", "bin/cairn", "the cairn to measure")
	flag.StringVar(&o.base, "base", "", "another cairn to compare it with, in place of the peers")
	flag.StringVar(&o.dir, "dir", "/var/tmp", "directory on the disk to use, with 30 GiB free")
	flag.StringVar(&o.out, "out", "bench/out", "directory for the results")
	flag.IntVar(&o.rounds, "rounds", 5, "number of rounds, after one to warm up")
	flag.IntVar(&o.keys, "keys", 10_000_000, "number of keys in the larger bucket of the rows keys-*, at least 100000")
	flag.BoolVar(&o.profile, "profile", false, "run Cairn alone, and save CPU profiles of its nodes")
	flag.Func("rows", "regular expression that selects rows by ID (default all)", func(s string) (err error) {
		o.rows, err = regexp.Compile(s)
		return err
	})
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := run(ctx, o); err != nil {
		log.Fatal(err)
	}
}

func run(ctx context.Context, o options) (err error) {
	if o.rounds < 1 || o.keys < 100_000 || flag.NArg() > 0 {
		return errors.New("-rounds must be at least 1, -keys at least 100000, and there are no arguments; see -help")
	}
	if !sandbox.Inside() {
		if !sandbox.Possible(ctx) {
			return errors.New("the benchmark needs root and iproute2, for namespaces and mounts")
		}
		return sandbox.Run(ctx, "/proc/self/exe", os.Args[1:], os.Stdout, os.Stderr)
	}
	for _, path := range []*string{&o.binary, &o.base, &o.dir, &o.out} {
		if *path != "" {
			*path, err = filepath.Abs(*path)
			if err != nil {
				return err
			}
		}
	}
	err = errors.Join(sandbox.Furnish(o.binary, o.base, o.dir, o.out), os.MkdirAll(o.out, 0o755),
		command(ctx, "ip", "address", "add", peerHost+"/32", "dev", "lo"))
	if err != nil {
		return err
	}
	r := newReport(o)
	err = errors.Join(compareAll(ctx, o, r), checkAll(ctx, o, r))
	if err == nil && len(r.Rows)+len(r.Checks) == 0 {
		return fmt.Errorf("no row matches %q; bench/rows.go and bench/checks.go have the IDs", o.rows)
	}
	fmt.Print("\n", r.markdown())
	return err
}

// command runs a program. Its output is part of the error.
func command(ctx context.Context, name string, args ...string) error {
	if out, err := exec.CommandContext(ctx, name, args...).CombinedOutput(); err != nil {
		return fmt.Errorf("%s %q: %w: %.1000s", name, args, err, out)
	}
	return nil
}
