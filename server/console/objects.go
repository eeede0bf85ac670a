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

func (v *visit) currentObjects(prefix, delimiter, token string, limit int32) (l listing, err error) {
	out, err := v.S3.ListObjectsV2(v.ctx, &s3.ListObjectsV2Input{
		Bucket: aws.String(v.part("bucket")), Prefix: &prefix, Delimiter: optional(delimiter), ContinuationToken: optional(token),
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

func listObjects(v *visit) (*ui.Page, error) {
	at := bucketURL(v.part("bucket"))
	search := v.query("search")
	all := v.query("versions")
	folder := v.query("prefix")
	if v.r.URL.Query().Has("folder") { // from the search form, whose fields cannot hold every character
		folder = decoded(aws.String(v.query("folder")))
	}
	var l listing
	var err error
	if all == "" {
		l, err = v.currentObjects(folder+search, "/", v.query("next"), pageRows)
	} else {
		l, err = v.versions(folder+search, "/", v.query("next"), v.query("version"), pageRows)
	}
	if err != nil {
		return nil, err
	}
	table := ui.NewTable("Nothing is here yet. Upload files, or copy them with any S3 client.", "Name", ">Size", "Modified", "Class", "")
	if search != "" {
		table.Empty = "No name in this folder starts with that. Names are case-sensitive."
	}
	for _, e := range l.entries {
		if e.key != folder || e.size > 0 || all != "" { // otherwise it only stands for the folder
			table.Add(v.entryRow(e, folder, all)...)
		}
	}
	page := v.bucketPage([]any{
		ui.Uploader(at+"/upload", url.QueryEscape(folder), sh("aws s3 cp --recursive FOLDER", "s3://"+v.part("bucket")+"/"+folder)),
		ui.Card{Body: []any{
			ui.Filter("Search", ui.Field{Name: "folder", Kind: ui.Hidden, Value: url.QueryEscape(folder)}, filled(line("search", "Name starts with", ""), search),
				toggle("versions", "Show versions and deleted objects", "", all != "")),
			ui.Part("listing", table, v.nextPage(l.next, "version", l.nextVersion)),
		}},
	})
	page.Actions = []ui.Link{link("New folder", href(at+"/folder/new", "prefix", folder))}
	if folder != "" {
		page.Trail, page.Title = v.trailTo(strings.TrimSuffix(folder, "/"))
		page.Actions = append(page.Actions, danger("Delete folder", href(at+"/folder/delete", "prefix", folder)))
	}
	return page, nil
}

func (v *visit) entryRow(e entry, folder, all string) []any {
	name := cmp.Or(strings.TrimPrefix(e.key, folder), "(this folder)")
	if strings.TrimSpace(name) != name {
		name = "“" + name + "”"
	}
	if e.folder {
		return []any{ui.Entry(true, link(name, href(bucketURL(v.part("bucket")), "prefix", e.key, "versions", all))), nil, nil, nil, nil}
	}
	o := object{v, v.part("bucket"), e.key, when(!e.latest && !e.marker, e.version)}
	cell := ui.Entry(false, link(name, o.url("object")))
	if e.marker {
		return []any{cell, nil, e.modified, ui.Badge(ui.Warning, "delete marker"), nil}
	}
	return []any{
		cell, ui.Bytes(e.size), e.modified, []any{className(e.class), when(!e.latest, ui.Muted("Old version"))},
		buttons(name, link("Download", o.url("download")), link("Share", o.url("object/share"))),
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
	at := bucketURL(v.part("bucket"))
	trail = []ui.Link{toBuckets, link(v.part("bucket"), at)}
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
