package admin

import (
	"net/http"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/signedurl"
	"github.com/cairn-storage/cairn/objectapi/sse"
)

// signerHandler serves the public keys of signed URLs.
type signerHandler struct{ bucketKeys *sse.Keys }

func signerOf(b *bucket.Bucket, e bucket.Entry[signedurl.Signer]) client.Signer {
	return client.Signer{ID: e.ID, Bucket: b.Name, Prefix: e.Value.Prefix, Kind: e.Value.Kind()}
}

// signedBucket returns the bucket that the path names.
func (h signerHandler) signedBucket(r *http.Request) (*bucket.Bucket, error) {
	return h.bucketKeys.Buckets().Read(r.Context(), r.PathValue("bucket"))
}

func (h signerHandler) signers(r *http.Request, b *bucket.Bucket) (any, error) {
	all, err := signedurl.Signers.Of(b)
	return viewsOf(all, func(e *bucket.Entry[signedurl.Signer]) client.Signer { return signerOf(b, *e) }), err
}

func (h signerHandler) addSigner(r *http.Request, b *bucket.Bucket, body client.CreateSignerRequest) (any, error) {
	e, err := signedurl.Add(r.Context(), h.bucketKeys.Buckets(), b, []byte(body.PublicKey), body.Prefix)
	if err != nil {
		return nil, err
	}
	return signerOf(b, e), nil
}

func (h signerHandler) removeSigner(r *http.Request, b *bucket.Bucket) (any, error) {
	return OK{true}, signedurl.Remove(r.Context(), h.bucketKeys.Buckets(), b, r.PathValue("id"))
}
