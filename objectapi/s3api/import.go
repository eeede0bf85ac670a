package s3api

import (
	"net/url"

	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/migrate/wire"
	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/objectapi/s3xml"
)

// importOperations are those that can carry a [machine.Import].
var importOperations = map[string]bool{
	"PutObject": true, "DeleteObject": true, "CreateMultipartUpload": true, "CompleteMultipartUpload": true,
	"PutObjectTagging": true, "PutObjectRetention": true, "PutObjectLegalHold": true,
}

// readImport reads the header of a migration's request. It can backdate objects, so no policy can
// allow it: the caller must be an account's root user within this process.
func (q *request) readImport() (err error) {
	header := q.header(wire.ImportHeader)
	switch who := q.ownCaller(); {
	case header == "":
		return nil
	case who == nil || who.Principal != nil || who.Service != nil:
		return s3err.Msg(s3err.AccessDenied, "Only `cairn migrate` can import objects.")
	case q.op.name == "ListObjectVersions", q.op.name == "GetBucketMigration", q.op.name == "PutBucketMigration":
		return nil
	case !importOperations[q.op.name] || q.origin != nil || q.header(offsetHeader) != "":
		return invalidRequest("This request cannot import an object.")
	}
	q.imported, err = wire.Parse(header)
	if err != nil {
		return invalidArgument(wire.ImportHeader, header, "The version cannot be imported: "+err.Error())
	}
	return nil
}

// importedElement writes a [wire.Imported] if the listing is for a migration.
func (q *request) importedElement(w *s3xml.Writer, v *machine.Version) {
	if v.Source == "" || q.header(wire.ImportHeader) == "" {
		return
	}
	tags := url.Values{}
	for _, p := range v.Tags {
		tags.Set(p.Name, p.Value)
	}
	w.Open("Imported")
	w.Text("Source", v.Source)
	w.Text("Position", v.Version.String())
	w.TextIf("Tags", tags.Encode())
	if v.Retention.Mode != machine.NoRetention {
		w.Text("Mode", v.Retention.Mode.String())
		w.Time("Until", v.Retention.Until.Std())
	}
	w.TextIf("Hold", v.Hold.String())
	w.Close()
}
