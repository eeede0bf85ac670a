package host

import (
	"context"
	"net"
	"strconv"

	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// attachmentID is an attachment as it goes with each request. A host that is attached
// again has another, so that what it sent before stays refused.
func attachmentID(a *machine.Attachment) uint64 {
	return hostID(strconv.FormatInt(int64(a.At), 10) + " " + a.Host)
}

// attached reports whether a volume's attachments let a client in.
//
// A volume with Multi-Attach is for the hosts that it is attached to, and for nobody else:
// a host that was detached would be back at once. Its clients come under an attachment, to
// their address or to the host that they say they are on. Of any other volume, only an
// attachment to an address keeps clients away.
func attached(v *machine.Volume, host, remote string) (under uint64, ok bool) {
	address, _, _ := net.SplitHostPort(remote)
	from, closed := net.ParseIP(address), v.MultiAttach
	for i := range v.Attachments {
		a := &v.Attachments[i]
		ip := net.ParseIP(a.Host)
		closed = closed || ip != nil
		switch {
		case ip == nil && a.Host != host, ip != nil && !ip.Equal(from):
		case v.MultiAttach:
			return attachmentID(a), true
		default:
			return 0, true
		}
	}
	return 0, !closed
}

// attachmentsOf returns the attachments under which requests may come; nil: they need none.
func attachmentsOf(v *machine.Volume) map[uint64]bool {
	if !v.MultiAttach {
		return nil
	}
	ids := make(map[uint64]bool)
	for i := range v.Attachments {
		ids[attachmentID(&v.Attachments[i])] = true
	}
	return ids
}

var errDetached = &store.Error{Op: "use volume", Kind: store.KindDenied, Reason: machine.ReasonAttachment, Hint: "it was detached from this host; attach it again, and connect again"}

// detached reports whether a request comes from a host that the volume is not attached to
// any more. Processes that do not write format 3 yet cannot say which their clients are.
func (x *rights) detached(q *request) bool {
	return x.attached != nil && q.attachment != 0 && !x.attached[q.attachment]
}

// expel has all processes cut the connections of hosts that the volume is not attached to.
// Where one does not answer they stay, and the volume's owner refuses what comes over them.
func (h *Host) expel(ctx context.Context, id catalog.VolumeID) {
	h.everyone(ctx, func(ctx context.Context, process string) { _ = h.query(ctx, process, id, opExpel, nil) })
}

func (p *place) expel(ctx context.Context) error {
	row, err := p.host.rows.Volume(ctx, p.id.Family, p.id.Branch)
	if err != nil {
		return err
	}
	may := attachmentsOf(&row.Volume)
	p.cut(func(c *Client) bool { return may != nil && !may[c.attachment] })
	return nil
}
