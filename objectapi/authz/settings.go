package authz

import (
	"strings"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/objectapi/acl"
	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/objectapi/s3xml"
)

// Deleted is the document of ownership controls and of a public access block that were
// deleted. To have no document is to have the strictest.
const Deleted = "deleted"

// Classic sets the documents of a bucket as S3 made them before April 2023: ACLs enabled,
// nothing blocked.
func Classic(docs *bucket.Docs) {
	docs[bucket.FieldOwnership], docs[bucket.FieldPublicAccess] = []byte(Deleted), []byte(Deleted)
}

// Ownership says who owns new objects, and whether ACLs count. It is stored as its text.
type Ownership string

// The kinds of ownership. [Deleted] is one too, which works as ObjectWriter.
const (
	BucketOwnerEnforced  Ownership = "BucketOwnerEnforced"
	BucketOwnerPreferred Ownership = "BucketOwnerPreferred"
	ObjectWriter         Ownership = "ObjectWriter"
)

// Valid reports whether a client may ask for it.
func (o Ownership) Valid() bool {
	return o == BucketOwnerEnforced || o == BucketOwnerPreferred || o == ObjectWriter
}

// Doc returns the stored form.
func (o Ownership) Doc() []byte {
	if o == BucketOwnerEnforced {
		return nil
	}
	return []byte(o)
}

// OwnershipOf returns the ownership of a bucket.
func OwnershipOf(b *bucket.Bucket) Ownership {
	for _, o := range [...]Ownership{Deleted, BucketOwnerPreferred, ObjectWriter} {
		if string(b.Doc(bucket.FieldOwnership)) == string(o) {
			return o
		}
	}
	return BucketOwnerEnforced
}

// HasACLs reports whether ACLs count in a bucket.
func HasACLs(b *bucket.Bucket) bool { return OwnershipOf(b) != BucketOwnerEnforced }

// OwnerOf returns who owns an object whose record names that owner.
func OwnerOf(b *bucket.Bucket, recorded string) string {
	if recorded == "" || !HasACLs(b) {
		return b.Owner
	}
	return recorded
}

// ACLOf returns the ACL of a bucket.
func ACLOf(b *bucket.Bucket) (acl.List, error) { return acl.Decode(b.Doc(bucket.FieldACL), b.Owner) }

// BlockRoot is the root element of a public access block, which is stored as XML.
const BlockRoot = "PublicAccessBlockConfiguration"

// ParseBlock reads a public access block.
func ParseBlock(doc []byte) (*iam.PublicAccessBlock, error) {
	block := &iam.PublicAccessBlock{}
	return block, s3xml.Unmarshal(doc, BlockRoot, block)
}

// BlockOf returns a bucket's own public access block; nil if it was deleted.
func BlockOf(b *bucket.Bucket) (*iam.PublicAccessBlock, error) {
	switch string(b.Doc(bucket.FieldPublicAccess)) {
	case "":
		return &iam.PublicAccessBlock{BlockPublicAcls: true, IgnorePublicAcls: true, BlockPublicPolicy: true, RestrictPublicBuckets: true}, nil
	case Deleted:
		return nil, nil
	}
	return bucket.Setting[iam.PublicAccessBlock]{Field: bucket.FieldPublicAccess, Parse: ParseBlock}.Of(b)
}

// Switch is a setting that is on if the bucket has its document. Its XML is one element
// with one of two values.
type Switch struct {
	Field                  bucket.Field
	Root, Element, On, Off string
}

var (
	// RequesterPays makes callers other than the owner say that they accept the charge.
	RequesterPays = Switch{bucket.FieldPayment, "RequestPaymentConfiguration", "Payer", "Requester", "BucketOwner"}
	// ABAC shows the bucket's tags to its policy.
	ABAC = Switch{bucket.FieldABAC, "AbacStatus", "Status", "Enabled", "Disabled"}
)

// Parse returns the stored form of a client's document.
func (s Switch) Parse(doc []byte) ([]byte, error) {
	root, err := s3xml.ParseAs[struct{ Payer, Status string }](doc, s.Root)
	if err != nil {
		return nil, err
	}
	if len(root.Children) == 1 {
		switch root.Trimmed(s.Element) {
		case s.On:
			return []byte(s.On), nil
		case s.Off:
			return nil, nil
		}
	}
	return nil, s3err.Errorf(s3err.MalformedXML, "%s must have only a %s, which is %s or %s.", s.Root, s.Element, s.On, s.Off)
}

// Document returns the XML of a bucket's setting.
func (s Switch) Document(b *bucket.Bucket) *s3xml.Writer {
	w, value := s3xml.NewWriter(s.Root), s.Off
	if b.Has(s.Field) {
		value = s.On
	}
	w.Text(s.Element, value)
	return w
}

// AcceptsCharge reports whether a request says that its sender knows that he pays.
func (r *Request) AcceptsCharge() bool {
	const name = "x-amz-request-payer"
	return strings.EqualFold(r.Header.Get(name), "requester") || strings.EqualFold(r.Query.Get(name), "requester")
}
