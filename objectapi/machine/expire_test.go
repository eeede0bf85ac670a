package machine

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/store"
)

func newVersionedEnv(t *testing.T, v Versioning) *env {
	e := newEnv(t, 1)
	require.NoError(t, e.c.SetRules(ctx, e.ns, Rules{Gen: 1, Versioning: v}))
	return e
}

func (e *env) allVersions() []Version {
	p, err := e.c.ListVersions(ctx, e.ns, ListVersions{List: List{Max: MaxPage}})
	require.NoError(e.t, err)
	return p.Entries
}

func expiryOf(v Version, newer int) *Expiry {
	return &Expiry{Key: v.Key, Version: v.Version, Stamp: v.Stamp(), Newer: newer}
}

// expire returns which were done, in the order given.
func (e *env) expire(list ...*Expiry) (done []bool) {
	require.NoError(e.t, e.c.Expire(ctx, e.ns, "owner", slices.Clone(list)))
	require.NoError(e.t, e.s.Audit())
	for _, x := range list {
		done = append(done, x.Done)
	}
	return done
}

func (e *env) remove(key string, of VersionID) {
	_, err := e.c.Delete(ctx, e.ns, key, Removal{Of: of})
	require.NoError(e.t, err)
}

// The marker is a row that an iterator of the same command does not show.
func TestOneCommandMarksAKeyAndThinsItsVersions(t *testing.T) {
	e := newVersionedEnv(t, Enabled)
	for _, data := range []string{"1", "2", "3"} {
		e.put("k", data, 1)
	}
	was := e.allVersions()
	require.Equal(t, []bool{true, true}, e.expire(expiryOf(was[0], 0), expiryOf(was[2], 2)))
	now := e.allVersions()
	require.Len(t, now, 3)
	require.True(t, now[0].Marker)
	require.Equal(t, []VersionID{was[0].Version, was[1].Version}, []VersionID{now[1].Version, now[2].Version})
	_, err := e.c.Head(ctx, e.ns, "k")
	requireFails(t, err, store.KindNotFound, ReasonKey)
}

// LC-5, LC-7, LC-15: what has happened since the listing wins.
func TestAnExpiryKeepsWhatIsNoLongerAsItWasSeen(t *testing.T) {
	update := func(e *env, of VersionID, u *Update) {
		u.Of = of
		_, err := e.c.Update(ctx, e.ns, "k", u)
		require.NoError(t, err)
	}
	for name, meanwhile := range map[string]func(*env, []Version) *Expiry{
		"replaced": func(e *env, v []Version) *Expiry {
			e.put("k", "4")
			return expiryOf(v[0], 0)
		},
		"tagged": func(e *env, v []Version) *Expiry {
			update(e, v[2].Version, &Update{Set: AttrTags, Meta: Meta{Tags: []Pair{{"keep", "me"}}}})
			return expiryOf(v[2], 1)
		},
		"current again": func(e *env, v []Version) *Expiry {
			e.remove("k", v[0].Version)
			return expiryOf(v[1], 1)
		},
		"among the newest again": func(e *env, v []Version) *Expiry {
			e.remove("k", v[1].Version)
			return expiryOf(v[2], 2)
		},
		"gone": func(e *env, v []Version) *Expiry {
			e.remove("k", v[2].Version)
			return expiryOf(v[2], 1)
		},
		"locked": func(e *env, v []Version) *Expiry {
			update(e, v[2].Version, &Update{Set: AttrHold, Meta: Meta{Hold: HoldOn}})
			return expiryOf(e.allVersions()[2], 1)
		},
		"a marker that hides something": func(e *env, _ []Version) *Expiry {
			e.remove("k", Current)
			return expiryOf(e.allVersions()[0], 0)
		},
	} {
		e := newVersionedEnv(t, Enabled)
		for _, data := range []string{"1", "2", "3"} {
			e.put("k", data)
		}
		x := meanwhile(e, e.allVersions())
		before := e.allVersions()
		require.Equal(t, []bool{false}, e.expire(x), name)
		require.Equal(t, before, e.allVersions(), name)
	}
}

func TestExpiriesGoOnBehindARangeAndBehindWhatACommandCanDo(t *testing.T) {
	e := newEnv(t, 1)
	for i := range 300 {
		e.put(fmt.Sprintf("%03d%s", i, strings.Repeat("k", MaxKey-3)), "x")
	}
	for i := range 4 {
		e.put(fmt.Sprint("many blobs ", i), strings.Repeat("x", 600), slices.Repeat([]int{1}, 600)...)
	}
	e.s.Split(e.ns, []byte("010"))
	var list []*Expiry
	for _, v := range e.allVersions() {
		list = append(list, expiryOf(v, 0))
	}
	require.NotContains(t, e.expire(list...), false)
	require.Empty(t, e.allVersions())
}

func TestAReminderGoesWithItsVersion(t *testing.T) {
	e := newEnv(t, 1)
	reminders := func() []Reminder {
		all, _, err := e.c.Reminders(ctx, e.ns, Reminder{})
		require.NoError(t, err)
		return all
	}
	e.put("k", "1")
	v := e.allVersions()[0]
	r := Reminder{Key: "k", Version: v.Version, Due: 5}
	require.NoError(t, e.c.Remind(ctx, e.ns, r, v.Stamp(), []byte{1}, 0))
	for _, stale := range []uint64{v.Stamp(), 0} {
		requireFails(t, e.c.Remind(ctx, e.ns, Reminder{Key: "k", Version: v.Version}, stale, nil, 0), store.KindConflict, ReasonChanged)
	}
	require.Equal(t, []Reminder{r}, reminders())
	require.Equal(t, []byte{1}, e.allVersions()[0].Tiering)
	_, err := e.c.Rename(ctx, e.ns, "other", &Rename{From: "k", Stamp: e.allVersions()[0].Stamp()})
	require.NoError(t, err)
	require.Equal(t, []Reminder{{"other", v.Version, 5}}, reminders())
	e.put("other", "2")
	require.Empty(t, reminders())
}
