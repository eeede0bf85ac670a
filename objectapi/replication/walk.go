package replication

import (
	"context"
	"encoding/json"
	"fmt"
	"hash/fnv"
	"maps"
	"slices"

	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// walkState is how far the walk over existing objects has come. A walk is for all destinations
// that want one; if those change, it begins again.
type walkState struct {
	Done  []uint64 `json:",omitempty"` // see [Config.walks]
	Doing []uint64 `json:",omitempty"`
	After []byte   `json:",omitempty"` // the last key that it has dispatched
}

// walks returns, for each destination that wants existing objects, a number that changes when
// other objects may be wanted.
func (c *Config) walks() map[string]uint64 {
	if c == nil {
		return nil
	}
	return c.walkNumbers
}

func (c *Config) numberWalks() map[string]uint64 {
	walks := map[string]uint64{}
	for i := range c.Rules {
		if r := &c.Rules[i]; r.Status == enabled && r.Existing.on() {
			h := fnv.New64a()
			fmt.Fprint(h, c.Since, walks[r.Destination.Bucket])
			_ = json.NewEncoder(h).Encode([]any{r.Destination.Bucket, r.prefix(), r.tags(), r.Markers.on(), r.selection().KMS.on()}) // strings
			walks[r.Destination.Bucket] = h.Sum64()
		}
	}
	return walks
}

// walk dispatches the next existing objects, and reports whether there were any to look at.
func (r *run) walk(ctx context.Context) (worked bool, err error) {
	c, w := r.config, &r.state.Walk
	wanted := slices.Sorted(maps.Values(c.walks()))
	w.Done = slices.DeleteFunc(w.Done, func(n uint64) bool { return !slices.Contains(wanted, n) })
	open := slices.DeleteFunc(wanted, func(n uint64) bool { return slices.Contains(w.Done, n) })
	if len(open) == 0 {
		w.Doing, w.After = nil, nil
		return false, nil
	}
	if !slices.Equal(open, w.Doing) {
		w.Doing, w.After = open, nil
	}
	found, last, err := r.existing(ctx, c, string(w.After))
	if err == nil {
		err = r.dispatchAll(ctx, found, nil)
	}
	if err != nil {
		return false, err
	}
	if w.After = []byte(last); last == "" {
		w.Done, w.Doing = append(w.Done, w.Doing...), nil
	}
	return true, nil
}

// existing returns what is to be dispatched of some whole keys behind after, older versions
// first, and the last of the keys; "" if there are no more.
func (r *run) existing(ctx context.Context, c *Config, after string) (found []*machine.Dispatch, last string, err error) {
	l := machine.ListVersions{List: machine.List{After: after, Max: machine.MaxPage}}
	for current := ""; ; {
		page, err := r.Objects.ListVersions(ctx, r.bucket.NS(), l)
		if err != nil {
			return nil, "", err
		}
		for i := range page.Entries {
			v := &page.Entries[i]
			if v.Key != current {
				last, current = current, v.Key
			}
			if x := r.wanted(c, v); x != nil {
				found = append(found, x)
			}
		}
		switch {
		case !page.More:
			last = ""
		case last == "":
			l.After, l.AfterVersion = page.Next, page.NextVersion
			continue
		default:
			found = slices.DeleteFunc(found, func(x *machine.Dispatch) bool { return x.Key == current })
		}
		slices.Reverse(found)
		return found, last, nil
	}
}

// wanted returns the dispatch of an existing version, nil if the walk is not for it.
func (r *run) wanted(c *Config, v *machine.Version) *machine.Dispatch {
	rules := c.senders(v.Key, &v.Record, true)
	ours := slices.DeleteFunc(slices.Clone(rules), func(rule *Rule) bool {
		return !rule.Existing.on() || !slices.Contains(r.state.Walk.Doing, c.walks()[rule.Destination.Bucket])
	})
	if len(ours) == 0 {
		return nil
	}
	if v.Replication == machine.Failed {
		ours = rules // or it would be COMPLETED without the destination that has refused it
	}
	return &machine.Dispatch{Key: v.Key, Version: v.Version, Data: true, Since: store.TimeOf(r.Now()), Routes: routesOf(ours)}
}
