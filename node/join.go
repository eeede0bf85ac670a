package node

import (
	"context"
	"fmt"
	"time"

	"github.com/cairn-storage/cairn/internal/clustertime"
	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/node/config"
	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/pki"
	"github.com/cairn-storage/cairn/node/root"
	"github.com/cairn-storage/cairn/node/rpc"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// caLabel names the CA's key among the sealed secrets.
const caLabel = "cluster CA key"

// joining issues join tokens and admits the nodes that present them. Its state is in the name registry.
type joining struct {
	*member
	certs  *certificates
	report func(*pb.ReportReply) // names the root keys of this node
}

// Join makes the identity of a node that was invited by a token: it asks a
// member, which registers it and signs its certificate. rootKeys, if known, are the names
// of the root keys that the node will run with, in their order.
func Join(ctx context.Context, cfg *config.Config, token string, rootKeys ...string) error {
	t, err := pki.ParseToken(token)
	if err != nil {
		return err
	}
	req, id, err := newJoin(cfg, token)
	if err != nil {
		return err
	}
	req.RootKeys = rootKeys
	var last error
	for _, addr := range t.Addrs {
		reply, err := rpc.IdentityJoin.CallAddr(ctx, addr, t.TLS(), req)
		if err != nil {
			last = fmt.Errorf("ask %s: %w", addr, err)
			continue
		}
		return id.accept(cfg, reply)
	}
	return last
}

// Invite makes the identity of another node of the same process, as [Join] does
// over the network.
func (j *joining) Invite(ctx context.Context, cfg *config.Config) error {
	req, id, err := newJoin(cfg, "")
	if err != nil {
		return err
	}
	reply, err := j.admit(ctx, req, nil)
	if err != nil {
		return err
	}
	return id.accept(cfg, reply)
}

// newJoin mints an incarnation and a key pair, and the request that carries
// their public halves.
func newJoin(cfg *config.Config, token string) (*pb.JoinRequest, *Identity, error) {
	inc := newIncarnation()
	key, keyPEM, err := pki.NewKey()
	if err != nil {
		return nil, nil, err
	}
	public, err := pki.PublicKey(key)
	if err != nil {
		return nil, nil, err
	}
	id := &Identity{Name: cfg.Name, Zone: cfg.Zone, Incarnation: inc, Fresh: true, NewDir: true, Key: string(keyPEM)}
	return &pb.JoinRequest{Token: token, PublicKey: public, Node: nodeRow(cfg, inc), Disks: disksAt(cfg.Disks)}, id, nil
}

// accept completes and saves the identity with what the member answered.
func (id *Identity) accept(cfg *config.Config, r *pb.JoinReply) error {
	id.Cluster, id.Node = r.Registered.GetClusterId(), placement.NodeID(r.Registered.GetNode())
	id.CACert, id.Cert, id.ClusterKey = string(r.CaCert), string(r.NodeCert), r.ClusterKey
	id.ClusterVersion, id.ClusterRelease = r.ClusterVersion, r.ClusterRelease
	id.CAGeneration = r.CaGeneration
	id.SigningKey = r.SigningKey
	id.Seeds = map[placement.NodeID]string{}
	for _, m := range r.Members {
		id.Seeds[placement.NodeID(m.Id)] = m.Addr
	}
	return id.Save(cfg.Dir)
}

// serveJoins lets nodes in that have no certificate yet, where the fabric has a
// door for them; nodes of one process are invited without.
func (j *joining) serveJoins() {
	rpc.IdentityJoin.HandleOpen(j.opts.Fabric, j.serveJoin)
}

// serveJoin lets a node in that has a token.
func (j *joining) serveJoin(ctx context.Context, _ fabric.Peer, r *pb.JoinRequest) (*pb.JoinReply, error) {
	t, err := pki.ParseToken(r.Token)
	if err == nil {
		err = t.Verify(j.SigningKey(), clustertime.Now())
	}
	if err != nil {
		return nil, &store.Error{Op: "join", Kind: store.KindDenied, Err: err}
	}
	return j.admit(ctx, r, &t)
}

// admit registers a node and signs its certificate. token is nil for a node of this process.
func (j *joining) admit(ctx context.Context, r *pb.JoinRequest, token *pki.Token) (*pb.JoinReply, error) {
	select {
	case <-j.registered: // before that there may be no cluster to join
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	if err := j.checkJoin(ctx, r); err != nil {
		return nil, err
	}
	if token != nil {
		if err := j.spendToken(ctx, *token, r.Node.Name); err != nil {
			if store.Is(err, store.KindDenied) {
				j.reject(ctx, Rejection{Action: "JoinNode", Node: r.Node.Name, Addr: r.Node.Addr, Err: err})
			}
			return nil, err
		}
	}
	r.Node.Paths = j.root.View().NodeNamed(r.Node.Name).GetPaths() // a node that joins again remembers its disks
	reply := &pb.JoinReply{Registered: &pb.RegisterReply{}, ClusterKey: j.id.ClusterKey, SigningKey: j.id.SigningKey}
	err := j.root.Propose(ctx, &pb.RootCommand{Cmd: &pb.RootCommand_Register{
		Register: &pb.RegisterNode{Node: r.Node},
	}}, reply.Registered)
	if err != nil {
		return nil, err
	}
	cluster := j.root.View().Cluster() // now that it is registered, no rotation can end without the node
	reply.CaCert, reply.CaGeneration = trustedBy(cluster), cluster.CaGeneration
	if reply.NodeCert, err = j.certs.sign(cluster, placement.NodeID(reply.Registered.Node), r.PublicKey); err != nil {
		return nil, err
	}
	reply.ClusterVersion, reply.ClusterRelease, reply.AdminTls = cluster.FeatureLevel, cluster.Release, true
	for _, m := range j.root.View().Nodes() {
		if m.Id != reply.Registered.Node {
			reply.Members = append(reply.Members, m)
		}
	}
	return reply, nil
}

// checkJoin rejects a newcomer with the name or a disk of a node that is up.
func (j *joining) checkJoin(ctx context.Context, r *pb.JoinRequest) error {
	if r.Node == nil {
		return store.Errorf(store.KindInvalid, "join", "no node given")
	}
	if err := j.root.Sync(ctx); err != nil {
		return err
	}
	if err := root.CheckVersion(j.root.View().Cluster(), r.Node); err != nil {
		return err
	}
	if err := j.checkRootKeys(r.RootKeys); err != nil {
		return err
	}
	old := j.root.View().NodeNamed(r.Node.Name)
	err := j.checkNameFree(ctx, old)
	for _, d := range r.Disks {
		row := j.diskByUUID(d.Uuid)
		if err != nil || row == nil || row.Node == old.GetId() {
			continue
		}
		if taken := j.checkDiskFree(ctx, row); taken != nil {
			err = conflict("join", taken, "take that disk out of this node's configuration, or stop the node that uses it")
		}
	}
	if store.Is(err, store.KindConflict) {
		j.reject(ctx, Rejection{Action: "JoinNode", Node: r.Node.Name, Addr: r.Node.Addr, Err: err})
	}
	return err
}

// checkNameFree rejects the name of a node that is up. One that has only just fallen silent is
// waited for until it counts as down.
func (j *joining) checkNameFree(ctx context.Context, old *pb.NodeRow) error {
	for deadline := time.Now().Add(silenceTimeout); old != nil; retry.Sleep(ctx, 200*time.Millisecond) {
		answer, maybeUp := j.presence(ctx, nodeID(old))
		switch {
		case ctx.Err() != nil:
			return ctx.Err()
		case !maybeUp:
			return nil
		case answer != nil || time.Now().After(deadline):
			return conflict("join", fmt.Errorf("the name %s is taken by a node that is up, at %s", old.Name, old.Addr),
				"choose a different name; to replace that node, stop it first")
		}
	}
	return nil
}

// silenceTimeout is longer than it takes for a silent node to count as down.
const silenceTimeout = 15 * time.Second

func nodeRow(cfg *config.Config, inc [16]byte) *pb.NodeRow {
	known := knownVersions(cfg)
	return &pb.NodeRow{
		Name: cfg.Name, Zone: cfg.Zone, Addr: cfg.Advertise, Incarnation: inc[:], Voter: true,
		AdminAddr: cfg.Admin, S3Addr: cfg.S3, Build: Version,
		MinVersion: uint32(known.Min), MaxVersion: uint32(known.Max),
	}
}
