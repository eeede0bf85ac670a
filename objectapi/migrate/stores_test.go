package migrate

import (
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/objectapi/migrate/wire"
)

// sketch is a store's buckets by name. Each has one object, whose key is the bucket's creation time in the source.
type sketch map[string]sketchedBucket

type sketchedBucket struct{ created, record string }

func (s sketch) answer(r *http.Request) (int, string) {
	q := r.URL.Query()
	name := strings.Trim(r.URL.Path, "/")
	b, exists := s[name]
	switch {
	case name == "":
		var list strings.Builder
		for name, b := range s {
			fmt.Fprintf(&list, "<Bucket><Name>%s</Name><CreationDate>%s</CreationDate></Bucket>", name, b.created)
		}
		return 200, "<ListAllMyBucketsResult><Buckets>" + list.String() + "</Buckets></ListAllMyBucketsResult>"
	case !exists:
		return 404, "<Error><Code>NoSuchBucket</Code></Error>"
	case r.Method == http.MethodPut:
		doc, _ := io.ReadAll(r.Body)
		s[name] = sketchedBucket{b.created, string(doc)}
	case q.Has(wire.RecordQuery):
		return 200, b.record
	case q.Has("versions") || q.Has("list-type"):
		return 200, "<List><Version><Key>" + b.created + "</Key><ETag>e</ETag><UserMetadata/><Imported><Source>null</Source></Imported></Version><IsTruncated>false</IsTruncated></List>"
	}
	return 200, ""
}

// migrate prepares a run from a source with the buckets "NAME@CREATED ...", and stores their records.
func (s sketch) migrate(t *testing.T, buckets string, cfg Config) *Migration {
	source := sketch{}
	for b := range strings.FieldsSeq(buckets) {
		name, created, _ := strings.Cut(b, "@")
		source[name] = sketchedBucket{created: created}
	}
	cfg.From, cfg.To = fakeStore(source.answer), fakeStore(s.answer)
	cfg.Parallel, cfg.SourceIsCurrent, cfg.Report = 1, true, func(Finding) {}
	m, err := Prepare(t.Context(), cfg)
	require.NoError(t, err)
	for _, b := range m.buckets {
		if b.refused == nil {
			s[b.target] = source[b.name]
			require.NoError(t, b.claim(t.Context()))
		}
	}
	return m
}

func TestUsersFollowASourceToANewAddress(t *testing.T) {
	c := sketch{}
	c.migrate(t, "a@1 b@2", Config{Host: "old"})
	for _, cfg := range []Config{{Host: "new", Buckets: []string{"a"}}, {Host: "new"}, {Host: "newer"}} {
		m := c.migrate(t, "a@1 b@2", cfg)
		require.Equal(t, "old", m.FirstHost())
		require.False(t, m.OtherSource())
		require.Empty(t, m.ForeignBuckets())
		require.Empty(t, m.Neighbors())
	}
	require.True(t, c.migrate(t, "c@3", Config{Host: "old"}).OtherSource(), "another store has the first address")
	require.Equal(t, "other", c.migrate(t, "a@4", Config{Host: "other", Adopt: []string{"a"}}).FirstHost())
}

func TestARecreatedBucketMakesNoOtherStore(t *testing.T) {
	c := sketch{}
	c.migrate(t, "a@1 b@2", Config{Host: "h"})
	require.False(t, c.migrate(t, "a@1 b@3", Config{Host: "h", Rename: map[string]string{"b": "b2"}}).OtherSource())
	require.False(t, c.migrate(t, "a@1 b@3", Config{Host: "h"}).OtherSource())
}

func TestAnotherStoreIsNotProvenByItsOwnCopies(t *testing.T) {
	for _, buckets := range []string{"a@2 b@3", "b@3"} {
		c := sketch{}
		c.migrate(t, "a@1", Config{Host: "h"})
		for range 2 {
			require.True(t, c.migrate(t, buckets, Config{Host: "h"}).OtherSource())
		}
		require.Equal(t, "alias", c.migrate(t, buckets, Config{Host: "alias"}).FirstHost())
	}
}

