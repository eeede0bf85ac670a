package sigv4

import (
	"crypto/hmac"
	"crypto/sha1"
	"encoding/base64"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cairn-storage/cairn/internal/uri"
)

// Signature Version 2, which only S3 accepts.
// Source: https://docs.aws.amazon.com/AmazonS3/latest/API/RESTAuthentication.html

// V2Resource is what a Version 2 signature covers of a request's target.
type V2Resource struct {
	// Path is the path as it was sent. It begins with the bucket even if the host names that.
	Path string
	// Operation is the query parameter that selects the operation, if there is one. Version 2
	// leaves unknown parameters out, so a URL could otherwise be turned into another operation.
	Operation string
}

// v2Params are the query parameters that clients include in a Version 2 signature.
var v2Params = strings.Fields(`accelerate acl analytics cors defaultObjectAcl delete inventory lifecycle location
	logging metrics notification object-lock partNumber policy replication requestPayment response-cache-control
	response-content-disposition response-content-encoding response-content-language response-content-type
	response-expires restore select select-type storageClass tagging torrent uploadId uploads versionId versioning
	versions website`)

// ParseV2Form reads the claim of a POST form from its fields AWSAccessKeyId and signature.
func ParseV2Form(accessKey, signature string) (*Claim, error) {
	if accessKey == "" || len(accessKey) > maxCredential {
		return nil, badField("AWSAccessKeyId", "", "must be an access key")
	}
	if signature == "" {
		return nil, badField("signature", "", "is missing")
	}
	return &Claim{V2: true, AccessKey: accessKey, Time: unknownTime, Payload: Unsigned, signature: signature}, nil
}

// unknownTime is the signing time of Version 2 URLs and forms, which do not state one. A policy
// that limits the age of signatures therefore rejects them.
var unknownTime = time.Unix(0, 0)

// parseV2Header reads the "KEY:SIGNATURE" of an Authorization header.
func parseV2Header(r *Request, credential string) (*Claim, error) {
	if r.V2 == nil {
		return nil, refuseV2()
	}
	colon := strings.LastIndexByte(credential, ':')
	if colon < 1 || colon > maxCredential {
		return nil, fail(InvalidArgument, "The Authorization header must have the form AWS AccessKeyId:Signature.").with("ArgumentName", "Authorization")
	}
	c := &Claim{V2: true, AccessKey: credential[:colon], signature: credential[colon+1:], Token: r.Header.Get("X-Amz-Security-Token")}
	date := r.Header.Get("X-Amz-Date")
	if _, ok := r.Header["X-Amz-Date"]; !ok {
		date = r.Header.Get("Date")
		c.date = date
	}
	for _, layout := range []string{http.TimeFormat, time.RFC1123Z, time.RFC850, time.ANSIC, timeFormat} {
		if t, err := time.Parse(layout, date); err == nil && t.After(unknownTime) {
			c.Time = t
			return c, c.readV2Payload(r)
		}
	}
	return nil, fail(AccessDenied, "AWS authentication requires a valid Date or x-amz-date header")
}

// parseV2Query reads the parameters of a presigned URL.
func parseV2Query(r *Request) (*Claim, error) {
	if r.V2 == nil {
		return nil, refuseV2()
	}
	q := r.Query
	c := &Claim{V2: true, Presigned: true, AccessKey: q.Get("AWSAccessKeyId"), Time: unknownTime, signature: q.Get("Signature"), date: q.Get("Expires")}
	if c.AccessKey == "" || len(c.AccessKey) > maxCredential || c.signature == "" || c.date == "" {
		return nil, fail(AccessDenied, "Query-string authentication requires the Signature, Expires and AWSAccessKeyId parameters")
	}
	var err error
	c.until, err = strconv.ParseInt(c.date, 10, 64)
	if err != nil {
		return nil, fail(AccessDenied, "Expires must be a number of seconds since 1970.")
	}
	c.Token = strings.Join(r.amzValues()["x-amz-security-token"], ",")
	return c, c.readV2Payload(r)
}

func (c *Claim) readV2Payload(r *Request) error {
	c.Payload = Payload(r.Header.Get(headerPayload))
	if c.Payload == "" {
		c.Payload = Unsigned
	}
	if c.Payload.signedChunks() {
		return fail(InvalidRequest, "Signed chunks require Signature Version 4.")
	}
	return c.Payload.validate()
}

