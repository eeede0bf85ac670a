package console

import (
	"cmp"
	"context"
	"io"
	"mime"
	"net/http"
	"path"
	"strconv"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"

	"github.com/cairn-storage/cairn/internal/intake"
	"github.com/cairn-storage/cairn/store"
)

// passiveTypes are the media types that a browser shows without running anything in the page's
// origin, by extension. SVG and HTML are not among them.
var passiveTypes = map[string]string{
	".png": "image/png", ".jpg": "image/jpeg", ".jpeg": "image/jpeg", ".gif": "image/gif", ".webp": "image/webp", ".avif": "image/avif",
	".mp3": "audio/mpeg", ".ogg": "audio/ogg", ".wav": "audio/wav", ".flac": "audio/flac", ".mp4": "video/mp4", ".webm": "video/webm",
	".m4a": "audio/mp4", ".m4v": "video/mp4", ".mov": "video/mp4", ".mkv": "video/webm", ".pdf": "application/pdf",
}

// passiveType returns the type with which an object may be shown inline, or "".
func passiveType(key, stored string) string {
	for _, known := range passiveTypes {
		if stored == known {
			return known
		}
	}
	return passiveTypes[strings.ToLower(path.Ext(key))]
}

// describeContent sets the headers for a user's bytes. The sandbox gives them an origin of their own.
// Browsers may ignore it for a PDF, which they hand to a viewer that has its own origin.
func (v *visit) describeContent(name, storedType string) {
	h := v.w.Header()
	h.Set("Content-Security-Policy", "default-src 'none'; frame-ancestors 'self'; sandbox")
	passive := passiveType(name, storedType)
	if v.query("inline") != "" && passive != "" {
		h.Set("Content-Type", passive)
		h.Set("Content-Disposition", cmp.Or(mime.FormatMediaType("inline", map[string]string{"filename": name}), "inline"))
		return
	}
	h.Set("Content-Type", "application/octet-stream")
	h.Set("Content-Disposition", cmp.Or(mime.FormatMediaType("attachment", map[string]string{"filename": name}), "attachment"))
}

// download sends an object's bytes. None of its stored headers is passed on.
func download(v *visit) error {
	o := v.object()
	request := &s3.GetObjectInput{Bucket: &o.bucket, Key: &o.key, VersionId: optional(o.version), Range: optional(v.r.Header.Get("Range"))}
	if request.Range != nil { // the rest of a download must be of the same object
		request.IfMatch = optional(v.r.Header.Get("If-Range"))
	}
	out, err := v.S3.GetObject(v.ctx, request)
	if request.IfMatch != nil && hasCode(err, "PreconditionFailed") {
		request.Range, request.IfMatch = nil, nil
		out, err = v.S3.GetObject(v.ctx, request)
	}
	if err != nil {
		return o.readFailure(err)
	}
	defer out.Body.Close()
	h, status := v.w.Header(), http.StatusOK
	v.describeContent(o.name(), aws.ToString(out.ContentType))
	h.Set("Content-Length", strconv.FormatInt(aws.ToInt64(out.ContentLength), 10))
	h.Set("Accept-Ranges", "bytes")
	h.Set("ETag", aws.ToString(out.ETag))
	if out.ContentRange != nil {
		h.Set("Content-Range", *out.ContentRange)
		status = http.StatusPartialContent
	}
	v.w.WriteHeader(status)
	if v.r.Method == http.MethodHead {
		return nil
	}
	if _, err := io.Copy(paced{v}, out.Body); err != nil {
		panic(http.ErrAbortHandler) // the browser must not take a part for the whole
	}
	return nil
}

// paced is the bodies of a visit's request and response. A transfer may take any time, but ends
// when the browser stalls, so that it does not keep the gateway's buffers.
type paced struct{ *visit }

func (p paced) Read(b []byte) (int, error) {
	conn := http.NewResponseController(p.w)
	_ = conn.SetReadDeadline(time.Now().Add(stallTime))
	n, err := p.r.Body.Read(b)
	if err == io.EOF {
		_ = conn.SetReadDeadline(time.Time{}) // or it would cancel the request while S3 commits
	}
	return n, err
}

func (p paced) Header() http.Header    { return p.w.Header() }
func (p paced) WriteHeader(status int) { p.w.WriteHeader(status) }

