package sigv4

import (
	"context"
	"encoding/hex"
	"strings"
	"time"
)

// AccessKey is what a client signs with.
type AccessKey struct {
	ID, Secret string
	Token      string // of temporary credentials
}

// Retrieve returns k, as a source of keys that never has another.
func (k AccessKey) Retrieve(context.Context) (AccessKey, error) { return k, nil }

// Sign signs method, path, query and host of a request without a body, as of now,
// for a service in a region. What it adds is in r.Header.
func (k AccessKey) Sign(r *Request, region, service string, now time.Time) {
	at := now.UTC().Format(timeFormat)
	scope := Scope{Date: at[:len(dateFormat)], Region: region, Service: service}
	r.Header.Set("X-Amz-Date", at)
	r.Header.Set(headerPayload, string(Unsigned))
	signed := []string{"host", headerPayload, "x-amz-date"}
	if k.Token != "" {
		r.Header.Set("X-Amz-Security-Token", k.Token)
		signed = append(signed, "x-amz-security-token")
	}
	canonical := r.appendCanonical(nil, signed, string(Unsigned), squeezeSpaces)
	signature := hex.EncodeToString(hmacSHA256(signingKey(k.Secret, scope), stringToSign(at, scope.String(), canonical)))
	r.Header.Set("Authorization", algorithm+" Credential="+k.ID+"/"+scope.String()+
		", SignedHeaders="+strings.Join(signed, ";")+", Signature="+signature)
}
