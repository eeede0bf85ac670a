package manage

import (
	"github.com/cairn-storage/cairn/account/caller"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/fileapi/guard"
	"github.com/cairn-storage/cairn/objectapi/authz"
	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/signedurl"
	"github.com/cairn-storage/cairn/server/filebucket"
	"github.com/cairn-storage/cairn/store"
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
	if err == nil && b.Has(bucket.FieldDirectory) {
		err = h.authorizeFiles(c, b)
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

// authorizeFiles needs what a mount would, to read the files of an exposed directory.
func (h *Buckets) authorizeFiles(c *caller.Caller, b *bucket.Bucket) error {
	at, err := filebucket.Decode(b.Doc(bucket.FieldDirectory))
	if err != nil {
		return err
	}
	if h.Files == nil {
		return store.Errorf(store.KindUnavailable, "find filesystem", "the node is not ready; see `cairn status`")
	}
	f, err := h.Files.Find(c, (&catalog.Filesystem{NS: at.FS}).ID(), nil, guard.ActionMount)
	if err != nil || !filebucket.IsRoot(at.By) {
		return err
	}
	return h.Files.Authorize(c, f, guard.ActionRoot)
}

// RemoveSigner removes one.
func (h *Buckets) RemoveSigner(c *caller.Caller, name, id string) error {
	b, err := h.open(c, name, actionPutBucketPolicy)
	if err != nil {
		return err
	}
	return signedurl.Remove(c.Context(), h.BucketKeys.Buckets(), b, id)
}
