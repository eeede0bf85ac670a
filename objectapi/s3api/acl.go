package s3api

import (
	"cmp"
	"net/http"

	"github.com/cairn-storage/cairn/objectapi/acl"
	"github.com/cairn-storage/cairn/objectapi/authz"
	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/objectapi/s3xml"
	"github.com/cairn-storage/cairn/store"
)

// getBucketACL answers GetBucketAcl.
func (q *request) getBucketACL() error {
	b, err := q.readBucket()
	if err != nil {
		return err
	}
	return q.replyACL(b, b.Doc(bucket.FieldACL), b.Owner)
}

// getObjectACL answers GetObjectAcl.
func (q *request) getObjectACL() error {
	rec, err := q.record()
	if err != nil {
		return err
	}
	return q.replyACL(q.b, rec.ACL, authz.OwnerOf(q.b, rec.Owner))
}

// replyACL answers the grants of a stored list that count.
func (q *request) replyACL(b *bucket.Bucket, stored []byte, owner string) error {
	if !authz.HasACLs(b) {
		stored = nil
	}
	list, err := acl.Decode(stored, owner)
	if err != nil {
		return err
	}
	block, err := q.effectiveBlock(b)
	if err != nil {
		return err
	}
	if block.IgnorePublicAcls {
		list = list.WithoutPublic()
	}
	return q.replyXML(list.Document(owner, q.userName))
}

// putBucketACL answers PutBucketAcl.
func (q *request) putBucketACL() error {
	list, err := q.readACL(q.b.Owner)
	if err != nil {
		return err
	}
	return q.changeBucket(http.StatusOK, func(now *bucket.Bucket, docs *bucket.Docs) (err error) {
		docs[bucket.FieldACL], err = q.admitACL(now, list, now.Owner)
		return err
	})
}

// putObjectACL answers PutObjectAcl. The list is made for the version's owner, so it goes to
// no version but the one that was read.
func (q *request) putObjectACL() error {
	for try := 1; ; try++ {
		err := q.replaceObjectACL()
		if err == nil {
			return q.reply(http.StatusOK)
		}
		if store.ReasonOf(err) != machine.ReasonChanged || try == updateTries {
			return err
		}
	}
}

func (q *request) replaceObjectACL() error {
	rec, err := q.record()
	if err != nil {
		return err
	}
	owner := authz.OwnerOf(q.b, rec.Owner)
	list, err := q.readACL(owner)
	if err != nil {
		return err
	}
	u := &machine.Update{Of: rec.ID(), Stamp: rec.Stamp(), Set: machine.AttrACL, Tell: machine.ACLSet}
	if u.ACL, err = q.admitACL(q.b, list, owner); err != nil || !authz.HasACLs(q.b) {
		return err
	}
	_, err = q.objects.Update(q.ctx(), q.ns, q.key, u)
	return err
}

// readACL reads the list that the request gives to something of owner, in headers or as its body.
func (q *request) readACL(owner string) (acl.List, error) {
	doc, err := q.readDocument(false)
	if err != nil {
		return nil, err
	}
	switch list, err := acl.FromHeaders(q.r.Header, owner, q.b.Owner); {
	case err != nil:
		return nil, err
	case list != nil && len(doc) > 0:
		return nil, s3err.Msg(s3err.UnexpectedContent, "Give the ACL either in headers or as the body.")
	case list != nil:
		return list, nil
	case len(doc) == 0:
		return nil, s3err.Msg(s3err.MissingSecurityHeader, "Give the ACL in headers or as the body.").With("MissingHeaderName", "x-amz-acl")
	}
	return acl.Parse(doc, owner)
}

// admitACL returns the stored form of a list for something of owner, unless the bucket refuses it.
func (q *request) admitACL(b *bucket.Bucket, list acl.List, owner string) ([]byte, error) {
	if !authz.HasACLs(b) {
		return nil, q.checkDisabledACL(b, list)
	}
	if list.Public() {
		block, err := q.effectiveBlock(b)
		if err != nil {
			return nil, err
		}
		if block.BlockPublicAcls {
			return nil, blockedBy("BlockPublicAcls", "a public ACL")
		}
	}
	return list.Encode(owner), q.checkGrantees(list, owner, b.Owner)
}

// checkDisabledACL accepts only a list that says what is so without ACLs: the bucket's owner has
// full control. Many programs send "private", which says that only if he sends it.
func (q *request) checkDisabledACL(b *bucket.Bucket, list acl.List) error {
	foreign := q.objectHeader().Get(acl.CannedHeader) == "private" && !authz.InAccount(q.who, b)
	if foreign || len(list) != 1 || list[0] != acl.Private(b.Owner)[0] {
		return s3err.New(s3err.AccessControlListNotSupported)
	}
	return nil
}

// checkGrantees refuses a list with a user who does not exist.
func (q *request) checkGrantees(list acl.List, known ...string) error {
	for i, g := range list {
		if g.Group != 0 || list[i:i+1].Only(known...) {
			continue
		}
		u, err := q.g.iam.Find(q.ctx(), g.ID)
		if err != nil && !store.Is(err, store.KindNotFound) {
			return err
		}
		if u.CanonicalID != g.ID {
			return invalidArgument("CanonicalUser/ID", g.ID, "Invalid id")
		}
		known = append(known, g.ID)
	}
	return nil
}

// writer returns on whose account the caller writes: his own, or the bucket's owner's if he is
// anonymous or a service.
func (q *request) writer() string { return cmp.Or(q.owner(), q.b.Owner) }

// setOwnership sets the owner and the ACL of a new object.
func (q *request) setOwnership(m *machine.Meta, h http.Header) error {
	m.Owner = q.writer()
	handsOver := h.Get(acl.CannedHeader) == acl.BucketOwnerFullControl
	if o := authz.OwnershipOf(q.b); o == authz.BucketOwnerEnforced || o == authz.BucketOwnerPreferred && handsOver {
		m.Owner = q.b.Owner
	}
	list, err := acl.FromHeaders(h, m.Owner, q.b.Owner)
	if list != nil {
		m.ACL, err = q.admitACL(q.b, list, m.Owner)
	}
	return err
}

// writeOwner writes who owns an object whose record names that owner.
func (q *request) writeOwner(w *s3xml.Writer, recorded string) {
	q.writeUser(w, "Owner", authz.OwnerOf(q.b, recorded))
}

// writeUser writes a user as an element of that name.
func (q *request) writeUser(w *s3xml.Writer, name, id string) {
	w.Open(name)
	w.Text("ID", id)
	w.TextIf("DisplayName", q.userName(id))
	w.Close()
}

// userName returns the name of a stored canonical id; "" if it is not to be had, for S3 does
// not promise one.
func (q *request) userName(id string) string {
	if id == q.owner() {
		return q.who.DisplayName
	}
	account, _ := q.g.iam.Settings(q.ctx(), id)
	return account.Name
}
