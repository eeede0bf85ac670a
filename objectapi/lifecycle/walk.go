package lifecycle

import (
	"context"
	"slices"
	"time"

	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// Cursor is how far a walk through a bucket has come. The zero value is its beginning. It stays
// good when the rules change: what lies before it is then left to the next walk.
type Cursor struct {
	Uploads bool `json:"uploads,omitempty"` // the versions are done
	Done    bool `json:"done,omitempty"`    // the uploads too
	// Prefix is the prefix of rules that is being listed; those that sort before it are done.
	Prefix string `json:"prefix,omitempty"`
	// Key, with Version or Upload, is what was looked at last below Prefix.
	Key     string            `json:"key,omitempty"`
	Version machine.VersionID `json:"version,omitzero"`
	Upload  machine.UploadID  `json:"upload,omitzero"`
	place
}

// Page is a step of a walk.
type Page struct {
	Examined int      `json:"examined"` // versions and uploads
	Actions  []Action `json:"actions"`
	Next     Cursor   `json:"next"`
}

// walk goes through what the settings of a bucket can apply to.
type walk struct {
	*planner
	rows *machine.Client
	ns   store.NS
}

// step returns the page behind a cursor, with what is due at now. It may be empty.
func (w *walk) step(ctx context.Context, from Cursor, now time.Time) (*Page, error) {
	prefixes, list := w.prefixes((*Rule).actsOnVersions), w.versions
	if from.Uploads {
		prefixes, list = w.prefixes((*Rule).actsOnUploads), w.uploads
	} else if w.tiered {
		prefixes = []string{""}
	}
	i, found := slices.BinarySearch(prefixes, from.Prefix)
	if i == len(prefixes) {
		return &Page{Next: Cursor{Uploads: true, Done: from.Uploads}}, nil
	}
	if !found {
		from = Cursor{Uploads: from.Uploads, Prefix: prefixes[i]}
	}
	p := &Page{Next: from}
	more, err := list(ctx, p, now)
	if !more {
		p.Next = Cursor{Uploads: from.Uploads, Prefix: from.Prefix + "\x00"}
	}
	return p, err
}

// versions fills a page from its cursor on, and moves that.
func (w *walk) versions(ctx context.Context, p *Page, now time.Time) (more bool, err error) {
	c := &p.Next
	listed, err := w.rows.ListVersions(ctx, w.ns, machine.ListVersions{
		List: machine.List{Prefix: c.Prefix, After: c.Key, Max: machine.MaxPage}, AfterVersion: c.Version,
	})
	if err != nil || len(listed.Entries) == 0 {
		return false, err
	}
	all := listed.Entries
	if last := &all[len(all)-1]; listed.More && last.Latest && last.Marker {
		all = all[:len(all)-1] // only the next page tells whether it is alone
	}
	c.Key, c.Version, p.Examined = all[len(all)-1].Key, all[len(all)-1].Version, len(all)
	p.Actions, err = w.plan(all, &c.place, now)
	return listed.More, err
}

// uploads is as versions.
func (w *walk) uploads(ctx context.Context, p *Page, now time.Time) (more bool, err error) {
	c := &p.Next
	listed, err := w.rows.ListUploads(ctx, w.ns, machine.ListUploads{Prefix: c.Prefix, After: c.Key, AfterID: c.Upload, Max: machine.MaxPage})
	if err != nil {
		return false, err
	}
	for _, u := range listed.Entries {
		if d := w.Abortion(u.Key, u.Initiated.Std(), w.day); d.Reached(now) {
			p.Actions = append(p.Actions, Action{Kind: KindAbort, Key: u.Key, ID: u.ID.String(), Rule: d.Rule, upload: u.ID})
		}
	}
	c.Key, c.Upload, p.Examined = listed.Next, listed.NextID, len(listed.Entries)
	return listed.More, nil
}
