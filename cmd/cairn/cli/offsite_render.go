package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/node/offsite/archive"
	"github.com/cairn-storage/cairn/node/offsite/record"
	"github.com/cairn-storage/cairn/server/offsite"
)

// followOffsite shows the progress of a meter until stop is called. Short work shows none.
func followOffsite(w io.Writer, meter *record.Meter) (stop func()) {
	every, before, after, last := 10*time.Second, "", "\n", ""
	if isTerminal(w) {
		every, before, after, last = time.Second, "\r", "\x1b[K", "\r\x1b[K"
	}
	ctx, cancel := context.WithCancel(context.Background())
	var showing sync.WaitGroup
	showing.Go(func() {
		for retry.Sleep(ctx, every) == nil {
			fmt.Fprint(w, before, offsiteProgress(meter.Read()), after)
		}
		fmt.Fprint(w, last)
	})
	return func() {
		cancel()
		showing.Wait()
	}
}

func offsiteProgress(p client.OffsiteProgress) string {
	step := plain(cmp.Or(p.Step, "reading the target"))
	switch {
	case p.Total > 0:
		return fmt.Sprintf("%s: %d of about %d, %s", step, p.Items, p.Total, size(uint64(p.Bytes)))
	case p.Items > 0:
		return fmt.Sprintf("%s: %d, %s", step, p.Items, size(uint64(p.Bytes)))
	}
	return step
}

func describePoint(p *client.OffsitePoint) string {
	text := fmt.Sprintf("point %s is %s: %s, %s sent", p.ID, pointState(p), size(uint64(p.Bytes)), size(uint64(p.SentBytes)))
	return text + itemLines("excluded", p.Excluded) + itemLines("gap", p.Gaps)
}

func pointState(p *client.OffsitePoint) string {
	switch {
	case p.Complete:
		return "complete"
	case archive.PointID(p.ID).Partial():
		return "partial"
	}
	return "unreadable"
}

// itemLines returns an indented line for each item, each after a line break.
func itemLines(label string, items []string) string {
	var b strings.Builder
	for _, item := range items {
		fmt.Fprintf(&b, "\n  %s: %s", label, plain(item))
	}
	return b.String()
}

// renderOffsite writes the lines of `cairn status`.
func renderOffsite(b *textBuffer, s *client.Status) {
	o := s.Offsite
	if o == nil {
		return
	}
	if o.Newest == nil {
		fmt.Fprintf(b, "offsite  no complete point at %s yet\n", o.Target)
	} else {
		fmt.Fprintf(b, "offsite  the newest complete point is %s old: %s at %s\n", since(s.At, &o.Newest.Taken), size(uint64(o.Newest.Bytes)), o.Target)
	}
	if v := o.Verified; v != nil {
		fmt.Fprintf(b, "         verified %s ago: %d of %d objects missing or damaged\n", since(s.At, &v.At), v.Faults, v.Objects)
	}
	if o.Excluded > 0 {
		fmt.Fprintf(b, "         resources left out by their tag: %d\n", o.Excluded)
	}
	if o.Running != nil {
		fmt.Fprintf(b, "         %s\n", offsiteProgress(*o.Running))
	}
}

// printKit shows a recovery kit, unless it is nil. It hides the keys, because even a terminal may be a container's log.
func printKit(w io.Writer, kit *client.OffsiteKit) {
	if kit == nil {
		return
	}
	kit.Key = "not shown in a log"
	kit.BackupKeys = nil
	text, _ := json.MarshalIndent(kit, "  ", "  ") // it has only strings
	fmt.Fprintf(w, "\nThe off-site backup cannot be restored without this recovery kit:\n\n  %s\n\n"+
		"Save it with `(umask 077; cairn offsite kit > kit.json)`, and keep that secret file outside the cluster.\n", text)
}

// watchRestore prints the progress and the result of a restore into dir.
func watchRestore(g *global, dir string) offsite.Watch {
	return func(meter *record.Meter) func(*client.OffsiteRestored) {
		stop := followOffsite(g.err, meter)
		return func(r *client.OffsiteRestored) {
			stop()
			switch {
			case r == nil:
				fmt.Fprintln(g.err, "the restore is not finished; it continues at the next start")
				return
			case r.Faults > 0:
				fmt.Fprintf(g.err, "restored point %s EXCEPT for %d damaged item(s), which %s lists%s\n",
					r.Point, r.Faults, filepath.Join(dir, offsite.DamageFile), itemLines("lost", r.Damaged))
			default:
				fmt.Fprintf(g.err, "restored point %s completely\n", r.Point)
			}
			fmt.Fprintln(g.err, "nothing expires, replicates or is backed up until you run `cairn restore accept`")
			fmt.Fprintln(g.err, "the old kit does not open this cluster's backups: then save the new one of `cairn offsite kit`")
		}
	}
}

// noteLoss also sets an error if the restore has lost anything, so that a rehearsal fails.
func noteLoss(watch offsite.Watch, lost *error) offsite.Watch {
	return func(meter *record.Meter) func(*client.OffsiteRestored) {
		ended := watch(meter)
		return func(r *client.OffsiteRestored) {
			ended(r)
			if r != nil && r.Faults > 0 {
				*lost = fmt.Errorf("%d item(s) could not be restored; run `cairn offsite verify --all` on the original cluster", r.Faults)
			}
		}
	}
}
