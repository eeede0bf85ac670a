package node

import (
	"context"
	"maps"
	"net"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/internal/parallel"
	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/root"
	"github.com/cairn-storage/cairn/node/rpc"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// Nodes normally learn addresses from the cluster map. When a majority has moved, the map cannot
// change, so they exchange addresses directly. A certificate proves who answers at an address.

const (
	// How often a node that does not hear the root group looks for its peers, and how often any
	// other looks for nodes that are down.
	searchInterval = time.Second
	lookInterval   = 10 * time.Second
	// maxContacts bounds the known nodes that one round calls.
	maxContacts = 16
)

// addressBook has the address at which each peer is called.
type addressBook struct {
	fabric fabric.Fabric

	mu      sync.Mutex
	current map[placement.NodeID]string
	mapped  map[placement.NodeID]string // by the seeds or the cluster map
	probing map[placement.NodeID]bool
}

func newAddressBook(f fabric.Fabric) *addressBook {
	return &addressBook{
		fabric: f, current: map[placement.NodeID]string{}, mapped: map[placement.NodeID]string{}, probing: map[placement.NodeID]bool{},
	}
}

// fromMap takes an address from the map. It does not replace one that was found to work: after a
// restart the map replays old addresses. [Node.searchPeers] tries it if the other stops working.
func (b *addressBook) fromMap(id placement.NodeID, addr string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	found := b.current[id] != b.mapped[id]
	b.mapped[id] = addr
	if !found {
		b.setLocked(id, addr)
	}
}

func (b *addressBook) set(id placement.NodeID, addr string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.setLocked(id, addr)
}

func (b *addressBook) setLocked(id placement.NodeID, addr string) {
	b.current[id] = addr
	b.fabric.SetPeer(id, addr)
}

func (b *addressBook) snapshot() (current, mapped map[placement.NodeID]string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return maps.Clone(b.current), maps.Clone(b.mapped)
}

// beginProbe reports whether addr is news about a node that nobody is probing yet.
func (b *addressBook) beginProbe(id placement.NodeID, addr string) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	if addr == "" || b.current[id] == addr || b.probing[id] {
		return false
	}
	b.probing[id] = true
	return true
}

func (b *addressBook) endProbe(id placement.NodeID) {
	b.mu.Lock()
	defer b.mu.Unlock()
	delete(b.probing, id)
}

// consider moves a peer to addr if it answers there and is certainly not at its present address.
// So a clone never takes over the address of a running node.
func (n *Node) consider(ctx context.Context, id placement.NodeID, addr string) {
	if id == n.id.Node || n.fence.blocks(id) || !n.addresses.beginProbe(id, addr) {
		return
	}
	defer n.addresses.endProbe(id)
	config := n.opts.Credentials.TLS()
	config.ServerName = fabric.NodeName(id)
	probe, cancel := context.WithTimeout(ctx, presenceTimeout)
	defer cancel()
	if _, err := rpc.IdentityPresence.CallAddr(probe, addr, config, nil); err != nil {
		return
	}
	if _, maybeUp := n.presence(ctx, id); !maybeUp && ctx.Err() == nil {
		n.log.Info("a node has a new address", "peer", id, "addr", addr)
		n.addresses.set(id, addr)
	}
}

func (n *Node) knownAddresses() *pb.Addresses {
	list := &pb.Addresses{Nodes: []*pb.NodeAddress{{Node: uint32(n.id.Node), Addr: n.cfg.Advertise}}}
	current, _ := n.addresses.snapshot()
	for id, addr := range current {
		list.Nodes = append(list.Nodes, &pb.NodeAddress{Node: uint32(id), Addr: addr})
	}
	return list
}

func (n *Node) serveAddresses(ctx context.Context, from fabric.Peer, caller *pb.Addresses) (*pb.Addresses, error) {
	if len(caller.Nodes) == 0 {
		return nil, store.Errorf(store.KindInvalid, "exchange addresses", "a malformed request")
	}
	n.consider(ctx, from.Node, caller.Nodes[0].Addr)
	return n.knownAddresses(), nil
}

// searchPeers exchanges addresses while this node does not hear the root group, or some node is
// down.
func (n *Node) searchPeers(ctx context.Context) {
	for looked := time.Now(); ctx.Err() == nil; retry.Sleep(ctx, searchInterval) {
		adrift := n.root.Live().Age(time.Now()) > livenessValid
		if !adrift && time.Since(looked) < lookInterval {
			n.revisitMap(ctx)
			continue
		}
		looked = time.Now()
		var contacts sync.WaitGroup
		for _, addr := range n.contacts(ctx, adrift) {
			contacts.Go(func() { n.exchange(ctx, addr) })
		}
		n.revisitMap(ctx)
		contacts.Wait()
	}
}

// revisitMap returns to the map's address of each peer that has left the one it was found at.
func (n *Node) revisitMap(ctx context.Context) {
	_, mapped := n.addresses.snapshot()
	var probes sync.WaitGroup
	for id, addr := range mapped {
		probes.Go(func() { n.consider(ctx, id, addr) })
	}
	probes.Wait()
}

// contacts returns the addresses to exchange with: those of nodes that are not up, or, for a node
// that is adrift, any that it knows.
func (n *Node) contacts(ctx context.Context, adrift bool) (addrs []string) {
	current, _ := n.addresses.snapshot()
	for id, addr := range current { // in random order
		if state, _ := n.root.Live().Node(id); (adrift || state != root.Up) && !n.fence.blocks(id) && len(addrs) < maxContacts {
			addrs = append(addrs, addr)
		}
	}
	if !adrift {
		return addrs
	}
	ctx, cancel := context.WithTimeout(ctx, presenceTimeout)
	defer cancel()
	for _, peer := range n.cfg.Peers { // one name may stand for many hosts
		host, port, _ := net.SplitHostPort(peer)
		ips, err := net.DefaultResolver.LookupHost(ctx, host)
		if err != nil {
			n.log.Debug("cannot resolve a peer", "peer", peer, "err", err)
		}
		for _, ip := range ips {
			addrs = append(addrs, net.JoinHostPort(ip, port))
		}
	}
	return addrs
}

// exchange tells whichever member answers at addr where this node is, and considers its addresses.
func (n *Node) exchange(ctx context.Context, addr string) {
	req := &pb.Addresses{Nodes: []*pb.NodeAddress{{Node: uint32(n.id.Node), Addr: n.cfg.Advertise}}}
	call, cancel := context.WithTimeout(ctx, handshakeTimeout)
	defer cancel()
	theirs, err := rpc.IdentityExchangeAddresses.CallAddr(call, addr, n.opts.Credentials.AnyMemberTLS(), req)
	if !n.fence.givenUp.survivor() { // to a survivor, a node of the other half may respond
		n.fence.check(err)
	}
	if err != nil {
		if err := n.checkPeerIsNotRestored(call, addr); err != nil && !n.expelled.Swap(true) {
			n.fatal(err)
		}
		return
	}
	parallel.Do(len(theirs.Nodes), theirs.Nodes, func(known *pb.NodeAddress) {
		n.consider(ctx, placement.NodeID(known.Node), known.Addr)
	})
}
