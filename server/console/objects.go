package console

import (
	"cmp"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"

	"github.com/cairn-storage/cairn/server/console/ui"
)

// entry is a line of a listing: a folder, an object, a version or a delete marker.
type entry struct {
	key, version, class    string
	size                   int64
	modified               time.Time
	folder, marker, latest bool
	selectable             bool
	owner                  string // of a file
}

// listing is a page of entries, and the markers of the next one.
type listing struct {
	entries           []entry
	next, nextVersion string
}

// decoded undoes a listing's URL encoding, without which XML could not carry every key.
func decoded(s *string) string {
	plain, _ := url.QueryUnescape(aws.ToString(s)) // S3 has encoded it
	return plain
}

func folders(prefixes []types.CommonPrefix) (entries []entry) {
	for _, p := range prefixes {
		entries = append(entries, entry{key: decoded(p.Prefix), folder: true})
	}
	return entries
}

func (v *visit) currentObjects(bucket, prefix, delimiter, token string, limit int32) (l listing, err error) {
	out, err := v.S3.ListObjectsV2(v.ctx, &s3.ListObjectsV2Input{
		Bucket: &bucket, Prefix: &prefix, Delimiter: optional(delimiter), ContinuationToken: optional(token),
		MaxKeys: &limit, EncodingType: types.EncodingTypeUrl,
	})
	if err != nil {
		return l, withKeys(err, listingKeys(prefix, delimiter, limit)...)
	}
	l = listing{entries: folders(out.CommonPrefixes), next: aws.ToString(out.NextContinuationToken)}
	for _, o := range out.Contents {
		l.entries = append(l.entries, entry{key: decoded(o.Key), class: string(o.StorageClass), size: aws.ToInt64(o.Size), modified: aws.ToTime(o.LastModified), latest: true})
	}
	return l, nil
}

// versions lists folders first, and then each key's versions from the newest.
func (v *visit) versions(prefix, delimiter, key, version string, limit int32) (l listing, err error) {
	out, err := v.S3.ListObjectVersions(v.ctx, &s3.ListObjectVersionsInput{
		Bucket: aws.String(v.part("bucket")), Prefix: &prefix, Delimiter: optional(delimiter), KeyMarker: optional(key), VersionIdMarker: optional(version),
		MaxKeys: &limit, EncodingType: types.EncodingTypeUrl,
	})
	if err != nil {
		return l, withKeys(err, listingKeys(prefix, delimiter, limit)...)
	}
	for _, o := range out.Versions {
		l.entries = append(l.entries, entry{
			key: decoded(o.Key), version: aws.ToString(o.VersionId), class: string(o.StorageClass), size: aws.ToInt64(o.Size),
			modified: aws.ToTime(o.LastModified), latest: aws.ToBool(o.IsLatest),
		})
	}
	for _, m := range out.DeleteMarkers {
		l.entries = append(l.entries, entry{
			key: decoded(m.Key), version: aws.ToString(m.VersionId), marker: true, modified: aws.ToTime(m.LastModified), latest: aws.ToBool(m.IsLatest),
		})
	}
	slices.SortStableFunc(l.entries, func(a, b entry) int {
		return cmp.Or(strings.Compare(a.key, b.key), when(b.latest, 1)-when(a.latest, 1), b.modified.Compare(a.modified))
	})
	l.entries = append(folders(out.CommonPrefixes), l.entries...)
	if aws.ToBool(out.IsTruncated) {
		l.next, l.nextVersion = decoded(out.NextKeyMarker), aws.ToString(out.NextVersionIdMarker)
	}
	return l, nil
}

// readObjects returns the URL's page of a folder, and what goes below it. S3 lists by name, so any
// other order needs the whole folder.
func (v *visit) readObjects() (shown []entry, below any, err error) {
	prefix := v.folder() + v.query("search")
	list := func(next, version string, limit int32) (listing, error) {
		if v.query("versions") != "" {
			return v.versions(prefix, "/", next, version, limit)
		}
		return v.currentObjects(v.part("bucket"), prefix, "/", next, limit)
	}
	if orders[v.query("sort")] == nil {
		l, err := list(v.query("next"), v.query("version"), pageRows)
		return l.entries, v.nextPage(l.next, "version", l.nextVersion), err
	}
	l, err := list("", "", 1000)
	all := l.entries
	for err == nil && l.next != "" && len(all) < maxSorted {
		l, err = list(l.next, l.nextVersion, 1000)
		all = append(all, l.entries...)
	}
	shown, below = v.sorted(all, l.next != "")
	return shown, below, err
}

