package admin

import (
	"cmp"
	"context"
	"net/http"
	"time"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/fileapi/nfs/clients"
	"github.com/cairn-storage/cairn/internal/version"
	"github.com/cairn-storage/cairn/node"
	"github.com/cairn-storage/cairn/node/health"
	"github.com/cairn-storage/cairn/node/topology"
)

// upgradeHandler shows and finalizes upgrades.
type upgradeHandler struct {
	nodes localNodes
	files fileService
}

// mountsTimeout bounds the listing of mounts, which needs a quorum when nothing else here does.
const mountsTimeout = 5 * time.Second

func (h upgradeHandler) upgradeStatus(r *http.Request, n *node.Node) (any, error) {
	f := health.Collect(r.Context(), n.Fabric(), n.Root())
	active := version.Active(f.Cluster.FeatureLevel)
	common, target := health.KnownVersions(f.Nodes)
	if active < version.Min { // no node can register until the cluster is raised
		target = version.Max
	}
	status := client.UpgradeStatus{State: "upgrading", Version: uint32(active), Target: uint32(max(target, active)), Nodes: []client.NodeVersion{}}
	if target <= active {
		status.State = "finalized"
	} else if common == target {
		status.State = "ready"
	}
	for _, n := range f.Nodes {
		status.Nodes = append(status.Nodes, client.NodeVersion{
			Name: n.Name, Zone: n.Zone, Up: f.ReportOf(n.Id) != nil, Build: n.Build, MinVersion: max(n.MinVersion, 1), MaxVersion: max(n.MaxVersion, 1),
		})
	}
	mounts, err := h.files.mountVersions(r.Context(), recordingOf(r).caller.Scope())
	status.Mounts = mounts
	if err != nil {
		status.MountsError = health.PlainError(err.Error(), f.Nodes)
	}
	return status, nil
}

// mountVersions lists the mounts of an owner's filesystems; for "", of all.
func (s fileService) mountVersions(ctx context.Context, owner string) ([]client.MountVersion, error) {
	ctx, cancel := context.WithTimeout(ctx, mountsTimeout)
	defer cancel()
	mounts := []client.MountVersion{}
	c, err := s.get()
	if err != nil {
		return mounts, err
	}
	all, err := c.List(ctx, owner)
	for _, f := range all {
		for after, more := machine.SessionID(0), !f.Deleting; more; {
			page, failed := c.Rows(f).Sessions(ctx, after, machine.MaxPage)
			if failed != nil {
				err = cmp.Or(err, failed)
				break
			}
			for _, x := range page.List {
				if x.Peer != clients.Peer { // an NFS client has nothing to upgrade
					host, _ := catalog.SplitSessionHost(x.Host)
					mounts = append(mounts, client.MountVersion{Filesystem: f.Name, Host: host, Build: x.Version})
				}
				after = x.ID
			}
			more = len(page.List) == machine.MaxPage
		}
	}
	return mounts, err
}

func (h upgradeHandler) finalizeUpgrade(r *http.Request) (any, error) {
	n, err := h.nodes.firstSynced(r.Context())
	if err != nil {
		return nil, err
	}
	_, target := health.KnownVersions(n.Root().View().Nodes())
	if err := n.Root().Finalize(r.Context(), target); err != nil {
		return nil, err
	}
	return h.upgradeStatus(r, n)
}

func (h topologyHandler) okToStop(r *http.Request, f *health.Facts) (any, error) {
	return topology.OKToStop(f, r.PathValue("name"))
}
