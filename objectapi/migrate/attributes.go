package migrate

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/cairn-storage/cairn/internal/s3client"
	"github.com/cairn-storage/cairn/objectapi/s3xml"
)

// attributes are the parts of a version that can change while its time and ETag stay.
type attributes struct {
	tags      string // a sorted query string
	retention retention
	hold      bool

	// Only of a source's version.
	released    bool // its hold is OFF, which differs from never having had one
	tagsUnknown bool
}

func newAttributes(tags, mode, until, hold string) attributes {
	return attributes{tags: sortedTags(tags), retention: newRetention(mode, until), hold: strings.EqualFold(hold, "ON"), released: strings.EqualFold(hold, "OFF")}
}

func (a attributes) equal(o attributes) bool {
	return a.tags == o.tags && a.retention == o.retention && a.hold == o.hold
}

type retention struct{ mode, until string }

func newRetention(mode, until string) retention {
	t, err := time.Parse(time.RFC3339, until)
	if mode == "" || err != nil {
		return retention{}
	}
	return retention{strings.ToUpper(mode), t.UTC().Format("2006-01-02T15:04:05.000Z")}
}

// binds reports whether the retention has not ended.
func (r retention) binds() bool {
	until, err := time.Parse(time.RFC3339, r.until)
	return err == nil && until.After(time.Now())
}

// protected reports whether the version may not be deleted or replaced.
func (a attributes) protected() bool { return a.hold || a.retention.binds() }

func sortedTags(tags string) string {
	v, _ := url.ParseQuery(tags) // both stores write them encoded
	return s3client.EncodeQuery(v)
}

func importedAttributes(v *version) attributes {
	i := v.Imported
	return newAttributes(i.Tags, i.Mode, i.Until, i.Hold)
}

// listedAttributes returns those of a source's version, if its listing has them.
func listedAttributes(v *version) (a attributes, known bool) {
	if v.UserMetadata == nil {
		return a, false
	}
	h := v.listedHeaders()
	return newAttributes(v.UserTags, h.Get(modeHeader), h.Get(untilHeader), h.Get(holdHeader)), true
}

const (
	modeHeader  = "X-Amz-Object-Lock-Mode"
	untilHeader = "X-Amz-Object-Lock-Retain-Until-Date"
	holdHeader  = "X-Amz-Object-Lock-Legal-Hold"
)

// attributesOf returns those of a source's version, without the tags that Cairn does not allow.
func (b *bucket) attributesOf(ctx context.Context, v *version, mayHaveTags bool) (attributes, error) {
	a, err := b.readAttributes(ctx, v, mayHaveTags)
	tags, _ := url.ParseQuery(a.tags)
	for _, key := range slices.Sorted(maps.Keys(tags)) {
		if !validTag(key, tags.Get(key)) {
			b.Report(b.about(pair{from: v}, "tagging", fmt.Sprintf(invalidTag, key)))
			delete(tags, key)
		}
	}
	a.tags = s3client.EncodeQuery(tags)
	return a, err
}

// readAttributes returns those of a source's version. Locks are asked for by name, because GetObject
// silently omits them for a key that may not read them.
func (b *bucket) readAttributes(ctx context.Context, v *version, mayHaveTags bool) (attributes, error) {
	if a, known := listedAttributes(v); known {
		return a, nil
	}
	var doc struct {
		Tags                          []struct{ Key, Value string } `xml:"TagSet>Tag"`
		Mode, RetainUntilDate, Status string
	}
	denied := false
	for subresource, wanted := range map[string]bool{"tagging": mayHaveTags, "retention": b.locked, "legal-hold": b.locked} {
		if !wanted {
			continue
		}
		_, err := b.do(ctx, b.From, b.sourceRequest(http.MethodGet, v, subresource), &doc)
		switch code := s3client.Code(err); {
		case code == "NoSuchKey" || code == "NoSuchVersion":
			return attributes{}, errChanged
		case subresource == "tagging" && code == "AccessDenied":
			denied = true
			b.tagsDenied.Do(func() {
				b.omit("tagging", "the source's key may not read the tags of its objects, so they are not copied")
			})
		case err != nil && !unset(err) && code != "NoSuchObjectLockConfiguration":
			return attributes{}, fmt.Errorf("read its %s: %w", subresource, err)
		case subresource == "tagging":
			b.tagsRead.Store(true)
		}
	}
	tags := url.Values{}
	for _, t := range doc.Tags {
		tags.Set(t.Key, t.Value)
	}
	a := newAttributes(tags.Encode(), doc.Mode, doc.RetainUntilDate, doc.Status)
	a.tagsUnknown = denied
	return a, nil
}

