package admin

import (
	"cmp"
	"net/http"
	"slices"
	"strings"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/objectapi/authz"
	"github.com/cairn-storage/cairn/store"
)

// listRangesInScope leaves out the ranges of accounts that the caller does not reach, and what its
// policies do not let it list.
func (h rangeHandler) listRangesInScope(r *http.Request) (any, error) {
	c := recordingOf(r).check
	if c == nil || c.who == nil {
		return h.listRanges(r)
	}
	n, err := h.nodes.firstReady()
	if err != nil {
		return nil, err
	}
	visible := map[string]store.Kind{}
	for ns, entry := range n.Root().View().Namespaces() {
		if inScope(r, entry.Owner) && c.listable(ns.Kind(), entry.Owner) {
			visible[namespaceName(ns, entry)] = ns.Kind()
		}
	}
	all, err := h.listRanges(r)
	if err != nil && !store.Is(err, store.KindNotFound) {
		return nil, err
	}
	list, _ := all.(client.RangeList)
	list.Ranges = slices.DeleteFunc(list.Ranges, func(x client.Range) bool {
		_, ok := visible[x.Name]
		return !ok
	})
	if name := r.URL.Query().Get("name"); name != "" && len(list.Ranges) == 0 {
		return nil, &store.Error{Op: "find ranges", Kind: store.KindNotFound, Resource: name, Hint: "name a bucket, fs:NAME or volume:NAME that you may list"}
	}
	for i := range list.Ranges {
		x := &list.Ranges[i]
		c.hideBounds(visible[x.Name], x)
	}
	return list, nil
}

// listable reports whether a signed caller may list an account's resources of a kind.
func (c *check) listable(kind store.Kind, owner string) bool {
	owner = cmp.Or(owner, c.who.CanonicalID)
	switch kind {
	case store.KindObject:
		return c.mayListBuckets(owner) == nil
	case store.KindBlock:
		return c.mayListEC2("ec2:DescribeVolumes", owner) == nil
	case store.KindFile:
		return c.mayListFilesystems(owner) == nil
	}
	return kind == store.KindTable
}

// hideBounds takes the keys and directories out of a range if the caller may not list them.
func (c *check) hideBounds(kind store.Kind, x *client.Range) {
	hasNames := x.Start != "" || x.End != "" || len(x.Directories) > 0
	if hasNames && c.askForNames(kind, x.Name) != nil {
		x.Start = hideKey(x.Start)
		x.End = hideKey(x.End)
		x.Directories = nil
	}
}

// hideKey keeps the empty key, which marks the first and the last range.
func hideKey(key string) string {
	if key == "" {
		return ""
	}
	return client.HiddenKey
}

// askForNames returns nil if the caller may list the objects or directories in a namespace.
func (c *check) askForNames(kind store.Kind, name string) error {
	if c.who == nil {
		return nil
	}
	switch kind {
	case store.KindObject:
		b, err := c.bucket(name)
		if err != nil {
			return err
		}
		return c.decideS3(authz.Question{Bucket: b, Action: "s3:ListBucket"}, c.decide)
	case store.KindFile:
		f, err := c.files.named(c.ctx, strings.TrimPrefix(name, rangePrefixes[kind]))
		if err != nil {
			return err
		}
		return c.askEFS(f, "", efs+"ClientMount", efs+"ClientRootAccess")
	}
	return nil
}
