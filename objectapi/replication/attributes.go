package replication

import (
	"cmp"
	"context"
	"mime"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/cairn-storage/cairn/internal/s3client"
	"github.com/cairn-storage/cairn/objectapi/acl"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/s3xml"
	"github.com/cairn-storage/cairn/objectapi/sse"
	"github.com/cairn-storage/cairn/store"
)

// maxTagHeader bounds the tags that go with the data, in bytes: all headers may have 8 KiB.
const maxTagHeader = 2 << 10

// set sets a header that has a value. One with a control character, as a form can make it, is
// encoded as GetObject does.
func set(h http.Header, name, value string) {
	if strings.ContainsFunc(value, func(r rune) bool { return r < ' ' && r != '\t' || r == 0x7F }) {
		value = mime.BEncoding.Encode("UTF-8", value)
	}
	if value != "" {
		h.Set(name, value)
	}
}

// unsendable reports whether the name of metadata, which a form may have given, is no token
// (RFC 9110, 5.6.2).
func unsendable(p machine.Pair) bool {
	return strings.ContainsFunc(p.Name, func(r rune) bool { return r <= ' ' || r > '~' || strings.ContainsRune(`"(),/:;<=>?@[\]{}`, r) })
}

// describe sets the headers that make an object like the version (RP-2), with what the rule changes.
func (t *transfer) describe(h http.Header, now time.Time) {
	v, to := t.v, &t.rule.Destination
	set(h, "Content-Type", v.ContentType)
	set(h, "Cache-Control", v.CacheControl)
	set(h, "Content-Disposition", v.ContentDisposition)
	set(h, "Content-Encoding", v.ContentEncoding)
	set(h, "Content-Language", v.ContentLanguage)
	set(h, "Expires", v.Expires)
	set(h, "X-Amz-Website-Redirect-Location", v.Redirect)
	set(h, "X-Amz-Storage-Class", cmp.Or(to.StorageClass, v.StorageClass))
	room := machine.MaxUserMeta
	for _, p := range v.User {
		name := "X-Amz-Meta-" + p.Name
		h.Set(name, "")
		set(h, name, p.Value)
		room -= len(p.Name) + len(p.Value)
	}
	if id := v.Version.String(); !t.to.cairn && room >= len(markHeader)+len(id) {
		h.Set(markHeader, id)
	}
	if t.tagsFit() {
		set(h, "X-Amz-Tagging", tagHeader(v.Tags))
	}
	if t.retained(now) {
		h.Set("X-Amz-Object-Lock-Mode", v.Retention.Mode.String())
		h.Set("X-Amz-Object-Lock-Retain-Until-Date", v.Retention.Until.Std().UTC().Format(time.RFC3339Nano))
	}
	set(h, "X-Amz-Object-Lock-Legal-Hold", v.Hold.String())
	if encryptionOf(v) == sse.KMS {
		h.Set("X-Amz-Server-Side-Encryption", "aws:kms")
		set(h, "X-Amz-Server-Side-Encryption-Aws-Kms-Key-Id", to.Encryption.KeyID)
	}
	if to.Translation != nil {
		h.Set("X-Amz-Acl", "bucket-owner-full-control")
	}
}

// retained reports whether the version has a retention that a store would still accept.
func (t *transfer) retained(now time.Time) bool {
	return t.v.Retention.Mode != machine.NoRetention && t.v.Retention.Until > store.TimeOf(now)
}

func tagHeader(tags []machine.Pair) string {
	v := url.Values{}
	for _, p := range tags {
		v.Set(p.Name, p.Value)
	}
	return s3client.EncodeQuery(v)
}

func (t *transfer) tagsFit() bool { return len(tagHeader(t.v.Tags)) <= maxTagHeader }

// sendAttributes sends those that do not go with the data and, unless that was just sent, those
// that were ever changed.
func (t *transfer) sendAttributes(ctx context.Context, fresh bool) error {
	v := t.v
	changed := func(at store.Time) bool { return at != 0 && !fresh }
	for _, a := range []struct {
		due                 bool
		subresource, reason string
		fill                func(*s3client.Request) error
	}{
		{changed(v.Revised.Tags) || !t.tagsFit(), "tagging", "DstPutTaggingNotPermitted", t.fillTags},
		{t.sendsACL() && (changed(v.Revised.ACL) || len(v.ACL) > 0), "acl", "DstPutAclNotPermitted", t.fillACL},
		{changed(v.Revised.Retention) && t.retained(t.Now()), "retention", "DstPutRetentionNotPermitted", t.fillRetention},
		{changed(v.Revised.Hold), "legal-hold", "DstPutLegalHoldNotPermitted", t.fillHold},
	} {
		if !a.due {
			continue
		}
		r := t.request(http.MethodPut, url.Values{a.subresource: {""}}, v.Revised)
		if t.to.cairn {
			r.Query.Set("versionId", v.Version.String())
		}
		if err := a.fill(&r); err != nil {
			return err
		}
		switch err := t.do(ctx, r, nil); s3client.Code(err) {
		case "NoSuchKey", "NoSuchVersion": // it was deleted there, or is from before the rule
		case "AccessControlListNotSupported": // the bucket has turned ACLs off
		default:
			if err != nil {
				return judge(a.reason, err)
			}
		}
	}
	return nil
}

func (t *transfer) fillTags(r *s3client.Request) error {
	w := s3xml.NewWriter("Tagging")
	w.Open("TagSet")
	for _, p := range t.v.Tags {
		w.Open("Tag")
		w.Text("Key", p.Name)
		w.Text("Value", p.Value)
		w.Close()
	}
	r.Document = w.Bytes()
	return nil
}

func (t *transfer) fillRetention(r *s3client.Request) error {
	w := s3xml.NewWriter("Retention")
	w.Text("Mode", t.v.Retention.Mode.String())
	w.Time("RetainUntilDate", t.v.Retention.Until.Std())
	r.Document = w.Bytes()
	return nil
}

func (t *transfer) fillHold(r *s3client.Request) error {
	w := s3xml.NewWriter("LegalHold")
	w.Text("Status", t.v.Hold.String())
	r.Document = w.Bytes()
	return nil
}

func (t *transfer) sendsACL() bool { return t.to.cairn && t.rule.Destination.Translation == nil }

// fillACL sends all grants within the cluster. Another cluster has other users, and gets only who
// of everybody may read.
func (t *transfer) fillACL(r *s3client.Request) error {
	list, err := acl.Decode(t.v.ACL, t.v.Owner)
	switch {
	case err != nil:
		return err
	case t.to.Target == "" && len(list) > 0:
		list.SetHeaders(r.Header)
	case list.Grants(acl.Read, acl.Grantee{Group: acl.AllUsers}):
		r.Header.Set("X-Amz-Acl", "public-read")
	case list.Grants(acl.Read, acl.Grantee{Group: acl.AuthenticatedUsers}):
		r.Header.Set("X-Amz-Acl", "authenticated-read")
	default:
		r.Header.Set("X-Amz-Acl", "private")
	}
	return nil
}
