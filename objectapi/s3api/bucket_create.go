package s3api

import (
	"net/http"

	"github.com/cairn-storage/cairn/account/iam/sigv4"
	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/objectapi/s3xml"
	"github.com/cairn-storage/cairn/store"
)

// classicRegion is the region that keeps S3's first habits.
const classicRegion = "us-east-1"

// createBucket answers CreateBucket.
func (q *request) createBucket() error {
	if err := q.checkBucketHeaders(); err != nil {
		return err
	}
	if err := q.checkNotVirtualHosted(); err != nil {
		return err
	}
	docs, err := q.readConfiguration()
	if err != nil {
		return err
	}
	if err := q.lockFromCreation(&docs); err != nil {
		return err
	}
	if err := q.checkBucketQuota(); err != nil {
		return err
	}
	if docs[bucket.FieldKeys], err = q.g.keys.First(q.ctx(), q.bucket); err != nil {
		return err
	}
	if err := q.setFirstAccess(&docs); err != nil {
		return err
	}
	entry, err := q.g.store.CreateName(q.ctx(), q.newName(&docs))
	switch {
	case store.Is(err, store.KindExists) && entry.Owner != q.owner():
		return s3err.New(s3err.BucketAlreadyExists)
	case store.Is(err, store.KindExists) && entry.State == store.NameDeleting:
		return s3err.Msg(s3err.OperationAborted, "The bucket is being deleted. Try again when it is gone.")
	case store.Is(err, store.KindExists) && (q.g.region != classicRegion || docs[bucket.FieldLock] != nil || docs[bucket.FieldACL] != nil):
		return s3err.New(s3err.BucketAlreadyOwnedByYou)
	case store.Is(err, store.KindExists):
		// Nothing to do: in this region S3 lets an owner create a bucket again.
	case err != nil:
		return err
	}
	q.set("Location", "/"+q.bucket)
	return q.reply(http.StatusOK)
}

func (q *request) newName(docs *bucket.Docs) store.Name {
	return store.Name{Kind: store.NameBucket, Name: q.bucket, Owner: q.owner(), Attrs: docs.Encode()}
}

func (q *request) checkBucketHeaders() error {
	if v := q.header("X-Amz-Bucket-Namespace"); v != "" && v != "global" {
		return notImplemented("A namespace of buckets other than global")
	}
	return nil
}

// bucketConfiguration is the structure of a CreateBucketConfiguration.
type bucketConfiguration struct {
	LocationConstraint string
	Tags               tagList
	Location           struct{ Type, Name string }
	Bucket             struct{ Type, DataRedundancy string }
}

// readConfiguration reads the document of a creation. It accepts a location
// that is the gateway's region, and tags.
func (q *request) readConfiguration() (docs bucket.Docs, err error) {
	doc, err := q.readDocument(false)
	if err != nil || len(doc) == 0 {
		return docs, err
	}
	root, err := s3xml.ParseAs[bucketConfiguration](doc, "CreateBucketConfiguration")
	if err != nil {
		return docs, err
	}
	for _, n := range root.Children {
		switch at := root.Trimmed("LocationConstraint"); {
		case n.Name == "LocationConstraint" && at != "" && at != q.g.region && !sigv4.AnyRegion(q.ctx()):
			return docs, s3err.New(s3err.InvalidLocationConstraint).With("LocationConstraint", at)
		case n.Name == "LocationConstraint":
		case n.Name == "Tags":
			tags, err := parseTags(n, maxBucketTags, "Bucket")
			if err != nil {
				return docs, err
			}
			docs[bucket.FieldTags] = bucket.EncodeTags(tags)
		default:
			return docs, notImplemented("A bucket's " + n.Name)
		}
	}
	return docs, nil
}

// headBucket answers HeadBucket.
func (q *request) headBucket() error {
	q.set("x-amz-bucket-region", q.g.region)
	return q.reply(http.StatusOK)
}

// getLocation answers GetBucketLocation. us-east-1 is told as nothing.
func (q *request) getLocation() error {
	w := s3xml.NewWriter("LocationConstraint")
	if q.g.region != classicRegion {
		w.Chars(q.g.region)
	}
	return q.replyXML(w)
}
