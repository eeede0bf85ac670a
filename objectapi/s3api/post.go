package s3api

import (
	"cmp"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/cairn-storage/cairn/internal/intake"
	"github.com/cairn-storage/cairn/objectapi/checksum"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/postform"
	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/objectapi/s3xml"
)

// formFraming is what a form may have behind its file.
const formFraming = 1 << 20

// postObject answers a browser's upload. The form carries the authentication,
// so it is checked here, before anything of the file is read.
func (q *request) postObject() error {
	boundary, ok := postform.Boundary(q.r.Header.Get("Content-Type"))
	if !ok {
		return s3err.Msg(s3err.PreconditionFailed, "At least one of the pre-conditions you specified did not hold").
			With("Condition", "Bucket POST must be of the enclosure-type multipart/form-data")
	}
	fields := intake.Anonymous.Claim(q.w.ResponseWriter).Meter(q.ctx(), q.incoming())
	defer fields.Close()
	form, err := postform.Read(fields, boundary, maxBody+formFraming)
	err = cmp.Or(fields.Close(), err)
	if err != nil {
		return err
	}
	policy, err := q.authenticateForm(form)
	if err != nil {
		return err
	}
	if err := q.chargeCaller(); err != nil {
		return err
	}
	if policy != nil && !policy.AllowsType(form.FileType) {
		form.FileType = "" // it is no field, so the sender could choose it past the policy
	}
	if err := q.formTarget(form); err != nil {
		return err
	}
	if err := q.chargePublic(); err != nil {
		return err
	}
	form.Fields["bucket"], form.Fields["key"] = q.bucket, q.key
	if policy == nil {
		return q.postFile(form, &postform.Policy{MaxSize: maxBody})
	}
	if err := policy.Check(form.Fields, q.g.now()); err != nil {
		return err
	}
	return q.postFile(form, policy)
}

// formTarget sets the request's key and opens its bucket.
func (q *request) formTarget(form *postform.Form) error {
	if _, ok := form.Fields["key"]; !ok {
		return invalidArgument("key", "", "Bucket POST must contain a field named 'key'. If it is specified, please check the order of the fields.")
	}
	switch q.key = form.Key(); {
	case q.key == "" || !utf8.ValidString(q.key):
		return invalidArgument("key", q.key, "User key must have a length greater than 0 and be valid UTF-8.")
	case len(q.key) > machine.MaxKey:
		return s3err.New(s3err.KeyTooLong)
	case !validBucketName(q.bucket):
		return s3err.New(s3err.InvalidBucketName)
	}
	q.form, q.document = formHeaders(form), []byte(form.Fields["tagging"])
	return q.openBucket(true)
}

// formHeaders returns the fields as the headers of a PUT.
func formHeaders(form *postform.Form) http.Header {
	h := http.Header{}
	for name, value := range form.Fields {
		switch {
		case value == "" && (name == "acl" || name == "x-amz-acl"), strings.HasPrefix(name, "x-amz-cairn-"):
		case strings.HasPrefix(name, "x-amz-"), strings.HasPrefix(name, "content-"), name == "cache-control", name == "expires":
			h.Set(name, value)
		case name == "acl":
			h.Set("X-Amz-Acl", value)
		}
	}
	if h.Get("Content-Type") == "" && form.FileType != "" {
		h.Set("Content-Type", form.FileType)
	}
	return h
}

// refuseUnhonoredFields refuses conditions, which a form cannot have, and fields that another would override.
func refuseUnhonoredFields(fields map[string]string) error {
	for name := range fields {
		if narrows(http.CanonicalHeaderKey(name)) {
			return unhonored("PostObject", name)
		}
	}
	for _, name := range []string{"acl", "tagging"} {
		if a, b := fields[name], fields["x-amz-"+name]; a != "" && b != "" && a != b {
			return invalidArgument(name, a, "The form has both "+name+" and x-amz-"+name+". Send only one.")
		}
	}
	return nil
}