// checkV2Expiry accepts a URL only in the seven days before it expires, since it does not say when it
// was signed. The signer's clock may be ahead, as in Version 4.
func (c *Claim) checkV2Expiry(now time.Time) error {
	var message string
	switch {
	case now.Unix() > c.until:
		message = "Request has expired"
	case c.until > now.Add(MaxSkew).Unix()+maxExpires:
		message = "Expires is more than seven days away. Sign the URL for seven days (604800 seconds) or less."
	default:
		return nil
	}
	return fail(AccessDenied, message).
		with("Expires", time.Unix(c.until, 0).UTC().Format(time.RFC3339)).
		with("ServerTime", now.UTC().Format(time.RFC3339))
}

// verifyV2 checks the signature of a request.
func (c *Claim) verifyV2(r *Request, secret string) error {
	head, query := c.v2Head(r), r.v2Query()
	toSign := head + r.V2.Path + query
	if c.signsV2(toSign, secret) {
		return nil
	}
	// "/bucket" and "/bucket/" are the same resource, and clients differ in which they sign.
	if bucket := strings.TrimSuffix(r.V2.Path, "/"); strings.Count(bucket, "/") == 1 &&
		(c.signsV2(head+bucket+query, secret) || c.signsV2(head+bucket+"/"+query, secret)) {
		return nil
	}
	return c.mismatch(hiddenValues.ReplaceAllString(toSign, "${1}(hidden)"))
}

func (c *Claim) signsV2(text, secret string) bool {
	mac := hmac.New(sha1.New, []byte(secret))
	mac.Write([]byte(text))
	// A client that leaves the signature's "+" unescaped in a URL sends a space.
	return hmac.Equal(base64.StdEncoding.AppendEncode(nil, mac.Sum(nil)), []byte(strings.ReplaceAll(c.signature, " ", "+")))
}

func (c *Claim) mismatch(toSign string) *Error {
	return fail(SignatureDoesNotMatch, "").
		with("AWSAccessKeyId", c.AccessKey).
		with("StringToSign", toSign).
		with("SignatureProvided", c.signature)
}

// v2Head returns the string to sign, up to the resource.
func (c *Claim) v2Head(r *Request) string {
	lines := []string{r.Method, r.Header.Get("Content-Md5"), r.Header.Get("Content-Type"), c.date}
	values := r.amzValues()
	for _, name := range slices.Sorted(maps.Keys(values)) {
		lines = append(lines, name+":"+strings.Join(values[name], ","))
	}
	return strings.Join(lines, "\n") + "\n"
}

// amzValues returns the x-amz-* headers by their lower-case names. Query parameters of that form
// act as headers, so they are signed as headers.
func (r *Request) amzValues() map[string][]string {
	values := map[string][]string{}
	for name, sent := range r.Header {
		if lower := strings.ToLower(name); strings.HasPrefix(lower, amz) {
			for _, v := range sent {
				values[lower] = append(values[lower], strings.TrimSpace(v))
			}
		}
	}
	for _, p := range r.Query {
		if lower := strings.ToLower(p.Name); strings.HasPrefix(lower, amz) && !repeats(r.Header.Values(p.Name), p) {
			values[lower] = append(values[lower], strings.TrimSpace(p.Value))
		}
	}
	return values
}

func repeats(header []string, p uri.Param) bool { return len(header) == 1 && header[0] == p.Value }

// v2Query returns the signed parameters in order, with their "?".
func (r *Request) v2Query() string {
	signed := slices.DeleteFunc(slices.Clone(r.Query), func(p uri.Param) bool {
		return p.Name != r.V2.Operation && !slices.Contains(v2Params, p.Name) || p.Name == ""
	})
	slices.SortStableFunc(signed, func(a, b uri.Param) int { return strings.Compare(a.Name, b.Name) })
	var b strings.Builder
	separator := "?"
	for _, p := range signed {
		b.WriteString(separator + p.Name)
		separator = "&"
		if p.Value != "" {
			b.WriteString("=" + p.Value)
		}
	}
	return b.String()
}
