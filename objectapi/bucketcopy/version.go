package bucketcopy

import (
	"context"
	"errors"
	"time"

	"github.com/cairn-storage/cairn/objectapi/frame"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// versionCopy is the copy of one version.
type versionCopy struct {
	*Copy
	source, dest *machine.Client
	key          string
	id           machine.VersionID
	standIn      bool // a marker has the id, because an earlier copy could not read the version
}

func (x *versionCopy) run(ctx context.Context, marker bool) error {
	ns := x.To.Bucket.NS()
	_, err := x.dest.Get(ctx, ns, x.key, machine.Window{Of: x.id})
	switch _, isMarker := errors.AsType[*machine.MarkerError](err); {
	case isMarker && !marker:
		x.standIn = true
	case err == nil || isMarker:
		return nil // an earlier copy has brought it
	case !store.Is(err, store.KindNotFound):
		return err
	}
	if marker {
		_, err := x.dest.Delete(ctx, ns, x.key, machine.Removal{Owner: x.To.Bucket.Owner})
		return err
	}
	o, err := x.source.Get(ctx, x.From.Bucket.NS(), x.key, machine.Window{Of: x.id})
	if err != nil {
		return err
	}
	attributes, err := x.attributes(ctx, o.Meta)
	if err != nil {
		return err
	}
	if o.Parts > 0 {
		return x.upload(ctx, &machine.Upload{Meta: attributes, Algorithm: o.Checksum.Algorithm, Type: o.Checksum.Type})
	}
	body, _, err := x.copyBody(ctx, o.Class, 0, o.Size)
	if err != nil {
		return err
	}
	return x.commit(ctx, func(ctx context.Context) error {
		_, err := x.dest.Put(ctx, ns, x.key, &machine.Put{Meta: attributes, Body: body, Size: o.Size, MD5: o.MD5, Algorithm: o.Checksum.Algorithm, Sum: o.Checksum.Sum})
		return err
	})
}

// commit makes the version exist. A marker that stands in for it goes only now, and returns after a failure.
func (x *versionCopy) commit(ctx context.Context, create func(context.Context) error) error {
	if !x.standIn {
		return create(ctx)
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Minute)
	defer cancel()
	_, err := x.dest.Delete(ctx, x.To.Bucket.NS(), x.key, machine.Removal{Of: x.id})
	if store.ReasonOf(err) == machine.ReasonReplicated {
		return nil // the marker is a client's
	}
	if err == nil {
		err = create(ctx)
	}
	if err != nil {
		return errors.Join(err, x.run(ctx, true))
	}
	return nil
}

// attributes returns those of the copy.
func (x *versionCopy) attributes(ctx context.Context, m machine.Meta) (machine.Meta, error) {
	envelope, err := x.To.Keys.Transfer(ctx, x.From.Keys, x.From.Bucket, x.To.Bucket, x.key, m.Encryption)
	return machine.Meta{
		ContentType: m.ContentType, CacheControl: m.CacheControl, ContentDisposition: m.ContentDisposition,
		ContentEncoding: m.ContentEncoding, ContentLanguage: m.ContentLanguage, Expires: m.Expires, Redirect: m.Redirect,
		User: m.User, Tags: m.Tags, StorageClass: m.StorageClass, Class: m.Class, Owner: x.To.Bucket.Owner, Encryption: envelope,
	}, err
}

// upload copies a multipart object.
func (x *versionCopy) upload(ctx context.Context, u *machine.Upload) error {
	ns := x.To.Bucket.NS()
	id, err := x.dest.CreateUpload(ctx, ns, x.key, u)
	if err != nil {
		return err
	}
	parts, err := x.copyParts(ctx, id, u.Class)
	if err == nil {
		err = x.commit(ctx, func(ctx context.Context) error {
			_, err := x.dest.Complete(ctx, ns, x.key, id, &machine.Complete{Parts: parts})
			return err
		})
	}
	if err != nil {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 10*time.Second)
		defer cancel()
		_, _ = x.dest.Abort(ctx, ns, x.key, id) // else it stays listed as an upload
	}
	return err
}

func (x *versionCopy) copyParts(ctx context.Context, id machine.UploadID, class store.Class) (done []machine.CompletePart, _ error) {
	var offset int64
	number := 0
	for {
		_, parts, more, err := x.source.ObjectParts(ctx, x.From.Bucket.NS(), x.key, x.id, len(done), machine.MaxPage)
		if err != nil {
			return nil, err
		}
		for _, p := range parts {
			body, bound, err := x.copyBody(ctx, class, offset, offset+p.Size)
			if err != nil {
				return nil, err
			}
			number = max(number+1, bound)
			part := &machine.PutPart{Body: body, Number: number, Size: p.Size, MD5: p.MD5, Algorithm: p.Algorithm, Sum: p.Sum}
			if _, err := x.dest.PutPart(ctx, x.To.Bucket.NS(), x.key, id, part); err != nil {
				return nil, err
			}
			done = append(done, machine.CompletePart{Number: number, ETag: p.ETag()})
			offset += p.Size
		}
		if !more {
			return done, nil
		}
	}
}

// copyBody copies the blobs of a PUT or of one part. number is the part number that their
// encryption is bound to, or 0.
func (x *versionCopy) copyBody(ctx context.Context, class store.Class, from, to int64) (body machine.Body, number int, _ error) {
	for from < to {
		o, err := x.source.Get(ctx, x.From.Bucket.NS(), x.key, machine.Window{Of: x.id, Off: from, Len: to - from})
		if err != nil {
			return body, 0, err
		}
		for _, p := range o.Pieces {
			if p.Frame != (frame.Frame{}) {
				body.Frames = append(body.Frames, p.Frame)
				number = p.Place.Part
			}
			if p.Data != nil {
				body.Inline = p.Data
				continue
			}
			placed, err := x.copyBlob(ctx, class, p.Ref)
			if err != nil {
				return body, 0, err
			}
			body.Placed = append(body.Placed, placed)
		}
		from = o.Next
	}
	return body, number, nil
}

func (x *versionCopy) copyBlob(ctx context.Context, class store.Class, ref store.Ref) (store.Placed, error) {
	stored, err := x.From.Store.Get(ctx, ref, 0, int(ref.Len))
	if err != nil {
		return store.Placed{}, err
	}
	defer stored.Release()
	payload := x.To.Store.Buffer(stored.Len())[:0]
	defer x.To.Store.FreeBuffer(payload)
	for _, part := range stored.Parts() {
		payload = append(payload, part...)
	}
	return x.To.Store.Put(ctx, store.Owner{NS: x.To.Bucket.NS(), Key: []byte(x.key)}, class, payload)
}
