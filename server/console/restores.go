package console

import (
	"context"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/server/console/ui"
)

// maxRestores is how many restores a node runs or remembers.
const maxRestores = 20

var toRestores = link("Restores", "/operations/restores")

// restores are the restores from off-site points that this node runs for browsers. Each is one long call
// of the admin API, which outlives its request. They are not stored, and end when the node stops.
type restores struct {
	mu      sync.Mutex // also guards each restore
	all     []*restore // oldest first
	stopped bool
	running sync.WaitGroup
}

type restore struct {
	client.OffsiteRestoreRequest
	user     string
	began    time.Time
	cancel   context.CancelFunc
	progress client.OffsiteProgress
	result   *client.OffsiteRestored
	err      error
}

func (r *restore) ended() bool { return r.result != nil || r.err != nil }

// start returns when the restore reports its first progress, or has ended.
func (s *restores) start(api *client.Client, user string, request client.OffsiteRestoreRequest) error {
	ctx, cancel := context.WithCancel(context.Background())
	r := &restore{OffsiteRestoreRequest: request, user: user, began: time.Now(), cancel: cancel}
	if err := s.add(r); err != nil {
		cancel()
		return err
	}
	heard := make(chan struct{})
	hear := sync.OnceFunc(func() { close(heard) })
	go func() {
		defer s.running.Done()
		defer cancel()
		result, err := api.RestoreOffsite(ctx, request, func(p client.OffsiteProgress) {
			s.mu.Lock()
			defer s.mu.Unlock()
			r.progress = p
			hear()
		})
		s.mu.Lock()
		defer s.mu.Unlock()
		r.result = result
		r.err = err
		hear()
	}()
	<-heard
	s.mu.Lock()
	defer s.mu.Unlock()
	if r.err != nil { // the form shows it
		s.all = slices.DeleteFunc(s.all, func(other *restore) bool { return other == r })
	}
	return r.err
}

func (s *restores) add(r *restore) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	oldest := slices.IndexFunc(s.all, (*restore).ended)
	if len(s.all) == maxRestores && oldest >= 0 {
		s.all = slices.Delete(s.all, oldest, oldest+1)
	}
	if s.stopped || len(s.all) == maxRestores {
		return &refusal{http.StatusServiceUnavailable, "This node is stopping, or runs too many restores. Use another node."}
	}
	s.all = append(s.all, r)
	s.running.Add(1)
	return nil
}

// stop cancels the restores, and waits for them.
func (s *restores) stop() {
	s.mu.Lock()
	s.stopped = true
	for _, r := range s.all {
		r.cancel()
	}
	s.mu.Unlock()
	s.running.Wait()
}

// of returns a user's restores, newest first.
func (s *restores) of(user string) (own []restore) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, r := range slices.Backward(s.all) {
		if r.user == user {
			own = append(own, *r)
		}
	}
	return own
}

func listRestores(v *visit) (*ui.Page, error) {
	table := ui.NewTable("This node knows of no restore of yours.", "New name", "From", "Started", "State")
	for _, r := range v.console.restores.of(v.who.UserID()) {
		name := any(r.NewName)
		if r.result != nil {
			name = link(r.NewName, href(restorable[r.Kind].list, "search", r.NewName))
		}
		table.Add(name, []any{strings.TrimSpace(r.Name + " " + r.Path), ui.Muted(r.Point)}, r.began, v.restoreState(r))
	}
	return &ui.Page{Title: toRestores.Text, Trail: []ui.Link{toBackups, toPoints}, Refresh: liveEvery, Body: ui.Card{Body: []any{
		table, ui.Muted("Only the node that runs a restore shows it. If that node restarts before the restore is done, delete the incomplete copy and restore again."),
	}}}, nil
}

func (v *visit) restoreState(r restore) any {
	switch {
	case r.err != nil:
		return []any{ui.Badge(ui.Bad, "failed"), v.explain(r.err)}
	case r.result == nil:
		p := r.progress
		return []any{ui.Badge("", "running"), ui.Muted(capital(p.Step), ": ", ui.Count(p.Items), when(p.Total > 0, " of "+ui.Count(p.Total)), ", ", ui.Bytes(p.Bytes))}
	case r.result.Faults > 0:
		return []any{ui.Badge(ui.Warning, "incomplete"), ui.More(ui.Counted(r.result.Faults, "item")+" could not be restored", ui.List(r.result.Damaged))}
	}
	return []any{ui.Badge(ui.Good, "complete"), ui.Muted(ui.Counted(r.result.Items, "item"), ", ", ui.Bytes(r.result.Bytes)), ui.Muted(capital(strings.Join(r.result.Notes, "; ")))}
}
