package host

import (
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/blockapi/nbd"
)

// op is what is asked of a volume. Numbers go over the wire.
type op uint8

const (
	opState    op = 1 // whether the process serves it; see state
	opRead     op = 2
	opWrite    op = 3
	opFlush    op = 4
	opTrim     op = 5
	opZero     op = 6
	opCache    op = 7
	opExtents  op = 8
	opSnapshot op = 9  // arg: machine.CreateSnapshot, result: machine.SnapshotID
	opClone    op = 10 // arg: machine.CreateVolume, result: machine.Branch
	opReload   op = 11
	opRelease  op = 12
	opStats    op = 13 // result: Stats
	opPresence op = 14 // result: Presence
	opLeave    op = 15 // ends the devices that are open
	opCut      op = 16 // ends the connections of clients
	opExpel    op = 17 // those of hosts that the volume is not attached to
	opYield    op = 18 // flushes the volume and gives it up; unlike opRelease, it ends no device
)

// data reports whether the request is one of a client that reads and writes.
func (o op) data() bool { return o >= opRead && o <= opExtents }

// changes reports whether what the request does can be seen later.
func (o op) changes() bool { return o == opWrite || o == opTrim || o == opZero || o > opExtents }

// request is one request to a volume, wherever that is served.
type request struct {
	op         op
	host       uint64 // of the client, see [hostID]; 0: none
	attachment uint64 // that the client came under, see [attachmentID]; 0: none
	off, n     int64
	fua        bool
	how        nbd.ZeroMode
	epoch      *uint64 // the only one in which a change may be made, see [Host.openPinned]; nil: any
	reverted   *uint64 // see [Client]; nil: it has no connection

	// p is filled by a read, or written; then it is nil once somebody else is to
	// free it.
	p     []byte
	holes *nbd.Holes

	// since is what extents are compared with; the zero value asks for allocation.
	since   machine.Target
	extents []nbd.Extent

	arg, result []byte // JSON, of what is not data
}

// repeats reports whether a request that failed is to be tried again: a disk waits until
// it can, it does not fail.
func (q *request) repeats(err error) bool {
	return q.op.data() && passes(err) && err != errReleased && (q.op != opWrite || q.p != nil)
}
