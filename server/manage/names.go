package manage

import (
	"context"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	dto "github.com/prometheus/client_model/go"

	"github.com/cairn-storage/cairn/account/caller"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/blockapi/permit"
	"github.com/cairn-storage/cairn/blockapi/volumeops"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/fileapi/fileops"
	"github.com/cairn-storage/cairn/fileapi/guard"
	"github.com/cairn-storage/cairn/objectapi/authz"
	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/store"
)

// Names decides which names a caller may learn from the cluster's reports, metrics and ranges: those
// that it could list in place.
type Names struct {
	Nodes Nodes
	// These are nil until their services have started.
	Volumes *volumeops.Service
	Files   *fileops.Service
}

// listing authorizes the list of the resources of a kind, in the account of a canonical id.
func listing(c *caller.Caller, kind store.Kind, owner string) error {
	switch kind {
	case store.KindObject:
		return authz.AuthorizeBucketList(c, owner)
	case store.KindBlock:
		return c.Authorize(permit.Account(c.Origin.Region, owner).Request(volumeops.DescribeVolumes, c.Who))
	case store.KindFile:
		return c.Authorize(fileops.OfAll(c, fileops.ActionDescribe, "file-system/*", owner))
	}
	return nil
}

// ReadsEveryName refuses a caller whose own policies keep any resource, key or path from it. It guards
// what has them in free form, such as logs. It needs no quorum.
func ReadsEveryName(c *caller.Caller) error {
	c = c.Viewer()
	if err := c.RequireEveryAccount(); err != nil {
		return err
	}
	filesystems := "arn:aws:elasticfilesystem:" + c.Origin.Region + ":*:file-system/*"
	for _, q := range []iam.Request{
		{Action: "s3:ListAllMyBuckets", Resource: authz.ARNPrefix + "*"}, {Action: authz.ListBucket, Resource: authz.ARNPrefix + "*"},
		{Action: volumeops.DescribeVolumes, Resource: "*"}, {Action: fileops.ActionDescribe, Resource: filesystems},
		{Action: guard.ActionMount, Resource: filesystems}, {Action: guard.ActionRoot, Resource: filesystems},
	} {
		q.Every = true
		if err := c.Authorize(q); err != nil {
			return err
		}
	}
	return nil
}

// authorize refuses the name of a bucket, a volume or a filesystem, and with contents also the keys or
// paths in it.
func (n *Names) authorize(c *caller.Caller, kind store.Kind, name string, contents bool) error {
	switch {
	case kind == store.KindObject:
		b, err := findBucket(c, n.Nodes, name)
		if err == nil && contents {
			return authz.AuthorizeListing(c, b, authz.ListBucket)
		}
		if err != nil {
			return err
		}
		return listing(c, kind, b.Owner)
	case kind == store.KindBlock && n.Volumes != nil:
		volumes, err := n.Volumes.Describe(c, volumeops.DescribeVolumes)
		if err == nil {
			_, err = volumes.Volume(name)
		}
		return err
	case kind == store.KindFile && n.Files != nil:
		f, err := n.Files.Locate(c, name, nil, fileops.ActionDescribe)
		if err == nil && contents {
			return n.Files.Authorize(c, f, everyFile...)
		}
		if err != nil {
			return err
		}
		return listing(c, kind, f.Owner)
	}
	return store.Errorf(store.KindUnavailable, "find resource", "the node is not ready; see `cairn status`")
}

// lookupTime bounds the lookups for one response, which has to work without metadata.
const lookupTime = 2 * time.Second

// filter returns a function that reports whether a name may be shown. One that cannot be looked up is
// shown to those who read every name. Call end afterwards.
func (n *Names) filter(c *caller.Caller, contents bool) (shows func(store.Kind, string) bool, end func()) {
	ctx, end := context.WithTimeout(c.Request.Context(), lookupTime)
	viewer := c.Viewer().WithContext(ctx)
	unknown := ReadsEveryName(c) == nil
	decided := map[string]bool{}
	return func(kind store.Kind, name string) bool {
		key := fmt.Sprint(kind, " ", name)
		if _, ok := decided[key]; !ok {
			err := n.authorize(viewer, kind, name, contents)
			decided[key] = err == nil || unknown && !store.Is(err, store.KindDenied)
		}
		return decided[key]
	}, end
}

