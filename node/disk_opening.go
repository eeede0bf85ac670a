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
func (n *Node) openDisk(p *diskPath, ignoreMark bool) (*opening, error) {
	if p.opening == nil {
		if err := n.beginOpening(p, ignoreMark); err != nil {
			return nil, err
		}
		select {
		case <-p.opening.done:
		case <-time.After(openTimeout):
		}
	}
	o := p.opening
	if !isClosed(o.done) {
		return nil, errStillOpening
	}
	p.opening = nil
	return o, o.err
}

func (n *Node) beginOpening(p *diskPath, ignoreMark bool) error {
	uuid, configured := p.found.UUID, p.Disk
	if err := n.checkResponds(p); err != nil {
		return err
	}
	if err := n.admitDisk(p.Path, uuid); err != nil {
		return err
	}
	marked, err := n.hasFailed(uuid)
	if err != nil {
		return err
	}
	o := &opening{done: make(chan struct{}), marked: marked}
	p.opening = o
	n.paths.tables.Ref()
	open := func() {
		defer close(o.done)
		defer n.paths.tables.Unref()
		o.disk, o.err = n.opts.Volume(configured.Path).Open(disk.Options{
			Capacity: configured.Bytes, VerifyOneIn: verifyOneIn, Tables: n.paths.tables, IgnoreMark: ignoreMark, Killpoint: n.opts.Killpoint,
			Marked: marked, OnMark: func() { n.recordFailure(uuid, configured.Path) },
		})
		if o.err == nil && diskClass(configured.Class) != placement.DiskArchive { // that takes no journal
			o.journalErr = n.openJournal(o.disk)
		}
	}
	if n.opts.Credentials == nil { // the disks are simulated
		open()
	} else {
		go open()
	}
	return nil
}

func (n *Node) openJournal(d *disk.Disk) error {
	if err := n.checkDiskHistory(d.FS()); err != nil {
		return err
	}
	return n.holders.Add(d)
}

// dropOpening closes a disk that is no longer wanted, as soon as it has opened.
func (n *Node) dropOpening(p *diskPath) {
	o := p.opening
	if o == nil {
		return
	}
	p.opening = nil
	go func() {
		<-o.done
		if o.err == nil {
			_ = errors.Join(n.holders.Remove(o.disk), o.disk.Abandon()) // its next opening recovers
		}
	}()
}

func (n *Node) dropOpenings() error {
	select {
	case n.paths.turn <- struct{}{}:
		defer n.paths.unlock()
	default: // a command is still running; the end of the process closes the disks
		return nil
	}
	for _, p := range n.paths.all {
		n.dropOpening(p)
	}
	return nil
}
