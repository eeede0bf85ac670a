package accesslog

import (
	"crypto/tls"
	"fmt"
	"net"
	"net/http"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/cairn-storage/cairn/internal/forwarded"
	"github.com/cairn-storage/cairn/internal/uri"
	"github.com/cairn-storage/cairn/objectapi/bucket"
)

// Line is what is logged of a request. What is empty or negative is written as "-".
// Source: https://docs.aws.amazon.com/AmazonS3/latest/userguide/LogFormat.html
type Line struct {
	HTTP              *http.Request // nil: the cluster did it by itself
	Began             time.Time
	Took              time.Duration
	RequestID, HostID string

	Requester   string
	Signature   string // "SigV4"
	AuthType    string // "AuthHeader", "QueryString", "HtmlForm"
	ACLRequired bool

	Operation    string // such as REST.PUT.OBJECT
	Key, Version string
	Status       int
	Code         string // of the error
	Sent, Size   int64  // bytes of the answer's body, and of the object
}

func (l *Line) append(b []byte, source *bucket.Bucket) []byte {
	r, request := &http.Request{}, ""
	if l.HTTP != nil {
		r = l.HTTP
		request = r.Method + " " + withoutSecrets(r.RequestURI) + " " + r.Proto
	}
	address, _, _ := net.SplitHostPort(r.RemoteAddr)
	var cipher, protocol, aclRequired string
	if forwarded.TLS(r) != nil {
		cipher, protocol = tls.CipherSuiteName(r.TLS.CipherSuite), strings.Replace(tls.VersionName(r.TLS.Version), " ", "v", 1)
	}
	if l.ACLRequired {
		aclRequired = "Yes"
	}
	const turnAround, accessPoint = "", ""
	b = appendWords(b, source.Owner, source.Name)
	b = l.Began.UTC().AppendFormat(b, "[02/Jan/2006:15:04:05 -0700] ")
	b = appendWords(b, address, l.Requester, l.RequestID, l.Operation, string(uri.AppendEncodedPath(nil, l.Key)))
	b = appendQuoted(b, request)
	b = appendWords(b, number(int64(l.Status), 1), l.Code, number(l.Sent, 1), number(l.Size, 0), number(l.Took.Milliseconds(), 0), turnAround)
	b = appendQuoted(appendQuoted(b, withoutSecrets(r.Referer())), r.UserAgent())
	b = appendWords(b, l.Version, l.HostID, l.Signature, cipher, l.AuthType, r.Host, protocol, accessPoint, aclRequired)
	b[len(b)-1] = '\n'
	return b
}

func number(n, least int64) string {
	if n < least {
		return ""
	}
	return strconv.FormatInt(n, 10)
}

func appendWords(b []byte, words ...string) []byte {
	for _, w := range words {
		b = append(appendEscaped(b, w, ` "'\[]`), ' ')
	}
	return b
}

func appendQuoted(b []byte, s string) []byte {
	return append(appendEscaped(append(b, '"'), s, `"\`), '"', ' ')
}

// appendEscaped keeps what a client has written from ending its field or its line.
func appendEscaped(b []byte, s, special string) []byte {
	if s == "" {
		return append(b, '-')
	}
	for _, c := range []byte(s) {
		if c < ' ' || c > '~' || strings.IndexByte(special, c) >= 0 {
			b = fmt.Appendf(b, "%%%02X", c)
		} else {
			b = append(b, c)
		}
	}
	return b
}

// withoutSecrets blots out what would let a reader of the log use the URL himself.
func withoutSecrets(url string) string {
	path, query, ok := strings.Cut(url, "?")
	if !ok {
		return url
	}
	params := strings.Split(query, "&")
	for i, p := range params {
		raw, _, _ := strings.Cut(p, "=")
		name, _ := uri.DecodeForm(raw)
		if name = strings.ToLower(name); strings.HasSuffix(name, "signature") || strings.HasSuffix(name, "-customer-key") || name == "x-amz-security-token" {
			params[i] = raw + "=XXXX"
		}
	}
	return path + "?" + strings.Join(params, "&")
}

// resources are the names of subresources in an operation, where they are not the parameter's.
var resources = map[string]string{
	"delete": "MULTI_OBJECT_DELETE", "list-type": "BUCKET", "logging": "LOGGING_STATUS", "object-lock": "OBJECT_LOCK_CONFIGURATION",
	"policy": "BUCKETPOLICY", "uploadId": "UPLOAD", "versions": "BUCKETVERSIONS",
}

// Resource returns the last word of an operation for the parameter that selects it.
func Resource(param string) string {
	if name, ok := resources[param]; ok {
		return name
	}
	var b strings.Builder
	for _, c := range param {
		if c == '-' || unicode.IsUpper(c) {
			b.WriteByte('_')
		}
		if c != '-' {
			b.WriteRune(unicode.ToUpper(c))
		}
	}
	return b.String()
}
