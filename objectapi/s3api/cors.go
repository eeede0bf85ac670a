package s3api

import (
	"net/http"

	"github.com/cairn-storage/cairn/objectapi/cors"
	"github.com/cairn-storage/cairn/objectapi/s3err"
)

var corsSetting = setting[cors.Config]{Setting: cors.Setting, root: cors.Root, absent: s3err.NoSuchCORSConfiguration}

// allowOrigin adds the headers of the bucket's CORS rules to whatever will be answered. It
// runs before authentication, so that a page can read why it was refused.
func (q *request) allowOrigin() {
	if q.r.Header["Origin"] == nil || q.r.Method == http.MethodOptions {
		return
	}
	// What fails here fails again where the operation needs the bucket.
	if rules, _ := q.corsRules(); rules != nil {
		rules.Allow(cors.RequestOf(q.r.Method, q.r.Header), q.w.Header())
	}
}

// corsRules returns the rules of the addressed bucket, nil if it has none.
func (q *request) corsRules() (*cors.Config, error) {
	if !validBucketName(q.bucket) {
		return nil, s3err.New(s3err.NoSuchBucket)
	}
	b, err := q.g.buckets.Lookup(q.ctx(), q.bucket)
	if err != nil {
		return nil, err
	}
	return cors.Setting.Of(b)
}

// preflight answers a browser that asks whether it may send a request.
func (q *request) preflight() error {
	asked := cors.RequestOf(q.r.Method, q.r.Header)
	switch {
	case asked.Origin == "":
		return s3err.Msg(s3err.BadRequest, "Insufficient information. Origin request header needed.")
	case !cors.IsMethod(asked.Method):
		return s3err.Msg(s3err.BadRequest, "Invalid Access-Control-Request-Method: "+asked.Method)
	}
	rules, err := q.corsRules()
	refused := s3err.New(s3err.AccessForbidden).With("Method", asked.Method).With("ResourceType", q.level().String())
	switch {
	case err != nil && toS3(err).Code == s3err.NoSuchBucket:
		refused.Message = "CORSResponse: Bucket not found"
	case err != nil:
		return err
	case rules == nil:
	case rules.Allow(asked, q.w.Header()):
		return q.reply(http.StatusOK)
	default:
		refused.Message = "CORSResponse: This CORS request is not allowed. No rule of the bucket allows its Origin, " +
			"Access-Control-Request-Method and Access-Control-Request-Headers together."
	}
	return refused
}