// maxTagHeader bounds the tags that go with the data, in bytes: all headers may have 8 KiB.
const maxTagHeader = 2 << 10

// setHeaders adds the attributes to a request that creates a version, and returns those that fit.
func (a attributes) setHeaders(h http.Header) attributes {
	if len(a.tags) > maxTagHeader {
		a.tags = ""
	} else if a.tags != "" {
		h.Set("X-Amz-Tagging", a.tags)
	}
	if a.retention.mode != "" {
		h.Set(modeHeader, a.retention.mode)
		h.Set(untilHeader, a.retention.until)
	}
	if a.hold {
		h.Set(holdHeader, "ON")
	}
	return a
}

// update gives a copy the attributes that its source has now.
func (b *bucket) update(ctx context.Context, x pair) error {
	want, err := b.attributesOf(ctx, x.from, true)
	have := importedAttributes(x.to)
	if err == nil && have.retention.binds() && (want.retention.mode != have.retention.mode || want.retention.until < have.retention.until) {
		b.Report(b.about(x, "lock", "its retention was shortened or changed its mode in the source; the copy keeps "+have.retention.mode+" until "+have.retention.until))
		want.retention = have.retention
	}
	if err == nil {
		want = b.limitUpdate(x, have, want)
		err = b.setAttributes(ctx, x, have, want)
	}
	switch {
	case err != nil:
	case have.equal(want):
		b.Progress.passed(x.from, &b.Progress.Unchanged)
	default:
		b.Progress.passed(x.from, &b.Progress.Updated)
	}
	return err
}

// limitUpdate returns want without the changes for which the source gives no evidence.
func (b *bucket) limitUpdate(x pair, have, want attributes) attributes {
	if want.tagsUnknown {
		want.tags = have.tags
	}
	if have.hold && !want.hold && !want.released {
		b.Report(b.about(x, "lock", "the source has no record of its legal hold, so the copy keeps it; set or release the hold in the source"))
		want.hold = true
	}
	if b.record.Doubt != "" && !have.equal(want) {
		b.Report(b.about(x, "restored", Withheld("its copy keeps its tags and locks", b.record.Doubt)))
		return have
	}
	return want
}

// checkLock reports a copy that a client has changed, and that is less protected than its source.
func (b *bucket) checkLock(ctx context.Context, x pair) error {
	want, err := b.readAttributes(ctx, x.from, false)
	if err != nil || !want.protected() {
		return err
	}
	r := s3client.Request{Method: http.MethodHead, Bucket: b.target, Key: x.to.Key, Query: query("", "versionId", x.to.ID)}
	h, err := b.do(ctx, b.cluster(), r, nil)
	if err != nil {
		return fmt.Errorf("read the locks of its copy: %w", err)
	}
	have := newAttributes("", h.Get(modeHeader), h.Get(untilHeader), h.Get(holdHeader))
	weaker := have.retention.until < want.retention.until || have.retention.mode != want.retention.mode && have.retention.mode != "COMPLIANCE"
	if want.hold && !have.hold || want.retention.binds() && weaker {
		b.Report(b.about(x, "lock", "a client has changed its copy, which lacks the source's retention or legal hold; set that in the cluster"))
	}
	return nil
}

func (b *bucket) setAttributes(ctx context.Context, x pair, have, want attributes) error {
	changes := map[string]*s3xml.Writer{}
	if have.tags != want.tags {
		w := s3xml.NewWriter("Tagging")
		w.Open("TagSet")
		tags, _ := url.ParseQuery(want.tags)
		for _, name := range slices.Sorted(maps.Keys(tags)) {
			w.Open("Tag")
			w.Text("Key", name)
			w.Text("Value", tags.Get(name))
			w.Close()
		}
		changes["tagging"] = w
	}
	if have.retention != want.retention {
		w := s3xml.NewWriter("Retention")
		w.TextIf("Mode", want.retention.mode)
		w.TextIf("RetainUntilDate", want.retention.until)
		changes["retention"] = w
	}
	if have.hold != want.hold {
		w := s3xml.NewWriter("LegalHold")
		w.Text("Status", map[bool]string{true: "ON", false: "OFF"}[want.hold])
		changes["legal-hold"] = w
	}
	for subresource, w := range changes {
		r := b.clusterRequest(http.MethodPut, x, subresource)
		r.Document = w.Bytes()
		if err := b.write(ctx, r); err != nil {
			return fmt.Errorf("set its %s: %w", subresource, err)
		}
	}
	return nil
}
