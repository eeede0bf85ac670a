package machine

import (
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/cairn-storage/cairn/store"
)

// version is what the model keeps of one.
type version struct {
	id           VersionID
	data         string
	marker, held bool
}

// lineage is a bucket beside a model of its versions, the newest of a key first.
type lineage struct {
	*env
	bare     *Client
	rules    Rules
	versions map[string][]version
	told     map[string][]ChangeKind
}

var versionedKeys = rapid.SampledFrom([]string{"a", "b/1", "b/2", "c"})

func (h *lineage) configure(t *rapid.T) {
	h.rules.Gen++
	h.rules.Versioning = rapid.SampledFrom([]Versioning{Enabled, Enabled, Suspended}).Draw(t, "versioning")
	h.c = h.bare.Under(h.rules, Cause{})
}

func (h *lineage) pass(t *rapid.T) {
	h.now = h.now.Add(time.Millisecond)
	if rapid.IntRange(0, 4).Draw(t, "split") == 0 {
		h.reshape(versionedKeys.Draw(t, "at"))(t)
	}
}

func (h *lineage) find(key string, id VersionID) int {
	return slices.IndexFunc(h.versions[key], func(v version) bool { return v.id == id })
}

// push adds a version to the model, if err says that the machine did.
func (h *lineage) push(t *rapid.T, key string, v version, kind ChangeKind, err error) {
	if null := h.find(key, NullVersion); h.rules.Versioning != Enabled && null >= 0 {
		if h.versions[key][null].held {
			requireFails(t, err, store.KindDenied, ReasonLocked)
			return
		}
		h.versions[key] = slices.Delete(h.versions[key], null, null+1)
	}
	require.NoError(t, err)
	require.Equal(t, h.rules.Versioning == Enabled, v.id != NullVersion)
	h.versions[key] = slices.Insert(h.versions[key], 0, v)
	h.told[key] = append(h.told[key], kind)
}

func (h *lineage) write(t *rapid.T) {
	key, data := versionedKeys.Draw(t, "key"), rapid.StringOfN(rapid.RuneFrom([]rune("xyz")), 6, 9, -1).Draw(t, "data")
	var info *Info
	var err error
	if cuts := [][]int{nil, {3}, {1, 1, 1, 1, 1}, {}}[rapid.IntRange(0, 3).Draw(t, "shape")]; cuts == nil || len(cuts) > 0 {
		info, err = h.c.Put(ctx, h.ns, key, h.object(key, data, cuts...))
	} else {
		id, parts := h.upload(key, data[:2], data[2:])
		if info, err = h.c.Complete(ctx, h.ns, key, id, &Complete{Parts: parts}); err != nil {
			_, aerr := h.c.Abort(ctx, h.ns, key, id)
			require.NoError(t, aerr)
		}
	}
	v := version{id: NullVersion, data: data}
	if err == nil && info.Versioned {
		v.id = info.Version
	}
	h.push(t, key, v, Created, err)
}

func (h *lineage) mark(t *rapid.T) {
	if h.rules.Versioning == Unversioned {
		t.Skip()
	}
	key := versionedKeys.Draw(t, "key")
	d, err := h.c.Delete(ctx, h.ns, key, Removal{})
	h.push(t, key, version{id: d.Version, marker: true}, Marked, err)
}

func (h *lineage) some(t *rapid.T) (key string, at int) {
	if key = versionedKeys.Draw(t, "key"); len(h.versions[key]) == 0 {
		t.Skip()
	}
	return key, rapid.IntRange(0, len(h.versions[key])-1).Draw(t, "which")
}

func (h *lineage) remove(t *rapid.T) {
	key, at := h.some(t)
	v := h.versions[key][at]
	d, err := h.c.Delete(ctx, h.ns, key, Removal{Of: v.id, Bypass: true})
	if v.held {
		requireFails(t, err, store.KindDenied, ReasonLocked)
		return
	}
	require.NoError(t, err)
	require.Equal(t, Deleted{Existed: true, Marker: v.marker, Version: v.id}, d)
	h.versions[key] = slices.Delete(h.versions[key], at, at+1)
	h.told[key] = append(h.told[key], Removed)
}

func (h *lineage) hold(t *rapid.T) {
	key, at := h.some(t)
	v := &h.versions[key][at]
	hold := map[bool]Hold{false: HoldOn, true: HoldOff}[v.held]
	_, err := h.c.Update(ctx, h.ns, key, &Update{Of: v.id, Set: AttrHold, Meta: Meta{Hold: hold}})
	require.Equal(t, v.marker, err != nil, err)
	v.held = !v.held && !v.marker
}