func (p paced) Write(b []byte) (int, error) {
	_ = http.NewResponseController(p.w).SetWriteDeadline(time.Now().Add(stallTime))
	return p.w.Write(b)
}

// upload serves transfer.js. PUT stores an object, or with the parameter upload one part. POST begins
// a multipart upload, or with that parameter completes it from a list of ETags. DELETE aborts it.
func upload(v *visit) error {
	o := v.object()
	id := v.query("upload")
	reply := map[string]string{}
	var err error
	switch {
	case v.r.Method == http.MethodPut:
		reply["etag"], err = o.store(id)
	case v.r.Method == http.MethodDelete:
		err = o.abort(id)
	case id == "":
		var out *s3.CreateMultipartUploadOutput
		out, err = v.S3.CreateMultipartUpload(v.ctx, &s3.CreateMultipartUploadInput{Bucket: &o.bucket, Key: &o.key, ContentType: optional(v.query("type"))})
		if err == nil {
			reply["upload"] = aws.ToString(out.UploadId)
		}
	default:
		err = o.complete(id)
	}
	return v.endUpload(reply, err)
}

func (o object) abort(uploadID string) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(o.ctx), actionTime)
	defer cancel()
	return failure(o.S3.AbortMultipartUpload(ctx, &s3.AbortMultipartUploadInput{Bucket: &o.bucket, Key: &o.key, UploadId: &uploadID}))
}

func (v *visit) endUpload(reply map[string]string, err error) error {
	if err != nil && v.ctx.Err() != nil { // a failed read of the body ends the context
		return &refusal{http.StatusServiceUnavailable, "The upload stalled or broke off. Check the network, then retry."}
	} else if err != nil {
		// A browser that is still sending would see a broken connection instead of the reason.
		_, _ = io.CopyN(io.Discard, paced{v}, maxDiscarded)
		return err
	}
	writeJSON(v.w, http.StatusOK, reply)
	return nil
}

const (
	maxDiscarded = 64 << 20
	maxPartList  = 1 << 20
)

// store sends the request's body to S3, and does not return before S3 has stopped reading it.
func (o object) store(uploadID string) (etag string, err error) {
	size := o.r.ContentLength
	if size < 0 {
		return "", &refusal{http.StatusLengthRequired, "The upload has no Content-Length."}
	}
	body, pipe := io.Pipe()
	copied := make(chan struct{})
	go func() {
		defer close(copied)
		pipe.CloseWithError(failure(io.Copy(pipe, paced{o.visit})))
	}()
	defer func() {
		body.Close()
		<-copied
	}()
	// The SDK takes the length of a pipe for unknown.
	stream := when[io.Reader](size > 0, struct{ io.Reader }{body})
	if uploadID == "" {
		return "", failure(o.S3.PutObject(o.ctx, &s3.PutObjectInput{Bucket: &o.bucket, Key: &o.key, Body: stream, ContentLength: &size, ContentType: optional(o.query("type"))}))
	}
	number, _ := strconv.ParseInt(o.query("part"), 10, 32) // S3 rejects 0
	out, err := o.S3.UploadPart(o.ctx, &s3.UploadPartInput{Bucket: &o.bucket, Key: &o.key, UploadId: &uploadID, PartNumber: aws.Int32(int32(number)), Body: stream, ContentLength: &size})
	if err != nil {
		return "", err
	}
	return aws.ToString(out.ETag), nil
}

func (o object) complete(uploadID string) error {
	var etags []string
	claim := intake.Documents.Claim(o.w)
	defer claim.Release()
	list, err := claim.Read(o.ctx, intake.Body{Reader: paced{o.visit}, Size: o.r.ContentLength, Limit: maxPartList})
	if store.Is(err, store.KindUnavailable) {
		return err
	}
	if err != nil || intake.DecodeJSON(list, &etags, intake.MaxValues) != nil {
		return invalid("The list of parts cannot be read.")
	}
	parts := &types.CompletedMultipartUpload{}
	for i := range etags {
		parts.Parts = append(parts.Parts, types.CompletedPart{PartNumber: aws.Int32(int32(i + 1)), ETag: &etags[i]})
	}
	return failure(o.S3.CompleteMultipartUpload(o.ctx, &s3.CompleteMultipartUploadInput{Bucket: &o.bucket, Key: &o.key, UploadId: &uploadID, MultipartUpload: parts}))
}
