package cli

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/url"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/objectapi/lifecycle"
	"github.com/cairn-storage/cairn/server/admin"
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
	path := "/v1/buckets/" + url.PathEscape(bucket) + "/lifecycle"
	if o.dryRun {
		return previewLifecycle(ctx, g, api, path, at)
	}
	var want admin.LifecycleAsked
	if o.run {
		if err := api.post(ctx, path+"/run", nil, &want); err != nil {
			return err
		}
	}
	s, err := awaitLifecycle(ctx, api, path, want.Asked)
	switch {
	case err != nil:
		return err
	case g.json:
		err = writeJSON(g.out, s)
	default:
		_, err = io.WriteString(g.out, lifecycleText(s))
	}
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
func awaitLifecycle(ctx context.Context, api *client, path string, asked uint64) (*lifecycle.Status, error) {
	for wait := 20 * time.Millisecond; ; wait = min(2*wait, time.Second) {
		s := &lifecycle.Status{}
		switch err := api.get(ctx, path, s); {
		case err != nil, asked == 0, s.Last != nil && s.Last.Asked >= asked:
			return s, err
		case !s.Active, s.Paused && s.Running.Asked >= asked:
			return nil, fmt.Errorf("the rules of %s changed before the pass finished", s.Bucket)
		}
		if err := pause(ctx, wait); err != nil {
			return nil, err
		}
	}
}

func lifecycleText(s *lifecycle.Status) string {
	w := &strings.Builder{}
	fmt.Fprintf(w, "rules       %d enabled\n", s.Rules)
	if s.Tiered {
		fmt.Fprintln(w, "tiering     passes also move objects in INTELLIGENT_TIERING")
	}
	if p := s.Running; p != nil {
		fmt.Fprintf(w, "running     since %s, at key %q\n", p.Began.Format(time.RFC3339), p.Cursor.Key)
		writePass(w, p)
	}
	if s.Paused {
		fmt.Fprintln(w, "paused      the rules have changed; the pass resumes when the next pass is due, or with --run")
	}
	if p := s.Last; p != nil {
		fmt.Fprintf(w, "last pass   %s, took %s\n", p.Began.Format(time.RFC3339), p.Ended.Sub(p.Began).Round(time.Millisecond))
		writePass(w, p)
	}
	if !s.Next.IsZero() {
		fmt.Fprintf(w, "next pass   %s\n", s.Next.Format(time.RFC3339))
	}
	return w.String()
}

func writePass(w *strings.Builder, p *lifecycle.Pass) {
	w.WriteString(tallyText(&p.Tally))
	if p.Failed > 0 {
		fmt.Fprintf(w, "  %-14s %d, the last: %s\n", "failed", p.Failed, plain(p.Failure))
	}
}

func tallyText(t *lifecycle.Tally) string {
	text := fmt.Sprintf("  %-14s %d\n", "examined", t.Examined)
	for _, k := range lifecycle.Kinds {
		switch c := t.Actions[k]; {
		case c.Bytes > 0:
			text += fmt.Sprintf("  %-14s %d (%s)\n", k, c.Count, size(uint64(c.Bytes)))
		case c.Count > 0:
			text += fmt.Sprintf("  %-14s %d\n", k, c.Count)
		}
	}
	return text
}

// previewLifecycle writes each action as its page arrives: there may be millions.
func previewLifecycle(ctx context.Context, g *global, api *client, path string, at time.Time) error {
	var tally lifecycle.Tally
	for q := (admin.LifecyclePreview{At: at}); !q.From.Done; {
		var page lifecycle.Page
		if err := api.post(ctx, path+"/preview", &q, &page); err != nil {
			return err
		}
		for i := range page.Actions {
			tally.Add(&page.Actions[i])
			if err := writeAction(g, &page.Actions[i]); err != nil {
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

func writeAction(g *global, a *lifecycle.Action) error {
	if g.json {
		return json.NewEncoder(g.out).Encode(a)
	}
	line := fmt.Sprintf("%-14s %q %s", a.Kind, a.Key, a.ID)
	if a.To != "" {
		line += " to " + a.To
	}
	if a.Rule != "" {
		line += fmt.Sprintf(" by rule %q", a.Rule)
	}
	_, err := fmt.Fprintln(g.out, line)
	return err
}