func TestAdoptingABucketVouchesForItsStore(t *testing.T) {
	c := sketch{}
	c.migrate(t, "a@1", Config{Host: "h"})
	require.True(t, c.migrate(t, "a@2", Config{Host: "h", Rename: map[string]string{"a": "a2"}}).OtherSource())
	require.False(t, c.migrate(t, "a@2", Config{Host: "h", Adopt: []string{"a"}}).OtherSource())
	require.False(t, c.migrate(t, "a@2", Config{Host: "h"}).OtherSource())
}

func TestANeighborMustBeDeniedTheNewBuckets(t *testing.T) {
	c := sketch{}
	c.migrate(t, "a@1", Config{Host: "one"})
	for range 2 {
		require.Equal(t, []Neighbor{{"one", []string{"b"}}}, c.migrate(t, "a@2 b@3", Config{Host: "two"}).Neighbors())
	}
}

func TestNamingABucketDoesNotProveAStore(t *testing.T) {
	c := sketch{}
	c.migrate(t, "a@1", Config{Host: "h"})
	require.False(t, c.migrate(t, "a@1 b@2", Config{Host: "h", Buckets: []string{"b"}}).OtherSource())
	require.True(t, c.migrate(t, "c@3", Config{Host: "h", Buckets: []string{"c"}}).OtherSource())
}

func TestARenameFollowsItsBucket(t *testing.T) {
	c := sketch{}
	rename := map[string]string{"a": "site"}
	c.migrate(t, "a@1", Config{Host: "old", Rename: rename})
	require.Equal(t, rename, c.migrate(t, "a@1", Config{Host: "new"}).Renamed())

	c["site"] = sketchedBucket{"2", c["site"].record}
	require.Equal(t, rename, c.migrate(t, "a@2", Config{Host: "new"}).Renamed(), "only its creation time has changed")
	require.Empty(t, c.migrate(t, "a@3", Config{Host: "new"}).Renamed())
	require.Empty(t, c.migrate(t, "a@4", Config{Host: "other"}).Renamed())
}

func TestAChangedBucketMovesOnlyWithAProvenStore(t *testing.T) {
	c := sketch{}
	c.migrate(t, "a@1 b@2", Config{Host: "old"})
	c["a"] = sketchedBucket{"another key", c["a"].record}
	require.Error(t, c.migrate(t, "a@1", Config{Host: "new"}).buckets[0].refused)
	require.Error(t, c.migrate(t, "a@3 b@2", Config{Host: "new"}).buckets[0].refused)
	require.NoError(t, c.migrate(t, "a@1 b@2", Config{Host: "new"}).buckets[0].refused)
}

func TestAChangedBucketDoesNotMoveBackToAStaleStore(t *testing.T) {
	for _, stale := range []string{"old", "new", "alias"} {
		c := sketch{}
		for _, host := range []string{"old", "new", "newer"} {
			c.migrate(t, "a@1 b@2", Config{Host: host})
		}
		c["a"] = sketchedBucket{"written since", c["a"].record}
		for _, buckets := range []string{"a@1", "a@1 b@2", "a@1 b@2"} {
			require.ErrorContains(t, c.migrate(t, buckets, Config{Host: stale}).buckets[0].refused, "--adopt a")
		}
		require.NoError(t, c.migrate(t, "a@1", Config{Host: stale, Adopt: []string{"a"}}).buckets[0].refused)
	}
}

func TestAdoptingANewBucketVouchesForItsStore(t *testing.T) {
	c := sketch{}
	c.migrate(t, "a@1", Config{Host: "h"})
	for _, adopt := range [][]string{{"b"}, nil} {
		m := c.migrate(t, "b@2", Config{Host: "h", Buckets: []string{"b"}, Adopt: adopt})
		require.False(t, m.OtherSource())
		require.Empty(t, m.Neighbors())
	}
}
