package s3api

import (
	"net/http"

	"github.com/cairn-storage/cairn/objectapi/acl"
	"github.com/cairn-storage/cairn/objectapi/authz"
	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/objectapi/s3xml"
)

const ownershipRoot = "OwnershipControls"

// getOwnership answers GetBucketOwnershipControls.
func (q *request) getOwnership() error {
	b, err := q.readBucket()
	if err != nil {
		return err
	}
	o := authz.OwnershipOf(b)
	if o == authz.Deleted {
		return s3err.New(s3err.OwnershipControlsNotFound)
	}
	w := s3xml.NewWriter(ownershipRoot)
	w.Open("Rule")
	w.Text("ObjectOwnership", string(o))
	return q.replyXML(w)
}

// putOwnership answers PutBucketOwnershipControls.
func (q *request) putOwnership() error {
	o, err := readSetting(q, func(doc []byte) (*authz.Ownership, error) {
		var controls struct {
			Rule struct{ ObjectOwnership authz.Ownership }
		}
		err := s3xml.Unmarshal(doc, ownershipRoot, &controls)
		if err == nil && !controls.Rule.ObjectOwnership.Valid() {
			err = s3err.New(s3err.MalformedXML)
		}
		return &controls.Rule.ObjectOwnership, err
	})
	if err != nil {
		return err
	}
	return q.changeOwnership(http.StatusOK, *o)
}

// deleteOwnership answers DeleteBucketOwnershipControls, which enables ACLs.
func (q *request) deleteOwnership() error {
	return q.changeOwnership(http.StatusNoContent, authz.Deleted)
}

func (q *request) changeOwnership(status int, o authz.Ownership) error {
	if o != authz.BucketOwnerEnforced {
		if err := q.refuseInDirectory("Enabling ACLs"); err != nil {
			return err
		}
	}
	return q.changeBucket(status, func(now *bucket.Bucket, docs *bucket.Docs) error {
		list, err := authz.ACLOf(now)
		if err == nil && o == authz.BucketOwnerEnforced && !list.Only(now.Owner) {
			err = s3err.New(s3err.InvalidBucketACLWithOwnership)
		}
		docs[bucket.FieldOwnership] = o.Doc()
		return err
	})
}

// setFirstAccess sets the ownership, the public access block and the ACL of a new bucket.
func (q *request) setFirstAccess(docs *bucket.Docs) error {
	if q.g.classic {
		authz.Classic(docs)
	}
	if o := authz.Ownership(q.header("X-Amz-Object-Ownership")); o.Valid() {
		docs[bucket.FieldOwnership] = o.Doc()
	} else if o != "" {
		return invalidArgument("x-amz-object-ownership", string(o), "Use BucketOwnerEnforced, BucketOwnerPreferred or ObjectWriter.")
	}
	list, err := acl.FromHeaders(q.r.Header, q.owner(), q.owner())
	if list == nil {
		return err
	}
	b, err := bucket.Open(q.newName(docs))
	if err != nil {
		return err
	}
	if !authz.HasACLs(b) && !list.Only(b.Owner) {
		return s3err.New(s3err.InvalidBucketACLWithOwnership)
	}
	docs[bucket.FieldACL], err = q.admitACL(b, list, b.Owner)
	return err
}

// switchOperations are the operations on a setting that is on or off.
type switchOperations authz.Switch

func (s switchOperations) get(q *request) error {
	b, err := q.readBucket()
	if err != nil {
		return err
	}
	return q.replyXML(authz.Switch(s).Document(b))
}

func (s switchOperations) put(q *request) error {
	doc, err := q.readDocument(false)
	if err == nil {
		doc, err = authz.Switch(s).Parse(doc)
	}
	if err != nil {
		return err
	}
	return q.setDoc(http.StatusOK, s.Field, doc)
}

var requestPayment, abac = switchOperations(authz.RequesterPays), switchOperations(authz.ABAC)
