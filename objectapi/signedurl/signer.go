package signedurl

import (
	"context"
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rsa"
	"crypto/sha256"
	"crypto/x509"
	"encoding/base32"
	"encoding/binary"
	"encoding/pem"
	"errors"
	"fmt"
	"unicode/utf8"

	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/store"
)

const (
	signerFormat = 1
	maxSigners   = 20
	minRSA       = 2048 // bits
	maxRSA       = 4096
)

// Signers are those of a bucket, by the ids that URLs name as Key-Pair-Id.
var Signers = bucket.Named[Signer]{Field: bucket.FieldSigners, Parse: decodeSigner}

// Signer is a public key, and the prefix of the objects that it may open.
//
// Format 1: u8 format | uvarint length of the prefix | prefix | the key in PKIX's DER.
type Signer struct {
	Prefix string
	key    crypto.PublicKey
}

func decodeSigner(doc []byte) (*Signer, error) {
	if len(doc) == 0 || doc[0] != signerFormat {
		return nil, errors.New("a signer has an unknown format")
	}
	n, w := binary.Uvarint(doc[1:])
	if w <= 0 || n > uint64(len(doc)-1-w) {
		return nil, errors.New("a signer is truncated")
	}
	rest := doc[1+w:]
	key, err := x509.ParsePKIXPublicKey(rest[n:])
	return &Signer{Prefix: string(rest[:n]), key: key}, err
}

// Kind returns "RSA-2048", "ECDSA-P256" and the like; "" for a key that may not sign.
func (s *Signer) Kind() string {
	switch k := s.key.(type) {
	case *rsa.PublicKey:
		if bits := k.N.BitLen(); minRSA <= bits && bits <= maxRSA {
			return fmt.Sprint("RSA-", bits)
		}
	case *ecdsa.PublicKey:
		if k.Curve == elliptic.P256() {
			return "ECDSA-P256"
		}
	}
	return ""
}

func (s *Signer) signed(hash crypto.Hash, message, signature []byte) bool {
	h := hash.New()
	h.Write(message)
	switch k := s.key.(type) {
	case *rsa.PublicKey:
		return rsa.VerifyPKCS1v15(k, hash, h.Sum(nil), signature) == nil
	case *ecdsa.PublicKey:
		return ecdsa.VerifyASN1(k, h.Sum(nil), signature)
	}
	return false
}

// Add lets a public key in PEM open the objects of a bucket below a prefix. Its id follows from
// the key. Errors: [store.KindInvalid], [store.KindExists], [store.KindTooLarge].
func Add(ctx context.Context, buckets *bucket.Registry, b *bucket.Bucket, publicKey []byte, prefix string) (e bucket.Entry[Signer], err error) {
	refuse := func(kind store.ErrKind, hint string) error {
		return &store.Error{Op: "add signer", Kind: kind, Resource: b.Name, Hint: hint}
	}
	if len(prefix) > machine.MaxKey || !utf8.ValidString(prefix) {
		return e, refuse(store.KindInvalid, "a prefix is at most 1,024 bytes of UTF-8")
	}
	block, _ := pem.Decode(publicKey)
	if block == nil || block.Type != "PUBLIC KEY" {
		return e, refuse(store.KindInvalid, "give the public key in PEM, as `openssl pkey -pubout` writes it")
	}
	e.Doc = binary.AppendUvarint([]byte{signerFormat}, uint64(len(prefix)))
	e.Doc = append(append(e.Doc, prefix...), block.Bytes...)
	if e.Value, err = decodeSigner(e.Doc); err != nil || e.Value.Kind() == "" {
		return e, refuse(store.KindInvalid, "the key must be RSA of 2,048 to 4,096 bits, or ECDSA on P-256")
	}
	sum := sha256.Sum256(block.Bytes)
	e.ID = "K" + base32.StdEncoding.EncodeToString(sum[:])[:13]
	_, err = buckets.Update(ctx, b, func(now *bucket.Bucket, docs *bucket.Docs) error {
		all, err := Signers.Of(now)
		switch _, found := bucket.Find(all, e.ID); {
		case err != nil:
			return err
		case found:
			return refuse(store.KindExists, "the key is already registered as "+e.ID+"; remove it first to give it another prefix")
		case len(all) >= maxSigners:
			return refuse(store.KindTooLarge, fmt.Sprintf("a bucket can have at most %d signers; remove one", maxSigners))
		}
		docs[Signers.Field] = bucket.With(all, e.ID, e.Doc)
		return nil
	})
	return e, err
}

// Remove ends all URLs of a signer. Error: [store.KindNotFound].
func Remove(ctx context.Context, buckets *bucket.Registry, b *bucket.Bucket, id string) error {
	_, err := buckets.Update(ctx, b, func(now *bucket.Bucket, docs *bucket.Docs) error {
		all, err := Signers.Of(now)
		if err != nil {
			return err
		}
		if _, found := bucket.Find(all, id); !found {
			return &store.Error{Op: "remove signer", Kind: store.KindNotFound, Resource: id, Hint: "`cairn bucket signer list " + b.Name + "` shows them"}
		}
		docs[Signers.Field] = bucket.With(all, id, nil)
		return nil
	})
	return err
}
