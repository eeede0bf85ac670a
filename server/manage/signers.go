package manage

import (
	"github.com/cairn-storage/cairn/account/caller"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/objectapi/authz"
	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/signedurl"
)

func signerOf(b *bucket.Bucket, e bucket.Entry[signedurl.Signer]) client.Signer {
	return client.Signer{ID: e.ID, Bucket: b.Name, Prefix: e.Value.Prefix, Kind: e.Value.Kind()}
}

const actionPutBucketPolicy = "s3:PutBucketPolicy"

// Signers lists the public keys of a bucket's signed URLs.
func (h *Buckets) Signers(c *caller.Caller, name string) ([]client.Signer, error) {
	b, err := h.open(c, name, "s3:GetBucketPolicy")
	if err != nil {
		return nil, err
	}
	all, err := signedurl.Signers.Of(b)
	return viewsOf(all, func(e *bucket.Entry[signedurl.Signer]) client.Signer { return signerOf(b, *e) }), err
}

// AddSigner treats a signer as a policy statement that shares the objects under its prefix.
func (h *Buckets) AddSigner(c *caller.Caller, name string, q client.CreateSignerRequest) (*client.Signer, error) {
	c = c.Reader()
	b, err := findBucket(c, h.Nodes, name, actionPutBucketPolicy)
	if err == nil {
		err = authz.Authorize(c, authz.Question{Bucket: b, Action: authz.GetObject, Key: q.Prefix + "*", Every: true})
	}
	if err != nil {
		return nil, err
	}
	if err := c.Proceed(); err != nil {
		return nil, err
	}
	e, err := signedurl.Add(c.Context(), h.BucketKeys.Buckets(), b, []byte(q.PublicKey), q.Prefix)
	if err != nil {
		return nil, err
	}
	return new(signerOf(b, e)), nil
}

// RemoveSigner removes one.
func (h *Buckets) RemoveSigner(c *caller.Caller, name, id string) error {
	b, err := h.open(c, name, actionPutBucketPolicy)
	if err != nil {
		return err
	}
	return signedurl.Remove(c.Context(), h.BucketKeys.Buckets(), b, id)
}
