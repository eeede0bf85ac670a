package compat

import (
	"crypto/md5"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/internal/version"
)

// split is a range that the operator has made.
type split struct{ Name, Start string }

func decode[T any](t *testing.T, text string) (value T) {
	t.Helper()
	require.NoError(t, json.Unmarshal([]byte(text), &value))
	return value
}

// version returns the active cluster version. The first release's CLI cannot ask, and counts as 1.
func (c *cluster) version(t *testing.T) version.Cluster {
	if !strings.Contains(c.run(t, "version", "--json"), "max_cluster_version") {
		return 1
	}
	return version.Cluster(decode[client.UpgradeStatus](t, c.run(t, "upgrade", "status", "--json")).Version)
}

func (c *cluster) finalize(t *testing.T) {
	c.retry(t, "upgrade", "finalize") // each node must have registered its new binary
	require.Equal(t, version.Max, c.version(t))
}

// retry repeats a command until it succeeds, and returns its output.
func (c *cluster) retry(t *testing.T, args ...string) (out string) {
	t.Helper()
	eventually(t, func() error {
		r := c.try(t, args...)
		out = r.stdout
		if r.exit != 0 {
			return fmt.Errorf("cairn %s: %s", strings.Join(args, " "), r.stderr)
		}
		return nil
	})
	return out
}

// writeVersion3 stores what only cluster version 3 and later can.
func (inv *inventory) writeVersion3(t *testing.T, c *cluster) {
	inv.writePacks(t, c)
	inv.split(t, c, plainBucket, fmt.Sprint(inv.Round, "/packed/2"))
	// A filesystem from before version 3 cannot split until some minutes after the upgrade.
	wasSplit := slices.ContainsFunc(inv.Splits, func(s split) bool { return s.Name == "fs:"+plain })
	if canMount() && (inv.Round == 1 || wasSplit) {
		inv.splitFilesystem(t, c)
	}

	var tags strings.Builder
	for i := range 10 {
		fmt.Fprintf(&tags, "<Tag><Key>key%d</Key><Value>%s</Value></Tag>", i, strings.Repeat(fmt.Sprint(inv.Round), 200))
	}
	document := "<Tagging><TagSet>" + tags.String() + "</TagSet></Tagging>"
	sum := md5.Sum([]byte(document))
	status, reply := c.send(t, "s3", http.MethodPut, "/"+plainBucket+"?tagging", document, "Content-MD5", base64.StdEncoding.EncodeToString(sum[:]))
	require.Less(t, status, http.StatusMultipleChoices, reply)
	inv.Settings = map[string]string{"tagging": tags.String()}

	// A quota of objects makes each range keep a tally.
	inv.Quota = c.run(t, "account", "quota", "root", "--objects", "1000000", "--buckets", fmt.Sprint(100+inv.Round), "--json")
	inv.put(t, c.sdk(c.root), object{Bucket: plainBucket, Key: fmt.Sprint(inv.Round, "/counted"), Parts: []part{{inv.Round, 10}}})
	inv.MetricsToken = c.run(t, "metrics", "token", "--rotate")
}

// writePacks writes small objects at once, so that they share packs.
func (inv *inventory) writePacks(t *testing.T, c *cluster) {
	objects, sdk := make([]object, 40), c.sdk(c.root)
	errs := make([]error, len(objects))
	var writers sync.WaitGroup
	for i := range objects {
		objects[i] = object{Bucket: plainBucket, Key: fmt.Sprint(inv.Round, "/packed/", i), Parts: []part{{i, 5000 + i}}}
		if i%10 == 0 {
			objects[i].Encryption = sseS3
		}
		writers.Go(func() { errs[i] = objects[i].put(t, sdk) })
	}
	writers.Wait()
	require.NoError(t, errors.Join(errs...))
	inv.Objects = append(inv.Objects, objects...)
}

// split makes a range begin at a key, and moves it to another metadata group.
func (inv *inventory) split(t *testing.T, c *cluster, name, key string) {
	made := decode[client.RangeList](t, c.retry(t, "metadata", "split", name, key, "--json"))
	at := slices.IndexFunc(made.Ranges, func(r client.Range) bool { return r.Start == made.Key })
	require.GreaterOrEqual(t, at, 0, "%+v", made)
	c.retry(t, "metadata", "move", name, key, "--to", fmt.Sprint(made.Ranges[at].Group%2+1))
	inv.Splits = append(inv.Splits, split{name, made.Key})
}

// splitFilesystem gives a new directory a range of its own, and renames and links files into it.
func (inv *inventory) splitFilesystem(t *testing.T, c *cluster) {
	history, dir, other := inv.Filesystems[plain], fmt.Sprint("split", inv.Round), fmt.Sprint("round", inv.Round)
	apply := func(root string, changes ...change) {
		for _, ch := range changes {
			require.NoError(t, ch.apply(root))
		}
		history.Changes = append(history.Changes, changes...)
	}
	c.mounted(t, plain, func(root string) {
		apply(root, change{Op: "mkdir", Path: dir}, change{Op: "write", Path: dir + "/before", Seed: 1, Size: 20_000})
		inv.split(t, c, "fs:"+plain, "/"+dir)
		apply(root,
			change{Op: "write", Path: dir + "/after", Seed: 2, Size: 20_000},
			change{Op: "rename", Path: dir + "/moved", From: other + "/4"},
			change{Op: "link", Path: dir + "/linked", From: other + "/5"},
		)
	})
	c.run(t, "fs", "snapshot", plain, "--name", dir)
	history.Snapshots[dir] = len(history.Changes)
}

func (inv *inventory) verifyVersion3(t *testing.T, c *cluster) {
	if len(inv.Splits) == 0 {
		t.Skip("nothing was written at cluster version 3")
	}
	var found []split
	for _, r := range decode[client.RangeList](t, c.run(t, "metadata", "ranges", "--json")).Ranges {
		found = append(found, split{r.Name, r.Start})
	}
	require.Subset(t, found, inv.Splits)
	for name, document := range inv.Settings {
		_, reply := c.send(t, "s3", http.MethodGet, "/"+plainBucket+"?"+name, "")
		require.Contains(t, reply, document)
	}
	require.Subset(t, decode[map[string]any](t, c.run(t, "account", "quota", "root", "--json")), decode[map[string]any](t, inv.Quota))
	require.Equal(t, inv.MetricsToken, c.run(t, "metrics", "token"))
}
