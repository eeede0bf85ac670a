package s3api

import (
	"bytes"
	"slices"

	"github.com/cairn-storage/cairn/objectapi/acl"
	"github.com/cairn-storage/cairn/objectapi/authz"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/objectapi/sse"
)

// checkSameAttributes refuses an append whose headers give the object an attribute that policies can
// test and that it does not have. An append changes none, and a policy would take it to have them.
func (q *request) checkSameAttributes(rec *machine.Record) error {
	h := q.r.Header
	var asked machine.Meta
	if err := q.readAttributes(&asked, h); err != nil {
		return err
	}
	sameACL := bytes.Equal(asked.ACL, rec.ACL) && authz.OwnerOf(q.b, asked.Owner) == authz.OwnerOf(q.b, rec.Owner)
	if list, _ := acl.FromHeaders(h, asked.Owner, q.b.Owner); list != nil && !sameACL { // readAttributes has refused a bad one
		return cannotChange("ACL")
	}
	for name, same := range map[string]bool{
		"x-amz-storage-class":             asked.StorageClass == rec.StorageClass,
		"x-amz-tagging":                   slices.Equal(asked.Tags, rec.Tags),
		"x-amz-website-redirect-location": asked.Redirect == rec.Redirect,
	} {
		if !same && q.header(name) != "" {
			return cannotChange(name)
		}
	}
	return q.checkSameEncryption()
}

// checkSameEncryption compares the headers with the key that the append has opened.
func (q *request) checkSameEncryption() error {
	if asked := q.header(sse.Header); asked != "" && asked != q.sealing.Mode.Algorithm() {
		return s3err.New(s3err.EncryptionTypeMismatch)
	}
	const keyHeader = "x-amz-server-side-encryption-aws-kms-key-id"
	if q.header(keyHeader) == "" {
		return nil
	}
	id, err := q.g.keys.Resolve(q.ctx(), q.b, q.header(keyHeader))
	if err == nil && id != q.sealing.KeyID {
		return cannotChange(keyHeader)
	}
	return err
}

func cannotChange(attribute string) error {
	return invalidRequest("An append cannot change the object's %s. Send the value that it has, or none.", attribute)
}
