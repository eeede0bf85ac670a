package console

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"maps"
	"net/http"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/cairn-storage/cairn/server/console/ui"
)

// previewBytes is how much of a text is shown.
const previewBytes = 64 << 10

// object is a key, or with a version one of its versions. Keys travel in the query: a path would be
// cleaned of "//" and "..".
type object struct {
	*visit
	bucket, key, version string
}

func (v *visit) object() object {
	return object{v, v.part("bucket"), v.query("key"), v.query("version")}
}

func (o object) url(route string) string {
	return href(bucketURL(o.bucket)+"/"+route, "key", o.key, "version", o.version)
}

func (o object) at(version string) object {
	o.version = version
	return o
}

func (o object) name() string {
	_, name := o.trailTo(o.key)
	return name
}

func (o object) back() ui.Link { return link(o.name(), o.url("object")) }

// flags name the object for the AWS CLI.
func (o object) flags() []string {
	return slices.Concat(flag("--bucket", o.bucket), flag("--key", o.key), flag("--version-id", o.version))
}

func (o object) head() (*s3.HeadObjectOutput, error) {
	return o.S3.HeadObject(o.ctx, &s3.HeadObjectInput{Bucket: &o.bucket, Key: &o.key, VersionId: optional(o.version)})
}

func (o object) delete() error {
	return failure(o.S3.DeleteObject(o.ctx, &s3.DeleteObjectInput{Bucket: &o.bucket, Key: &o.key, VersionId: optional(o.version)}))
}

func showObject(v *visit) (*ui.Page, error) {
	o, page := v.object(), &ui.Page{}
	page.Trail, page.Title = v.trailTo(o.key)
	history := card{title: "Versions", load: o.history, hidden: !v.mayListVersions(o.key)}
	head, err := o.head()
	if statusOf(err) == http.StatusNotFound && o.version == "" {
		page.Body = []any{ui.Note(ui.Warning, "The object does not exist, or was deleted. If it has a version, you can restore that."), v.cards(history)}
		return page, nil
	} else if err != nil {
		// A response to HEAD has no message.
		_, reason := v.S3.GetObject(v.ctx, &s3.GetObjectInput{Bucket: &o.bucket, Key: &o.key, VersionId: optional(o.version), IfMatch: aws.String(`"none"`)})
		return nil, o.readFailure(cmp.Or(reason, err))
	}
	page.Actions = o.actions(head)
	cards := v.cards(
		card{title: "Preview", load: func() (any, error) { return o.preview(head) }},
		card{title: "Tags", actions: buttons("tags", link("Edit", o.url("object/tags"))), load: o.showTags, hidden: v.isExposed(o.bucket) || o.needs("s3:GetObjectTagging") != nil},
		history,
	)
	page.Body = []any{
		when(o.version != "", ui.Note("", ui.P("This is the version ", ui.Code(o.version), ". ", link("Show the current one", o.at("").url("object"))))),
		cards[0], ui.Columns(ui.Card{Title: "Details", Body: o.details(head)}, ui.Part("protection", cards[1], o.protection(head))), cards[2],
	}
	return page, nil
}

func (o object) details(h *s3.HeadObjectOutput) any {
	size := aws.ToInt64(h.ContentLength)
	facts := []any{
		"Address", ui.Code("s3://" + o.bucket + "/" + o.key), "Size", ui.Bytes(size) + when(size >= 1024, " ("+ui.Counted(size, "byte")+")"),
		"Modified", h.LastModified, "Type", aws.ToString(h.ContentType), "Class", className(string(h.StorageClass)), "ETag", ui.Code(strings.Trim(aws.ToString(h.ETag), `"`)),
		"Encryption", cmp.Or(aws.ToString(h.SSEKMSKeyId), string(h.ServerSideEncryption), "None"),
		"Replication", string(h.ReplicationStatus), "Expires", aws.ToString(h.Expiration), "Archive", when(!needsRestore(h), archiveState(h)),
	}
	for _, name := range slices.Sorted(maps.Keys(h.Metadata)) {
		facts = append(facts, "x-amz-meta-"+name, h.Metadata[name])
	}
	return ui.Facts(facts...)
}

func (o object) actions(h *s3.HeadObjectOutput) (all []ui.Link) {
	if !needsRestore(h) {
		all = append(all, primary("Download", o.url("download")), link("Share", o.url("object/share")))
		all = append(all, when(o.version == "" && !isFolder(o.key), o.itemLinks(o.key))...)
	}
	if inArchive(h) {
		all = append(all, link("Restore from the archive", o.url("object/unarchive")))
	}
	return append(all, danger("Delete", o.url("object/delete")))
}

