package trail

import (
	"bytes"
	"compress/gzip"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"time"
)

const (
	signatureAlgorithm = "SHA256withRSA"
	hashAlgorithm      = "SHA-256"
)

// digest is the contents of a digest file (CT-5). What it does not have is null.
// Source: https://docs.aws.amazon.com/awscloudtrail/latest/userguide/cloudtrail-log-file-validation-digest-file-structure.html
type digest struct {
	Account     string     `json:"awsAccountId"`
	Start       time.Time  `json:"digestStartTime"`
	End         time.Time  `json:"digestEndTime"`
	Bucket      string     `json:"digestS3Bucket"`
	Key         string     `json:"digestS3Object"`
	Fingerprint string     `json:"digestPublicKeyFingerprint"`
	Algorithm   string     `json:"digestSignatureAlgorithm"`
	Newest      *time.Time `json:"newestEventTime"`
	Oldest      *time.Time `json:"oldestEventTime"`

	PreviousBucket    *string `json:"previousDigestS3Bucket"`
	PreviousKey       *string `json:"previousDigestS3Object"`
	PreviousHash      *string `json:"previousDigestHashValue"`
	PreviousAlgorithm *string `json:"previousDigestHashAlgorithm"`
	PreviousSignature *string `json:"previousDigestSignature"`

	Files []file `json:"logFiles"`
}

// file is an object that a trail has made, as digests list log files.
type file struct {
	Bucket    string    `json:"s3Bucket"`
	Key       string    `json:"s3Object"`
	Hash      string    `json:"hashValue"` // of what is in the gzip
	Algorithm string    `json:"hashAlgorithm"`
	Newest    time.Time `json:"newestEventTime,omitzero"`
	Oldest    time.Time `json:"oldestEventTime,omitzero"`
}

func hashOf(b []byte) string {
	sum := sha256.Sum256(b)
	return hex.EncodeToString(sum[:])
}

// toSign returns what the signature of a digest with a hash covers (CT-7).
func (g *digest) toSign(hash string) string {
	previous := "null"
	if g.PreviousSignature != nil {
		previous = *g.PreviousSignature
	}
	return g.End.Format(time.RFC3339) + "\n" + g.Bucket + "/" + g.Key + "\n" + hash + "\n" + previous
}

// makeDigest returns the next digest of a chain, signed, and its bytes.
func (d *Deliverer) makeDigest(ctx context.Context, t *Trail, s *state, end time.Time) (*object, []byte, error) {
	pair, err := d.Registry.keyPair(ctx, d.Sealer, s.Start)
	if err != nil {
		return nil, nil, err
	}
	g := digest{
		Account: t.Account(), Start: s.Start, End: end, Bucket: t.Bucket, Key: t.digestKey(d.Region, end),
		Fingerprint: pair.Public.Fingerprint(), Algorithm: signatureAlgorithm, Files: append([]file{}, s.Files...),
	}
	for _, f := range s.Files {
		if g.Newest == nil || f.Newest.After(*g.Newest) {
			g.Newest = &f.Newest
		}
		if g.Oldest == nil || f.Oldest.Before(*g.Oldest) {
			g.Oldest = &f.Oldest
		}
	}
	if p := s.Previous; p != nil {
		g.PreviousBucket, g.PreviousKey, g.PreviousHash, g.PreviousAlgorithm, g.PreviousSignature = &p.Bucket, &p.Key, &p.Hash, &p.Algorithm, &p.Signature
	}
	text, err := json.Marshal(g)
	if err != nil {
		return nil, nil, err
	}
	o := &object{file: file{Bucket: g.Bucket, Key: g.Key, Hash: hashOf(text), Algorithm: hashAlgorithm}, To: t.Destination, End: end}
	if o.Signature, err = pair.sign(ctx, d.Sealer, g.toSign(o.Hash)); err != nil {
		return nil, nil, err
	}
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	_, _ = w.Write(text) // a buffer takes everything
	_ = w.Close()
	return o, packed.Bytes(), nil
}