// limitToLength makes the field Content-Length, which a policy may demand, true of the file.
func limitToLength(policy *postform.Policy, field string) error {
	if field == "" {
		return nil
	}
	n, err := strconv.ParseInt(field, 10, 64)
	if err != nil || n < 0 {
		return invalidArgument("content-length", field, "The field Content-Length must be the size of the file.")
	}
	policy.MinSize, policy.MaxSize = max(policy.MinSize, n), min(policy.MaxSize, n)
	return nil
}

// postFile stores the form's file.
func (q *request) postFile(form *postform.Form, policy *postform.Policy) error {
	h := q.form
	if err := refuseUnhonoredFields(form.Fields); err != nil {
		return err
	}
	if err := limitToLength(policy, form.Fields["content-length"]); err != nil {
		return err
	}
	meta, err := q.metadata(h)
	if err != nil {
		return err
	}
	if doc := form.Fields["tagging"]; doc != "" {
		if meta.Tags, err = parseTagging([]byte(doc), machine.MaxTags, "Object"); err != nil {
			return err
		}
	}
	want := &digests{}
	if err := want.readMD5(h); err != nil {
		return err
	}
	if err := want.readChecksum(h); err != nil {
		return err
	}
	alg := want.algorithm
	if alg == checksum.None {
		alg = checksum.CRC64NVME
	}
	s, err := q.storeFile(form.File, policy, meta, want.algorithms(alg))
	if err != nil {
		return err
	}
	if err := want.check(s.sums, &body{}); err != nil {
		return err
	}
	info, err := q.commitObject(&meta, machine.Cond{}, s, alg)
	if err != nil {
		return err
	}
	q.setCreated()
	q.setEncryption(&q.sealing.Info)
	q.set("ETag", quoted(info.ETag))
	q.setChecksum(info.Checksum, 0)
	return q.posted(form.Fields, info)
}

// storeFile makes the file durable, whose size is known only at its end.
func (q *request) storeFile(file io.Reader, policy *postform.Policy, meta machine.Meta, algs []checksum.Algorithm) (*stored, error) {
	body, size, err := measured(file)
	if err != nil {
		return nil, err
	}
	s, err := q.storeBody(&sizeLimit{body, policy.MaxSize}, size, meta.Class, algs)
	if err != nil {
		return nil, err
	}
	if s.size < policy.MinSize {
		return nil, s3err.New(s3err.EntityTooSmall).
			With("ProposedSize", fmt.Sprint(s.size)).With("MinSizeAllowed", fmt.Sprint(policy.MinSize))
	}
	return s, nil
}

// sizeLimit fails with EntityTooLarge behind left bytes.
type sizeLimit struct {
	r    io.Reader
	left int64
}

func (l *sizeLimit) Read(p []byte) (int, error) {
	n, err := l.r.Read(p)
	if l.left -= int64(n); l.left < 0 {
		return 0, s3err.New(s3err.EntityTooLarge)
	}
	return n, err
}

// posted answers a successful upload as the form wants it.
func (q *request) posted(fields map[string]string, info *machine.Info) error {
	q.path = strings.TrimSuffix(q.path, "/") + "/" + q.key
	location := q.location()
	q.set("Location", location)
	redirect := fields["success_action_redirect"]
	if redirect == "" {
		redirect = fields["redirect"]
	}
	if u, err := url.Parse(redirect); err == nil && redirect != "" && (u.Scheme == "http" || u.Scheme == "https") {
		if u.RawQuery != "" {
			u.RawQuery += "&"
		}
		u.RawQuery += "bucket=" + q.bucket + "&key=" + url.QueryEscape(q.key) + "&etag=" + url.QueryEscape(quoted(info.ETag))
		q.set("Location", u.String())
		return q.reply(http.StatusSeeOther)
	}
	switch fields["success_action_status"] {
	case "200":
		return q.reply(http.StatusOK)
	case "201":
		w := s3xml.NewBareWriter("PostResponse")
		w.Text("Location", location)
		w.Text("Bucket", q.bucket)
		w.Text("Key", q.key)
		w.Text("ETag", quoted(info.ETag))
		return q.replyDoc(http.StatusCreated, w)
	}
	return q.reply(http.StatusNoContent)
}
