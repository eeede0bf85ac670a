package nbd

import (
	"encoding/binary"
	"encoding/json"
	"time"

	"github.com/cairn-storage/cairn/store"
)

// The numbers of the failover extension. They are far from those that the protocol assigns.
const (
	optFailover option   = 0x43410001 // data: u64 Retire
	infoRoute   infoType = 0x4341     // data: a Route in JSON
	infoHosts   infoType = 0x4342     // only requested: the Route is to have its Hosts
)

// Failover is an extension that lets a client abandon a connection at any time and resend its
// requests through another server. The client sends it as an option before INFO or GO.
//
// An export lives through a series of epochs. Writes, trims and zeroing on a connection with
// this extension take effect only in the epoch that GO reported; the server hangs up rather
// than execute them in another. A client that ends that epoch therefore knows that whatever
// it sent has either taken effect or never will.
//
// With the extension, the error reply UNKNOWN always means that the export does not exist.
type Failover struct {
	// Retire is the newest epoch that must be over before GO succeeds, or 0 for none. A
	// number beyond the current epoch ends the current one.
	Retire uint64
	// ListHosts asks for [Route.Hosts], which takes a call to every server.
	ListHosts bool
}

// Route is what INFO and GO add for a client with [Failover].
type Route struct {
	// Export names the export by its ID, which cannot pass to another export.
	Export string `json:"export"`
	// Identity distinguishes the export from one with the same ID in another cluster. It also
	// changes when the client's host is detached and attached again.
	Identity string `json:"identity"`
	// Created is when the export was created.
	Created time.Time `json:"created"`
	// Epoch is that of the connection. It is 0 for INFO, and if nothing can be written now.
	Epoch uint64 `json:"epoch,omitempty"`
	// Servers are the addresses at which the export is served. The list is empty until the
	// server has asked the others.
	Servers []string `json:"servers,omitempty"`
	// Hosts are some of the hosts that are connected to the export.
	Hosts []string `json:"hosts,omitempty"`
	// Claim is nil for a snapshot.
	Claim *Claim `json:"claim,omitempty"`
}

// Claim tells a client whether the CSI driver has reserved the export for others.
type Claim struct {
	// Generation changes with the export's registrations, and so whenever pods get it.
	Generation uint32 `json:"generation"`
	// Holder is the host whose pods use the export, unless the client's host holds it too.
	Holder string `json:"holder,omitempty"`
	// Idle is set if pods have used the export, and none does now.
	Idle bool `json:"idle,omitempty"`
	// LastPod is the last generation in which pods held the export. It is 0 while the client's host may
	// write beside pods. Pods from before cluster version 4 left no such record.
	LastPod uint32 `json:"last_pod,omitempty"`
	// Lost is set if the client's host is the driver's, and no longer holds the reservation.
	Lost bool `json:"lost,omitempty"`
	// ReservedFor is a host that holds a reservation under which the client's host cannot even read.
	ReservedFor string `json:"reserved_for,omitempty"`
}

// maxServers keeps a [Route] within the size of an option reply.
const maxServers = 200

func (r Route) encode() []byte {
	r.Servers = r.Servers[:min(len(r.Servers), maxServers)]
	b, _ := json.Marshal(r) // fails only after the year 9999
	return b
}

// failover answers the option.
func (n *negotiation) failover(data []byte) error {
	if len(data) != 8 {
		return badOption(repErrInvalid, "the option takes 8 bytes of data, got %d", len(data))
	}
	n.peer.Failover = &Failover{Retire: binary.BigEndian.Uint64(data)}
	return n.reply(repAck, nil)
}

// codeOf returns the reply that rejects an option. The protocol has one code for an export that
// is missing or unavailable, but a client with [Failover] gives up on the first and waits for
// the second.
func (n *negotiation) codeOf(e *optionError) replyCode {
	if n.peer.Failover != nil && e.code == repErrUnknown && e.kind != store.KindNotFound {
		return repErrShutdown
	}
	return e.code
}
