package cli

import (
	"context"
	"encoding/json"
	"io"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/sys/unix"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/internal/retry"
)

const (
	minTopInterval = 100 * time.Millisecond
	// topTimeout bounds one sample. The node that is asked waits 2 s for each of the others.
	topTimeout = 10 * time.Second
)

// topOptions are the flags of `cairn top`.
type topOptions struct {
	interval time.Duration
	count    int
}

func newTopCommand(g *global) *cobra.Command {
	o := topOptions{}
	c := &cobra.Command{
		Use:   "top",
		Short: "Show load, latency and repair live",
		Long: `Show the requests, errors, throughput and latency of S3, volumes and filesystems, for
the cluster and for each node, with CPU, memory and the progress of repairs. Figures
cover the time since the previous frame.

A terminal is redrawn in place. Otherwise frames follow each other, and --json prints
each on one line. The command keeps running while nodes fail and restart, including
the node that it asks.`,
		Example: "  cairn top\n  cairn top --interval 10s --count 1 --json | jq .services.s3.p99_s",
		Args:    cobra.NoArgs,
		RunE:    func(c *cobra.Command, _ []string) error { return runTop(c.Context(), g, o) },
	}
	c.Flags().DurationVar(&o.interval, "interval", 2*time.Second, "time between frames")
	c.Flags().IntVarP(&o.count, "count", "n", 0, "exit after this many frames (default run until interrupted)")
	return c
}

func runTop(ctx context.Context, g *global, o topOptions) error {
	if o.interval < minTopInterval {
		return usagef("--interval must be at least %v", minTopInterval)
	}
	if o.count < 0 {
		return usagef("--count must not be negative")
	}
	api, err := g.client()
	if err != nil {
		return err
	}
	meter := topMeter{}
	began := time.Now()
	_, err = meter.sample(ctx, api)
	if err != nil {
		return err
	}
	for n := 0; o.count == 0 || n < o.count; n++ {
		if retry.Sleep(ctx, o.interval-time.Since(began)) != nil {
			return nil
		}
		if err != nil { // a restarted node may have announced another address
			if again, err := g.client(); err == nil && again.URL() != api.URL() {
				api = again
			}
		}
		began = time.Now()
		var frame *topFrame
		frame, err = meter.sample(ctx, api)
		if ctx.Err() != nil {
			return nil
		}
		if exitCode(err) == exitDenied {
			return err
		}
		if err := showTop(g, frame); err != nil {
			return err
		}
	}
	return err
}

// sample returns the next frame. If the node does not respond, the frame holds the error too.
func (m topMeter) sample(ctx context.Context, api *cluster) (*topFrame, error) {
	ctx, cancel := context.WithTimeout(ctx, topTimeout)
	defer cancel()
	var status *client.Status
	var statusErr error
	var wg sync.WaitGroup
	wg.Go(func() { status, statusErr = api.Status(ctx) })
	load, err := api.Load(ctx)
	wg.Wait()
	if err != nil {
		return &topFrame{At: time.Now().UTC(), Error: err.Error(), topUsage: topUsage{Services: topServices{}}, Nodes: []topNode{}}, err
	}
	frame := m.frame(load)
	frame.At = time.Now().UTC()
	if statusErr != nil {
		frame.Error = statusErr.Error()
	} else {
		frame.addStatus(status)
	}
	return frame, nil
}

func showTop(g *global, f *topFrame) error {
	if g.json {
		return json.NewEncoder(g.out).Encode(f)
	}
	text := renderTop(f, newPaint(g.out)) + "\n"
	if isTerminal(g.out) && os.Getenv("TERM") != "dumb" {
		rows := 0
		if size, err := unix.IoctlGetWinsize(int(g.out.(*os.File).Fd()), unix.TIOCGWINSZ); err == nil {
			rows = int(size.Row)
		}
		text = redraw(text, rows)
	}
	_, err := io.WriteString(g.out, text)
	return err
}

// redraw returns what replaces the screen with text, without flicker or scrolling. rows is 0 if
// the height is unknown.
func redraw(text string, rows int) string {
	const home, clearLine, clearRest, noWrap, wrap = "\x1b[H", "\x1b[K", "\x1b[J", "\x1b[?7l", "\x1b[?7h"
	lines := strings.Split(strings.TrimRight(text, "\n"), "\n")
	if rows > 2 && len(lines) >= rows {
		lines = append(lines[:rows-2], "(the terminal is too short for the rest)")
	}
	return home + noWrap + clearLine + strings.Join(lines, "\n"+clearLine) + "\n" + wrap + clearRest
}
