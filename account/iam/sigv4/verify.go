package sigv4

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"regexp"
	"strconv"
	"strings"
	"time"
)

const (
	// MaxSkew is how far a request's clock may be from the server's.
	MaxSkew = 15 * time.Minute

	maxExpires = 7 * 24 * 60 * 60 // seconds
)

// Check compares the claim's scope and time with the server's. It says nothing
// about the signature.
func (c *Claim) Check(region, service string, now time.Time) error {
	if err := c.CheckScope(region, service); err != nil {
		return err
	}
	if c.Presigned && c.V2 {
		return c.checkV2Expiry(now)
	}
	if c.Presigned {
		return c.checkExpiry(now)
	}
	if d := now.Sub(c.Time); d > MaxSkew || d < -MaxSkew {
		return fail(RequestTimeTooSkewed, "").
			with("RequestTime", c.Time.UTC().Format(timeFormat)).
			with("ServerTime", now.UTC().Format(time.RFC3339)).
			with("MaxAllowedSkewMilliseconds", strconv.FormatInt(MaxSkew.Milliseconds(), 10))
	}
	return nil
}

// CheckScope is Check without the time, for a POST form, whose policy says how
// long it is good for.
func (c *Claim) CheckScope(region, service string) error {
	if c.V2 {
		return nil
	}
	if c.Service != service {
		return fail(NotImplemented, "This endpoint does not support the service "+strconv.Quote(c.Service)+" that the credential's scope names; it supports "+service+".")
	}
	if c.Region != region {
		message := "the region '" + c.Region + "' is wrong; expecting '" + region + "'"
		if c.Presigned {
			return fail(AuthorizationQueryParametersError, "Error parsing the X-Amz-Credential parameter; "+message).with("Region", region)
		}
		return fail(AuthorizationHeaderMalformed, "The authorization header is malformed; "+message).with("Region", region)
	}
	if c.Time.UTC().Format(dateFormat) != c.Date {
		return fail(SignatureDoesNotMatch, "The date in the credential scope does not match the date of the request.")
	}
	return nil
}

func (c *Claim) checkExpiry(now time.Time) error {
	if c.Time.After(now.Add(MaxSkew)) {
		return fail(AccessDenied, "Request is not yet valid").
			with("ServerTime", now.UTC().Format(time.RFC3339))
	}
	if end := c.Time.Add(c.Expires); now.After(end) {
		return fail(AccessDenied, "Request has expired").
			with("X-Amz-Expires", strconv.Itoa(int(c.Expires/time.Second))).
			with("Expires", end.UTC().Format(time.RFC3339)).
			with("ServerTime", now.UTC().Format(time.RFC3339))
	}
	return nil
}

// Verify checks the signature with the secret of the claimed access key and
// that every x-amz-* header is signed. The result verifies a streamed body. The
// claim's scope should have been checked before: its key is remembered in keys.
func (c *Claim) Verify(r *Request, keys *Keys, secret string) (*Signer, error) {
	if c.V2 {
		return nil, c.verifyV2(r, secret)
	}
	if missing := r.unsigned(c.signedHeaders); len(missing) > 0 {
		return nil, fail(AccessDenied, "There were headers present in the request which were not signed").
			with("HeadersNotSigned", strings.Join(missing, ", "))
	}
	s := &Signer{key: keys.signing(secret, c.Scope), scope: c.Scope.String(), time: c.Time.UTC().Format(timeFormat)}
	canonical := make([]byte, 0, 1024)
	var toSign string
	for _, squeeze := range [...]func(string) string{squeezeSpaces, squeezeAll} {
		canonical = r.appendCanonical(canonical[:0], c.signedHeaders, string(c.Payload), squeeze)
		toSign = stringToSign(s.time, s.scope, canonical)
		s.previous = s.sign(toSign)
		if equal(s.previous, c.signature) {
			return s, nil
		}
	}
	return nil, c.mismatch(toSign).
		with("CanonicalRequest", hiddenValues.ReplaceAllString(string(canonical), "${1}(hidden)"))
}

// hiddenValues finds a client's own key of encryption and its session's token in a canonical request,
// as headers or in the query. Clients log the errors they get.
var hiddenValues = regexp.MustCompile(`(?im)((?:^|&)x-amz-(?:[a-z-]*customer-key|security-token)[:=])[^&\n]*`)

func stringToSign(at, scope string, canonical []byte) string {
	sum := sha256.Sum256(canonical)
	return algorithm + "\n" + at + "\n" + scope + "\n" + hex.EncodeToString(sum[:])
}

// Signer holds the key of a verified request and the signature that the next
// chunk's builds upon.
type Signer struct {
	key      []byte
	scope    string
	time     string
	previous string
}

// sign returns the signature of a string in hex.
func (s *Signer) sign(toSign string) string {
	return hex.EncodeToString(hmacSHA256(s.key, toSign))
}

// next checks the signature of the next link of a streamed body and moves on.
func (s *Signer) next(kind, hashes, signature string) error {
	toSign := algorithm + kind + "\n" + s.time + "\n" + s.scope + "\n" + s.previous + "\n" + hashes
	s.previous = s.sign(toSign)
	if !equal(s.previous, signature) {
		return fail(SignatureDoesNotMatch, "").with("StringToSign", toSign).with("SignatureProvided", signature)
	}
	return nil
}

func equal(a, b string) bool { return hmac.Equal([]byte(a), []byte(b)) }

func hmacSHA256(key []byte, s string) []byte {
	h := hmac.New(sha256.New, key)
	h.Write([]byte(s))
	return h.Sum(nil)
}
