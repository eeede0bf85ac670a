// Package wire is the extension of S3 with which a migration writes versions as another store has
// them. Only requests that come through the admin API may use it.
package wire

import (
	"errors"
	"net/url"
	"strconv"

	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// ImportHeader carries a [machine.Import], as a query string. On ListObjectVersions its value is
// ignored, and it adds an [Imported] element to each version that a migration wrote.
const ImportHeader = "X-Amz-Cairn-Import"

// Imported is what a listing says about a version that a migration wrote.
type Imported struct {
	Source   string
	Position string // the version's id, also of the null version
	Tags     string // a query string
	Mode     string
	Until    string
	Hold     string
}

// Format returns the value of [ImportHeader].
func Format(i machine.Import) string {
	return url.Values{
		"source": {i.Source}, "version": {i.Version.String()}, "null": {strconv.FormatBool(i.Null)}, "etag": {i.ETag},
		"modified": {strconv.FormatInt(int64(i.Modified), 10)}, "resume": {strconv.FormatUint(uint64(i.Resume), 10)},
	}.Encode()
}

// Parse reads what [Format] wrote.
func Parse(header string) (*machine.Import, error) {
	v, queryErr := url.ParseQuery(header)
	version, versionErr := machine.ParseVersionID(v.Get("version"))
	modified, timeErr := strconv.ParseInt(v.Get("modified"), 10, 64)
	resume, resumeErr := strconv.ParseUint(v.Get("resume"), 10, 32)
	i := &machine.Import{
		Source: v.Get("source"), Version: version, Null: v.Get("null") == "true",
		Modified: store.Time(modified), ETag: v.Get("etag"), Resume: uint32(resume),
	}
	if err := errors.Join(queryErr, versionErr, timeErr, resumeErr); err != nil || i.Valid() {
		return i, err
	}
	return nil, errors.New("the version's id, time or ETag is out of range")
}
