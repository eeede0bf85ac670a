package volume

import (
	"context"

	"github.com/cairn-storage/cairn/blockapi/crypt"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/blockapi/nbd"
	"github.com/cairn-storage/cairn/store"
)

// View is a snapshot that is read. It needs no owner, and any number of processes may
// have one.
type View struct {
	image
	size   int64
	ctx    context.Context // of what is read ahead
	cancel context.CancelFunc
}

// OpenAt opens a completed snapshot.
func OpenAt(ctx context.Context, cfg Config, family store.NS, t machine.Target) (*View, error) {
	if t.Branch != 0 || t.Snapshot == 0 {
		return nil, &store.Error{Op: "open snapshot", Kind: store.KindInvalid, Reason: machine.ReasonSnapshot, Hint: "a volume can be read only through the node that owns it"}
	}
	v := &View{image: newImage(&cfg, family, t)}
	s, err := v.rows.Snapshot(ctx, family, t.Snapshot)
	if err == nil {
		v.pages, err = crypt.Open(ctx, cfg.Keys, family, &s.Encryption)
	}
	if err == nil {
		_, err = v.rows.PageMap(ctx, family, t, 0, 0) // it must be completed
	}
	if err != nil {
		return nil, err
	}
	v.size = int64(s.Size) << 30
	v.ctx, v.cancel = context.WithCancel(context.Background())
	return v, nil
}

// Size returns the size in bytes.
func (v *View) Size() int64 { return v.size }

// Read fills p with the bytes at off, but for what it tells to holes.
func (v *View) Read(ctx context.Context, p []byte, off int64, holes *nbd.Holes) error {
	v.ahead.follow(v.ctx, &v.image, off, int64(len(p)))
	_, err := v.read(ctx, p, off, holes, false)
	return err
}

// Close ends the use of the view.
func (v *View) Close() {
	v.cancel()
	v.ahead.stop()
	v.scan.stop()
}