// protection shows the object's locks. HEAD leaves out those that the user may not read.
func (o object) protection(h *s3.HeadObjectOutput) any {
	if b, err := o.inspect(o.bucket); err == nil && !b.Lockable {
		return nil
	}
	retention := ui.Muted(hiddenSetting)
	hold := ui.Muted(hiddenSetting)
	if h.ObjectLockRetainUntilDate != nil {
		retention = ui.Of(capital(strings.ToLower(string(h.ObjectLockMode))) + ", until " + h.ObjectLockRetainUntilDate.UTC().Format("2006-01-02 15:04 UTC"))
	} else if o.surely("s3:GetObjectRetention") {
		retention = ui.Of("None")
	}
	if h.ObjectLockLegalHoldStatus != "" || o.surely("s3:GetObjectLegalHold") {
		hold = ui.Of(h.ObjectLockLegalHoldStatus == "ON")
	}
	return ui.Card{
		Title: "Retention", Actions: []ui.Link{link("Set retention", o.url("object/retention")), link("Legal hold", o.url("object/hold"))},
		Body: ui.Facts("Retention", retention, "Legal hold", hold),
	}
}

func (o object) preview(h *s3.HeadObjectOutput) (any, error) {
	if needsRestore(h) {
		return ui.P(archiveState(h)), nil
	}
	return preview(o.name(), aws.ToString(h.ContentType), o.url("download"), aws.ToInt64(h.ContentLength), func() (io.ReadCloser, error) {
		out, err := o.S3.GetObject(o.ctx, &s3.GetObjectInput{Bucket: &o.bucket, Key: &o.key, VersionId: optional(o.version), Range: aws.String(fmt.Sprint("bytes=0-", previewBytes-1))})
		if err != nil {
			return nil, err
		}
		return out.Body, nil
	})
}

// preview shows an object or a file. address downloads it, and open reads at least its beginning.
func preview(name, storedType, address string, size int64, open func() (io.ReadCloser, error)) (any, error) {
	if size == 0 {
		return ui.Muted("It is empty."), nil
	}
	if mediaType := passiveType(name, storedType); mediaType != "" {
		kind, _, _ := strings.Cut(mediaType, "/")
		return ui.Media(kind, address+"&inline=on", name), nil
	}
	content, err := open()
	if err != nil {
		return nil, err
	}
	defer content.Close()
	text, err := io.ReadAll(io.LimitReader(content, previewBytes))
	if err != nil {
		return nil, err
	}
	text = bytes.TrimPrefix(text, []byte("\ufeff"))
	if unreadable := len(text) - len(bytes.ToValidUTF8(text, nil)); bytes.IndexByte(text, 0) >= 0 || unreadable > utf8.UTFMax+len(text)/20 {
		return ui.Muted("There is no preview of this type. Download it to open it."), nil
	}
	return []any{ui.Block("Text of "+ui.Visible(name), string(text)), when(size > previewBytes, ui.Muted("These are the first "+ui.Bytes(previewBytes)+"."))}, nil
}

func (o object) showTags() (any, error) {
	out, err := o.S3.GetObjectTagging(o.ctx, &s3.GetObjectTaggingInput{Bucket: &o.bucket, Key: &o.key, VersionId: optional(o.version)})
	if err != nil || len(out.TagSet) == 0 {
		return ui.Muted("None. Lifecycle rules and policies can select objects by their tags."), err
	}
	var facts []any
	for _, t := range out.TagSet {
		facts = append(facts, aws.ToString(t.Key), []any{aws.ToString(t.Value)})
	}
	return ui.Facts(facts...), nil
}

func (o object) history() (any, error) {
	l, err := o.versions(o.key, "", when(o.query("next") != "", o.key), o.query("next"), pageRows)
	if err != nil {
		return nil, err
	}
	var events []ui.Event
	for _, e := range l.entries {
		if e.key != o.key {
			continue
		}
		version := o.at(e.version)
		event := ui.Event{At: e.modified, Title: link(ui.Bytes(e.size)+when(e.latest, ", current"), version.url("object")), Detail: e.version}
		switch {
		case e.marker:
			event.Title, event.Actions = "Deleted", buttons(e.version, link("Remove the marker", version.url("object/delete")))
		case e.latest && e.version == "null" && len(l.entries) == 1:
			return ui.Muted("The object has no other versions. ", link("Versioning", bucketURL(o.bucket)+"/settings"), " keeps them."), nil
		default:
			event.Actions = buttons(e.version, append(when(!e.latest, []ui.Link{link("Restore", version.url("object/restore"))}),
				link("Download", version.url("download")), danger("Delete", version.url("object/delete")))...)
		}
		events = append(events, event)
	}
	return []any{ui.Timeline(events, "The key has no versions."), o.nextPage(when(l.next == o.key, l.nextVersion))}, nil
}
