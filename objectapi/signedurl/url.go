package signedurl

import (
	"bytes"
	"crypto"
	_ "crypto/sha1" // what CloudFront's signatures are made with unless they say otherwise
	"encoding/base64"
	"encoding/json"
	"net/netip"
	"strconv"
	"strings"
	"time"

	"github.com/cairn-storage/cairn/internal/uri"
	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/s3err"
)

// KeyParam is the parameter by which such a URL is known.
const KeyParam = "Key-Pair-Id"

// encoding is CloudFront's base64.
var encoding = base64.NewEncoding("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-~").WithPadding('_')

var hashes = map[string]crypto.Hash{"": crypto.SHA1, "SHA1": crypto.SHA1, "SHA256": crypto.SHA256}

// URL is a signed URL, taken apart.
type URL struct {
	KeyID string

	resource  resource
	hash      crypto.Hash
	signature []byte
	policy    []byte // what is signed
	expires   *int64 // of a canned policy; nil: the policy is custom
}

// resource is a URL without the parameters of its signature, encoded as it was sent.
type resource struct{ scheme, host, path, query string }

func (r resource) String() string {
	s := r.scheme + "://" + r.host + r.path
	if r.query != "" {
		s += "?" + r.query
	}
	return s
}

// Parse reads the URL of a request. Its error is AccessDenied, as is every one of Verify's.
func Parse(scheme, host, requestURI string) (*URL, error) {
	path, query := uri.Split(requestURI)
	own, others := map[string]string{}, []string(nil)
	for param := range strings.SplitSeq(query, "&") {
		switch name, value, _ := strings.Cut(param, "="); name {
		case KeyParam, "Signature", "Expires", "Policy", "Hash-Algorithm":
			if _, twice := own[name]; twice {
				return nil, denied("The URL has " + name + " twice.")
			}
			own[name], _ = uri.Decode(value) // some clients encode "~"; what is no encoding is missing
		default:
			others = append(others, param)
		}
	}
	u := &URL{KeyID: own[KeyParam], hash: hashes[own["Hash-Algorithm"]], resource: resource{scheme, host, path, strings.Join(others, "&")}}
	var err error
	if u.signature, err = encoding.DecodeString(own["Signature"]); err != nil || len(u.signature) == 0 || u.hash == 0 {
		return nil, denied("The URL needs a Signature in CloudFront's base64, made with SHA1 or SHA256.")
	}
	if own["Policy"] != "" {
		if u.policy, err = encoding.DecodeString(own["Policy"]); err != nil {
			return nil, denied("The Policy is not in CloudFront's base64.")
		}
		return u, nil
	}
	expires, err := strconv.ParseInt(own["Expires"], 10, 64)
	if err != nil {
		return nil, denied("The URL needs a Policy, or Expires in seconds since 1970.")
	}
	u.policy, u.expires = canned(u.resource.String(), expires), &expires
	return u, nil
}

// canned returns the policy that is signed when a URL carries none.
func canned(url string, expires int64) []byte {
	b := bytes.NewBufferString(`{"Statement":[{"Resource":`)
	quoted := json.NewEncoder(b)
	quoted.SetEscapeHTML(false)
	_ = quoted.Encode(url) // a string into a buffer
	b.Truncate(b.Len() - len("\n"))
	b.WriteString(`,"Condition":{"DateLessThan":{"AWS:EpochTime":` + strconv.FormatInt(expires, 10) + `}}}]}`)
	return b.Bytes()
}

// Verify returns nil if one of the bucket's signers lets a client at that address read the key now.
func (u *URL) Verify(b *bucket.Bucket, key string, from netip.Addr, now time.Time) error {
	signers, err := Signers.Of(b)
	if err != nil {
		return err
	}
	at, found := bucket.Find(signers, u.KeyID)
	if !found {
		return denied("The bucket has no signer with that Key-Pair-Id.")
	}
	signer := signers[at].Value
	if !signer.signed(u.hash, u.policy, u.signature) {
		return denied("The signature does not match this URL or policy.")
	}
	if !strings.HasPrefix(key, signer.Prefix) {
		return denied("The object is outside the signer's prefix.")
	}
	if u.expires != nil {
		return statement{Condition: condition{Before: &moment{u.expires}}}.check(u.resource, from, now)
	}
	s, err := parsePolicy(u.policy)
	if err != nil {
		return err
	}
	return s.check(u.resource, from, now)
}

func denied(why string) error { return s3err.Msg(s3err.AccessDenied, why) }