func (h *lineage) deliver(t *rapid.T) {
	changes, more, err := h.c.Outbox(ctx, h.ns, Events, nil, MaxPage)
	require.NoError(t, err)
	require.False(t, more)
	got := map[string][]ChangeKind{}
	for _, c := range changes {
		got[c.Key] = append(got[c.Key], c.Kind)
	}
	require.Equal(t, h.told, got)
	require.NoError(t, h.c.Done(ctx, h.ns, Events, changes))
	clear(h.told)
}

func (h *lineage) check(t *rapid.T) {
	var want, objects []string
	for _, key := range slices.Sorted(maps.Keys(h.versions)) {
		for i, v := range h.versions[key] {
			want = append(want, line(key, v.id, v.marker, i == 0))
			_, data, err := h.read(key, Window{Len: -1, Of: v.id})
			require.Equal(t, v.marker, err != nil, err)
			require.Equal(t, v.data, data)
			if i == 0 && !v.marker {
				objects = append(objects, key)
			}
		}
	}
	require.Equal(t, want, h.listAll(t, rapid.IntRange(1, 4).Draw(t, "page"), rapid.Bool().Draw(t, "as clients know it")))
	page, err := h.c.List(ctx, h.ns, List{Max: MaxPage})
	require.NoError(t, err)
	for i, x := range page.Entries {
		require.Equal(t, objects[i], x.Key)
	}
	require.Len(t, page.Entries, len(objects))
	require.NoError(t, h.s.Audit())
}

func line(key string, id VersionID, marker, latest bool) string {
	return key + " " + id.String() + map[bool]string{true: " marker"}[marker] + map[bool]string{true: " latest"}[latest]
}

func (h *lineage) listAll(t require.TestingT, size int, shown bool) (all []string) {
	for l := (ListVersions{List: List{Max: size}}); ; {
		page, err := h.c.ListVersions(ctx, h.ns, l)
		require.NoError(t, err)
		for _, v := range page.Entries {
			all = append(all, line(v.Key, v.ID(), v.Marker, v.Latest))
		}
		if !page.More {
			return all
		}
		if l.After, l.AfterVersion = page.Next, page.NextVersion; shown {
			l.AfterVersion = page.Entries[len(page.Entries)-1].ID()
		}
	}
}

// Versions, markers, holds and the outbox against a model, with a clock that mostly stands and
// ranges that split. No blob is lost or kept too long, and in the end no row is left.
func TestVersionsAgainstAModel(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		h := &lineage{env: newEnv(t, 1), rules: Rules{Gen: 1, Events: true}, versions: map[string][]version{}, told: map[string][]ChangeKind{}}
		h.bare, h.c = h.c, h.c.Under(h.rules, Cause{})
		t.Repeat(map[string]func(*rapid.T){
			"configure": h.configure, "pass": h.pass, "write": h.write, "write too": h.write, "mark": h.mark,
			"remove": h.remove, "hold": h.hold, "deliver": h.deliver, "count": h.count, "": h.check,
		})
		for key, versions := range h.versions {
			for _, v := range versions {
				_, _ = h.c.Update(ctx, h.ns, key, &Update{Of: v.id, Set: AttrHold}) // fails for a marker
				_, err := h.c.Delete(ctx, h.ns, key, Removal{Of: v.id})
				require.NoError(t, err)
			}
		}
		require.NoError(t, h.c.Seal(ctx, h.ns))
	})
}

func TestLargeVersionsAreListedInSeveralReplies(t *testing.T) {
	h := &lineage{env: newEnv(t, 1)}
	h.c = h.c.Under(Rules{Gen: 1, Versioning: Enabled}, Cause{})
	const n = 3 * maxReply / MaxHeaders
	for range n {
		_, err := h.c.Put(ctx, h.ns, "k", &Put{Meta: Meta{Expires: strings.Repeat("x", MaxHeaders)}})
		require.NoError(t, err)
	}
	all := h.listAll(t, MaxPage, false)
	require.Len(t, slices.Compact(slices.Sorted(slices.Values(all))), n)
	require.Len(t, all, n)
	require.Equal(t, 1, strings.Count(strings.Join(all, ""), "latest"))
}
