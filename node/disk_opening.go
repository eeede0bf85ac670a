package node

import (
	"errors"
	"fmt"
	"time"

	"github.com/cairn-storage/cairn/node/data/disk"
	"github.com/cairn-storage/cairn/placement"
)

// openTimeout is how long a disk may take to open before the node goes on without it. Tests shorten it.
var openTimeout = 30 * time.Second

var errStillOpening = fmt.Errorf("it is still being read: %w", errNoResponse)

// opening is the opening of a disk and its journal. It cannot be given up halfway, and a read may
// hang or an index may have to be rebuilt. So it runs by itself, and a later attempt takes its result.
type opening struct {
	done chan struct{} // closed when the rest is set

	disk       *disk.Disk
	marked     bool // as failed, in the identity
	err        error
	journalErr error
}

// openDisk returns the finished opening of the disk at a path. It waits only for one that it begins.
func (s *diskSet) openDisk(p *diskPath, ignoreMark bool) (*opening, error) {
	if p.opening == nil {
		if err := s.beginOpening(p, ignoreMark); err != nil {
			return nil, err
		}
		select {
		case <-p.opening.done:
		case <-time.After(openTimeout):
		case <-s.paths.life.Done():
		}
	}
	o := p.opening
	if !isClosed(o.done) {
		return nil, errStillOpening
	}
	p.opening = nil
	return o, o.err
}

func (s *diskSet) beginOpening(p *diskPath, ignoreMark bool) error {
	uuid, configured := p.found.UUID, p.Disk
	if err := s.checkResponds(p); err != nil {
		return err
	}
	if err := s.admit(p.Path, uuid); err != nil {
		return err
	}
	marked, err := s.stored.hasFailed(uuid)
	if err != nil {
		return err
	}
	o := &opening{done: make(chan struct{}), marked: marked}
	p.opening = o
	s.paths.tables.Ref()
	open := func() {
		defer close(o.done)
		defer s.paths.tables.Unref()
		o.disk, o.err = s.opts.Volume(configured.Path).Open(disk.Options{
			Capacity: configured.Bytes, VerifyOneIn: verifyOneIn, Tables: s.paths.tables, IgnoreMark: ignoreMark, Killpoint: s.opts.Killpoint,
			Marked: marked, OnMark: func() { s.recordFailure(uuid, configured.Path) },
		})
		if o.err == nil && diskClass(configured.Class) != placement.DiskArchive { // that takes no journal
			o.journalErr = s.openJournal(o.disk)
		}
	}
	if s.opts.Credentials == nil { // the disks are simulated
		open()
	} else {
		go open()
	}
	return nil
}

func (s *diskSet) openJournal(d *disk.Disk) error {
	if err := s.checkDiskHistory(d.FS()); err != nil {
		return err
	}
	return s.holders.Add(d)
}

// dropOpening closes a disk that is no longer wanted, as soon as it has opened.
func (s *diskSet) dropOpening(p *diskPath) {
	o := p.opening
	if o == nil {
		return
	}
	p.opening = nil
	go func() {
		<-o.done
		if o.err == nil {
			_ = errors.Join(s.holders.Withdraw(o.disk)(), o.disk.Abandon()) // its next opening recovers
		}
	}()
}