var labelKinds = map[string]store.Kind{"bucket": store.KindObject, "volume": store.KindBlock, "filesystem": store.KindFile}

// Series leaves out the series of the resources that the caller may not list.
func (n *Names) Series(c *caller.Caller, families []*dto.MetricFamily) []*dto.MetricFamily {
	if ReadsEveryName(c) == nil {
		return families
	}
	shows, end := n.filter(c, false)
	defer end()
	hidden := func(label *dto.LabelPair) bool {
		kind, names := labelKinds[label.GetName()]
		return names && !shows(kind, label.GetValue())
	}
	for _, family := range families {
		family.Metric = slices.DeleteFunc(family.Metric, func(m *dto.Metric) bool { return slices.ContainsFunc(m.Label, hidden) })
	}
	return slices.DeleteFunc(families, func(family *dto.MetricFamily) bool { return len(family.Metric) == 0 })
}

// listsKeys reports whether a response may name the keys of a bucket.
func listsKeys(c *caller.Caller, b *bucket.Bucket) bool {
	return authz.AuthorizeListing(c.Viewer(), b, authz.ListBucket) == nil
}

// withoutKeys hides a message that may name a key.
func withoutKeys(message string) string {
	if message == "" {
		return ""
	}
	return "(hidden: it may name keys that you may not list)"
}

// Trace leaves out the requests to buckets that the caller may not list, as when their own policies deny it.
func (n *Names) Trace(c *caller.Caller, requests []client.TracedRequest) []client.TracedRequest {
	shows, end := n.filter(c, true)
	defer end()
	return slices.DeleteFunc(requests, func(r client.TracedRequest) bool {
		name, _, _ := strings.Cut(r.Resource, "/")
		return c.Who != nil && name != "" && !shows(store.KindObject, name)
	})
}

var (
	volumeIDs = regexp.MustCompile(`\bvol-[0-9a-f]{17}\b`)
	// quoted matches a string of JSON, and a key or a path in a message.
	quoted = regexp.MustCompile(`"(?:[^"\\]|\\.)*"`)
	// lastErrors matches the error of stuck work, which may name any resource.
	lastErrors = regexp.MustCompile(`(has made no progress[^:]*): ` + quoted.String())
	// mentions match how messages name a resource: those about damaged data, and lists.
	mentions = []*regexp.Regexp{
		regexp.MustCompile(`(?m)(^|: |\bof |\bin )(bucket|filesystem) ([\w.-]*[\w-])()`),
		regexp.MustCompile(`(^| )(bucket|filesystem|volume) ([\w.-]*[\w-])(,| and|$)`),
	}
)

// Report returns a report about the cluster, or an error, as the caller may see it. A message that
// names a resource which it may not list loses that name, and the keys and paths that it quotes.
func (n *Names) Report(c *caller.Caller, report any) any {
	text, err := json.Marshal(report)
	if c.Who == nil || err != nil { // it cannot be sent either
		return report
	}
	shows, end := n.filter(c, true)
	defer end()
	shown := quoted.ReplaceAllStringFunc(string(text), func(literal string) string {
		var message string
		_ = json.Unmarshal([]byte(literal), &message) // it came from json.Marshal
		edited := message
		for _, pattern := range mentions {
			edited = pattern.ReplaceAllStringFunc(edited, func(mention string) string {
				m := pattern.FindStringSubmatch(mention)
				if volumeIDs.MatchString(m[3]) || shows(labelKinds[m[2]], m[3]) {
					return mention
				}
				return m[1] + m[2] + " (hidden)" + m[4]
			})
		}
		if lastErrors.MatchString(edited) && ReadsEveryName(c) != nil {
			edited = lastErrors.ReplaceAllString(edited, "$1")
		}
		if edited == message {
			return literal
		}
		encoded, _ := json.Marshal(quoted.ReplaceAllLiteralString(edited, "(hidden)")) // a string always can be
		return string(encoded)
	})
	return json.RawMessage(volumeIDs.ReplaceAllStringFunc(shown, func(id string) string {
		if shows(store.KindBlock, id) {
			return id
		}
		return "vol-hidden"
	}))
}
