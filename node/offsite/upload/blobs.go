package upload

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"math/bits"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/node/meta"
	"github.com/cairn-storage/cairn/node/offsite/archive"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

const (
	blobsAtOnce = 48
	// readTries is how often a blob is read before it counts as a gap, over 8 seconds.
	readTries = 6
	// maxGaps is how many unreadable blobs an upload names. It tries further ones only once.
	maxGaps = 200
)

// sealBuffers has a pool for each power of two. Faulting in new memory costs more than the encryption.
var sealBuffers [33]sync.Pool

// blobSender brings the blobs of a table's rows to the target, and lists them.
type blobSender struct {
	*groupUpload
	table *archive.Writer
	ctx   context.Context // ends when a send fails
	sends *errgroup.Group
	seen  archive.Seen
	// outdated is set if a blob was deleted since the cut. The others are still worth sending.
	outdated atomic.Bool

	mu   sync.Mutex
	gaps []*pb.OffsiteGap
}

func newBlobSender(ctx context.Context, g *groupUpload, table *archive.Writer) *blobSender {
	sends, ctx := errgroup.WithContext(ctx)
	sends.SetLimit(blobsAtOnce)
	return &blobSender{groupUpload: g, table: table, ctx: ctx, sends: sends}
}

// sendAllOf starts to send the blobs of a row.
func (s *blobSender) sendAllOf(key, value []byte) error {
	_, _, refs, err := meta.RefsOfExported(s.source.Machines, key, value)
	for _, ref := range refs {
		if whole := archive.Whole(ref); s.seen.Add(whole.Blob) {
			key := bytes.Clone(key)
			s.sends.Go(func() error { return s.send(key, whole) })
		}
	}
	return cmp.Or(err, context.Cause(s.ctx))
}

// wait returns when every blob is stored or is a gap.
func (s *blobSender) wait() ([]*pb.OffsiteGap, error) {
	err := s.sends.Wait()
	if err == nil && s.outdated.Load() {
		err = Again("data was deleted before it was copied")
	}
	return s.gaps, err
}

// send handles a blob of the row with a key.
func (s *blobSender) send(key []byte, ref store.Ref) error {
	if has, err := s.find(ref); has || err != nil {
		return err
	}
	pause := retry.Exponential(time.Second/4, time.Minute)
	for try := 1; ; try++ {
		unreadable, err := s.copy(ref)
		if !unreadable {
			return err
		}
		gap, err := s.stillNeeded(key, ref.Blob)
		switch {
		case gap == nil:
			s.outdated.Store(true)
			return err
		case s.giveUp(gap, try):
			return s.ctx.Err()
		}
		if err := pause.Wait(s.ctx); err != nil {
			return err
		}
	}
}

// find lists a blob if the target has all of it.
func (s *blobSender) find(ref store.Ref) (bool, error) {
	size, err := s.to.Store.Size(s.ctx, s.to.BlobName(ref.Blob))
	if store.Is(err, store.KindNotFound) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	owner, err := s.ownerOf(ref)
	if err != nil || size != int64(archive.BlobSize(owner, int(ref.Len))) {
		return false, nil
	}
	s.table.AddBlob(ref.Blob, size)
	return true, nil
}

// ownerOf asks the cluster, and then the target, which may have the only copy.
func (s *blobSender) ownerOf(ref store.Ref) (store.Owner, error) {
	owner, err := s.source.Blobs.Owner(s.ctx, ref.Blob)
	if err == nil {
		return owner, nil
	}
	done, err := s.throttle.admit(s.ctx, int64(ref.Len))
	if err != nil {
		return owner, err
	}
	defer done()
	owner, _, err = s.to.Blob(s.ctx, ref.Blob)
	return owner, err
}

// copy stores and lists a blob, unless the cluster cannot read it.
func (s *blobSender) copy(ref store.Ref) (unreadable bool, _ error) {
	done, err := s.throttle.admit(s.ctx, int64(ref.Len))
	if err != nil {
		return false, err
	}
	defer done()
	owner, payload, err := s.source.Blobs.Export(s.ctx, ref)
	if err != nil {
		return true, err
	}
	pool := &sealBuffers[bits.Len32(ref.Len)]
	buffer, _ := pool.Get().(*[]byte)
	sealed := s.to.SealBlob(*cmp.Or(buffer, new([]byte)), ref.Blob, owner, payload)
	payload.Release()
	if err := s.to.Store.Put(s.ctx, s.to.BlobName(ref.Blob), sealed); err != nil {
		return false, err
	}
	s.table.AddBlob(ref.Blob, int64(len(sealed)))
	pool.Put(&sealed) // not after an error: a write that was given up may still read it
	return false, nil
}

// stillNeeded describes a row if it refers to a blob even now, and else returns nil.
func (s *blobSender) stillNeeded(key []byte, id store.BlobID) (*pb.OffsiteGap, error) {
	value, err := s.export.Latest(key)
	if value == nil {
		return nil, err
	}
	ns, what, refs, err := meta.RefsOfExported(s.source.Machines, key, value)
	if !slices.ContainsFunc(refs, func(r store.Ref) bool { return r.Blob.Stored() == id }) {
		return nil, err
	}
	return &pb.OffsiteGap{Ns: uint64(ns), What: fmt.Sprintf("%s: the cluster cannot read blob %s", what, id)}, nil
}

// giveUp records a gap, unless its blob deserves another try.
func (s *blobSender) giveUp(gap *pb.OffsiteGap, tries int) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case len(s.gaps) > maxGaps:
	case len(s.gaps) == maxGaps:
		s.gaps = append(s.gaps, &pb.OffsiteGap{Ns: gap.Ns, What: "more, also elsewhere; see `cairn restore check`"})
	case tries < readTries:
		return false
	default:
		s.gaps = append(s.gaps, gap)
	}
	return true
}
