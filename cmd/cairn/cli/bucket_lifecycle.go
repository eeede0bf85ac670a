package cli

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/objectapi/lifecycle"
)

// lifecycleOptions are the flags of `cairn bucket lifecycle`.
type lifecycleOptions struct {
	run, dryRun bool
	at          string
}

func newBucketLifecycleCommand(g *global) *cobra.Command {
	o := lifecycleOptions{}
	c := &cobra.Command{
		Use: "lifecycle BUCKET", Short: "Show, preview or run a bucket's lifecycle rules",
		Long: `Show the progress of a bucket's lifecycle pass and the result of the last one. A
pass starts every day at midnight UTC. The node that receives the request must serve
S3.

--dry-run lists what a pass would do to the bucket's current contents, and changes
nothing. --run starts a pass and waits for it to finish; the pass continues if you
interrupt the command.`,
		Example: `  cairn bucket lifecycle logs
  cairn bucket lifecycle logs --dry-run --at 2027-06-01
  cairn bucket lifecycle logs --run`,
		Args: cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error { return runBucketLifecycle(c.Context(), g, o, args[0]) },
	}
	c.Flags().BoolVar(&o.run, "run", false, "run a pass now and wait; exit with 1 if an action fails")
	c.Flags().BoolVar(&o.dryRun, "dry-run", false, "list what a pass would do")
	c.Flags().StringVar(&o.at, "at", "", "time that --dry-run simulates: a UTC date or an RFC 3339 time (default now)")
	return c
}

func runBucketLifecycle(ctx context.Context, g *global, o lifecycleOptions, bucket string) error {
	at, err := o.check()
	if err != nil {
		return err
	}
	api, err := g.client()
	if err != nil {
		return err
	}
	if o.dryRun {
		return previewLifecycle(ctx, g, api, bucket, at)
	}
	want := &client.LifecycleRun{}
	if o.run {
		if want, err = api.RunLifecycle(ctx, bucket); err != nil {
			return err
		}
	}
	s, err := awaitLifecycle(ctx, api, bucket, want.Sequence)
	if err != nil {
		return err
	}
	err = writeEither(g, s, lifecycleText(s))
	if err == nil && o.run && s.Last.Failed > 0 {
		return fmt.Errorf("%d lifecycle actions failed; the next pass retries them", s.Last.Failed)
	}
	return err
}

// check returns the time of --at, zero without it.
func (o lifecycleOptions) check() (at time.Time, err error) {
	if o.run && o.dryRun || o.at != "" && !o.dryRun {
		return at, usagef("--run and --dry-run are mutually exclusive, and --at requires --dry-run")
	}
	for _, layout := range []string{time.DateOnly, time.RFC3339} {
		if at, err = time.Parse(layout, o.at); err == nil || o.at == "" {
			return at, nil
		}
	}
	return at, usagef("--at %q is neither a date (YYYY-MM-DD) nor an RFC 3339 time", o.at)
}

// awaitLifecycle returns the status once the pass that was asked for has ended; at once for 0.
func awaitLifecycle(ctx context.Context, api *cluster, bucket string, asked uint64) (*client.LifecycleStatus, error) {
	for backoff := retry.Exponential(20*time.Millisecond, time.Second); ; {
		switch s, err := api.LifecycleStatus(ctx, bucket); {
		case err != nil, asked == 0, s.Last != nil && s.Last.Sequence >= asked:
			return s, err
		case !s.Active, s.Paused && s.Running.Sequence >= asked:
			return nil, fmt.Errorf("the rules of %s changed before the pass finished", s.Bucket)
		}
		if err := backoff.Wait(ctx); err != nil {
			return nil, err
		}
	}
}

func lifecycleText(s *client.LifecycleStatus) string {
	w := &strings.Builder{}
	fmt.Fprintf(w, "rules       %d enabled\n", s.Rules)
	if s.Tiered {
		fmt.Fprintln(w, "tiering     passes also move objects in INTELLIGENT_TIERING")
	}
	if p := s.Running; p != nil {
		fmt.Fprintf(w, "running     since %s, at key %q\n", p.Started.Format(time.RFC3339), p.Cursor.Key)
		writePass(w, p)
	}
	if s.Paused {
		fmt.Fprintln(w, "paused      the rules have changed; the pass resumes when the next pass is due, or with --run")
	}
	if p := s.Last; p != nil {
		fmt.Fprintf(w, "last pass   %s, took %s\n", p.Started.Format(time.RFC3339), p.Ended.Sub(p.Started).Round(time.Millisecond))
		writePass(w, p)
	}
	if !s.Next.IsZero() {
		fmt.Fprintf(w, "next pass   %s\n", s.Next.Format(time.RFC3339))
	}
	return w.String()
}

func writePass(w *strings.Builder, p *client.LifecyclePass) {
	w.WriteString(tallyText(p))
	if p.Failed > 0 {
		fmt.Fprintf(w, "  %-14s %d, the last: %s\n", "failed", p.Failed, plain(p.LastFailure))
	}
}

func tallyText(t *client.LifecyclePass) string {
	text := fmt.Sprintf("  %-14s %d\n", "examined", t.Examined)
	for _, k := range lifecycle.Kinds {
		switch c := t.Actions[string(k)]; {
		case c.Bytes > 0:
			text += fmt.Sprintf("  %-14s %d (%s)\n", k, c.Count, size(uint64(c.Bytes)))
		case c.Count > 0:
			text += fmt.Sprintf("  %-14s %d\n", k, c.Count)
		}
	}
	return text
}

// previewLifecycle writes each action as its page arrives: there may be millions.
func previewLifecycle(ctx context.Context, g *global, api *cluster, bucket string, at time.Time) error {
	tally := client.LifecyclePass{Actions: map[string]client.LifecycleCount{}}
	for q := (client.LifecyclePreviewRequest{At: at}); !q.From.Done; {
		page, err := api.PreviewLifecycle(ctx, bucket, q)
		if err != nil {
			return err
		}
		for _, a := range page.Actions {
			sum := tally.Actions[a.Action]
			tally.Actions[a.Action] = client.LifecycleCount{Count: sum.Count + 1, Bytes: sum.Bytes + a.Bytes}
			if err := writeAction(g, &a); err != nil {
				return err
			}
		}
		tally.Examined, q.From = tally.Examined+int64(page.Examined), page.Next
	}
	if g.json {
		return nil
	}
	_, err := io.WriteString(g.out, "dry run, nothing was changed\n"+tallyText(&tally))
	return err
}

func writeAction(g *global, a *client.LifecycleAction) error {
	if g.json {
		return json.NewEncoder(g.out).Encode(a)
	}
	line := fmt.Sprintf("%-14s %q %s", a.Action, a.Key, a.ID)
	if a.To != "" {
		line += " to " + a.To
	}
	if a.Rule != "" {
		line += fmt.Sprintf(" by rule %q", a.Rule)
	}
	_, err := fmt.Fprintln(g.out, line)
	return err
}