func listObjects(v *visit) (*ui.Page, error) {
	bucket := v.part("bucket")
	folder := v.folder()
	all := v.query("versions")
	entries, below, err := v.readObjects()
	if hasCode(err, "AccessDenied") && all == "" {
		return v.listOwnFolders(err)
	}
	if err != nil {
		return nil, err
	}
	view := folderView{
		table: v.newListing("Name", ">Size", "Modified", "Class", ""), below: below, actions: changeActions(),
		upload: v.mayInFolder(bucket, folder, "s3:PutObject"), command: sh("aws s3 cp --recursive FOLDER", "s3://"+bucket+"/"+folder),
		warning: v.uploadWarning(),
	}
	for _, e := range entries {
		if e.key != folder || e.size > 0 || all != "" { // otherwise it only stands for the folder
			view.table.Add(v.entryRow(e, folder, all)...)
		}
	}
	if slices.ContainsFunc(entries, entry.mayBeArchived) {
		view.actions = slices.Insert(view.actions, 0, link("Restore", "unarchive"))
	}
	if v.mayListVersions(folder) {
		view.filters = []ui.Field{toggle("versions", "Old and deleted versions", "", all != "")}
	}
	page := v.bucketPage(nil)
	v.showFolder(page, view)
	if isFolder(folder) && slices.ContainsFunc(entries, entry.mayBeArchived) {
		page.Actions = append(page.Actions, link("Restore folder", v.onItem("unarchive", folder)))
	}
	if folder != "" {
		page.Actions = append(page.Actions, danger("Delete folder", href(bucketURL(bucket)+"/folder/delete", "prefix", folder)))
	}
	return page, nil
}

func (v *visit) mayListVersions(prefix string) bool {
	return !v.isExposed(v.part("bucket")) && v.may("s3:ListBucketVersions", bucketARN(v.part("bucket")), "s3:prefix="+prefix)
}

// listOwnFolders is the page of a folder whose listing was denied, if the user may list others below it.
func (v *visit) listOwnFolders(denied error) (*ui.Page, error) {
	table := ui.NewTable(nil, "Name")
	for _, folder := range v.ownFolders(v.part("bucket"), v.folder()) {
		table.Add(ui.Entry(true, link(folder, v.toFolderOf(folder).URL)))
	}
	if len(table.Rows) == 0 {
		return nil, denied
	}
	return v.bucketPage(ui.Card{Title: "Your folders", Body: []any{table, ui.Muted("Your policies name these folders. You may not list what else is here.")}}), nil
}

func (v *visit) entryRow(e entry, folder, all string) []any {
	e.selectable = all == ""
	if e.folder {
		cell, _ := nameCell(e, folder, href(v.top().URL, "prefix", e.key, "versions", all, "sort", v.query("sort")))
		return []any{cell, nil, nil, nil, nil}
	}
	o := object{v, v.part("bucket"), e.key, when(!e.latest && !e.marker, e.version)}
	cell, name := nameCell(e, folder, o.url("object"))
	if e.marker {
		return []any{cell, nil, e.modified, ui.Badge(ui.Warning, "delete marker"), nil}
	}
	return []any{
		cell, ui.Bytes(e.size), e.modified, []any{className(e.class), when(!e.latest, ui.Muted("Old version"))},
		when(!isArchiveClass(e.class), buttons(name, link("Download", o.url("download")), link("Share", o.url("object/share")))),
	}
}

func className(class string) string {
	if class == "" || class == "STANDARD" {
		return "Standard"
	}
	return class
}

// trailTo returns the links to the folders above a key, and the last part of the key.
func (v *visit) trailTo(key string) (trail []ui.Link, name string) {
	at := v.top().URL
	trail = []ui.Link{cmp.Or(when(v.part("fs") != "", toFilesystems), toBuckets), v.top()}
	parts, prefix := strings.Split(key, "/"), ""
	for _, part := range parts[:len(parts)-1] {
		prefix += part + "/"
		trail = append(trail, link(cmp.Or(strings.TrimSpace(part), "(no name)"), href(at, "prefix", prefix)))
	}
	name = parts[len(parts)-1]
	if strings.TrimSpace(name) == "" {
		name = "(no name)"
	}
	return trail, name
}

// toFolderOf links to the folder that has a key.
func (v *visit) toFolderOf(key string) ui.Link {
	trail, _ := v.trailTo(key)
	return trail[len(trail)-1]
}
