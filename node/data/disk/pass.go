package disk

import (
	"encoding/binary"
	"time"

	"github.com/cockroachdb/pebble/v2"
)

// Pass is how far the scrub of a disk has come.
type Pass struct {
	Began     time.Time // of the newest pass; zero if there never was one
	Completed time.Time // when a pass last reached its end; zero if none has
	// Bytes of the records that were there when it began. Done includes those that
	// were deleted or moved before their turn.
	Done, Total int64
	Running     bool
	FullSpeed   bool // kept for whoever sets the pace

	cursor, end place // records in [cursor, end) are still to be read
}

// passRow is a Pass as it is stored.
type passRow struct {
	Format                   uint8
	Seg, Off, EndSeg, EndOff uint32
	Began, Completed         int64 // Unix milliseconds
	Done, Total              int64
	Running, FullSpeed       bool
}

func (p Pass) encode() []byte {
	b, _ := binary.Append(nil, binary.BigEndian, passRow{ // fails only for types without a fixed size
		rowFormat, p.cursor.seg, p.cursor.off, p.end.seg, p.end.off,
		p.Began.UnixMilli(), p.Completed.UnixMilli(), p.Done, p.Total, p.Running, p.FullSpeed,
	})
	return b
}

func decodePass(b []byte) (Pass, error) {
	var r passRow
	if err := checkRow(b, binary.Size(r), "scrub pass"); err != nil {
		return Pass{}, err
	}
	_, err := binary.Decode(b, binary.BigEndian, &r)
	return Pass{
		Began: time.UnixMilli(r.Began).UTC(), Completed: time.UnixMilli(r.Completed).UTC(), Done: r.Done, Total: r.Total,
		Running: r.Running, FullSpeed: r.FullSpeed, cursor: place{r.Seg, r.Off}, end: place{r.EndSeg, r.EndOff},
	}, err
}

func (d *Disk) loadPass() error {
	var p Pass
	_, err := d.index.get([]byte{rowPass}, func(v []byte) (err error) {
		p, err = decodePass(v)
		return err
	})
	d.pass.Store(&p)
	return err
}

// Pass returns the state of the scrub. It does not wait for the device.
func (d *Disk) Pass() Pass { return *d.pass.Load() }

// updatePass runs f under scrub.Mutex and stores what it makes of the pass, without a
// sync. After an error the pass is as before.
func (d *Disk) updatePass(f func(*Pass) error) error {
	if err := d.begin(); err != nil {
		return err
	}
	defer d.end()
	if err := d.Failed(); err != nil {
		return err
	}
	d.scrub.Lock()
	defer d.scrub.Unlock()
	p := d.Pass()
	if err := f(&p); err != nil {
		return err
	}
	if err := d.change(func(b *pebble.Batch) error { return b.Set([]byte{rowPass}, p.encode(), nil) }); err != nil {
		return err
	}
	d.pass.Store(&p)
	return nil
}

// BeginPass begins a pass over all that the disk holds now. One at full speed takes the
// place of a pass that runs; another one leaves it alone.
func (d *Disk) BeginPass(fullSpeed bool) error {
	return d.updatePass(func(p *Pass) error {
		if p.Running && !fullSpeed {
			return nil
		}
		end, err := d.index.checkpoint()
		_, live, _ := d.segs.usage()
		*p = Pass{Began: d.opts.Now(), Completed: p.Completed, Total: live, Running: true, FullSpeed: fullSpeed, end: end}
		d.scrub.next = nil
		return err
	})
}

// PacePass clears [Pass.FullSpeed].
func (d *Disk) PacePass() error {
	return d.updatePass(func(p *Pass) error {
		p.FullSpeed = false
		return nil
	})
}
