package manage

import (
	"github.com/cairn-storage/cairn/account/caller"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/fileapi/fileops"
	"github.com/cairn-storage/cairn/fileapi/nfs/export"
)

const actionReadPolicy = efs + "DescribeFileSystemPolicy"

// NFSExports lists the filesystems that are exported, and whose policies the caller may read.
func (h *Files) NFSExports(c *caller.Caller) ([]*client.NFSExport, error) {
	all, err := h.Ops.List(c, fileops.ActionDescribe, "file-system/*")
	if err != nil {
		return nil, err
	}
	out := []*client.NFSExport{}
	for _, f := range all {
		if f.Deleting {
			continue
		}
		x, err := h.viewNFSExport(f)
		if err != nil {
			return nil, err
		}
		if x.Enabled && h.Ops.Shows(c, f, actionReadPolicy) {
			out = append(out, x)
		}
	}
	return out, nil
}

// NFSExport returns the export of one.
func (h *Files) NFSExport(c *caller.Caller, name string) (*client.NFSExport, error) {
	c.Performs(actionReadPolicy)
	f, err := h.Ops.Open(c, name, actionReadPolicy)
	if err != nil {
		return nil, err
	}
	return h.viewNFSExport(f)
}

func (h *Files) viewNFSExport(f *catalog.Filesystem) (*client.NFSExport, error) {
	settings, err := f.Settings()
	if err != nil {
		return nil, err
	}
	p, err := export.ReadPolicy(f, settings, h.Files.Region())
	if err != nil {
		return nil, err
	}
	x := &client.NFSExport{Filesystem: f.Name, Enabled: settings.NFS, Rules: []client.NFSRule{}, OtherStatements: p.Others, DenyStatements: p.Denials, Address: h.Files.NFS.Addr}
	for _, r := range p.Rules {
		x.Rules = append(x.Rules, client.NFSRule{
			Network: r.Network.String(), ReadOnly: r.ReadOnly, Root: r.Root, AccessPoint: r.AccessPoint,
			Dangling: r.AccessPoint != "" && settings.AccessPoint(r.AccessPoint) == nil,
		})
	}
	if x.Enabled {
		x.MountCommand = export.MountCommand(x.Address, p.Path(f))
	}
	return x, nil
}

// ChangeNFSExport changes it, and returns it.
func (h *Files) ChangeNFSExport(c *caller.Caller, name string, q client.NFSExportUpdate) (*client.NFSExport, error) {
	const action = efs + "PutFileSystemPolicy"
	c.Performs(action)
	f, err := h.Ops.Find(c, name, nil, action, actionReadPolicy, fileops.ActionUpdate)
	if err != nil {
		return nil, err
	}
	update, err := exportUpdate(q)
	if err != nil {
		return nil, err
	}
	for _, rule := range update.Allow {
		if err := h.Ops.Forbids(c, f, rule.Actions()...); err != nil {
			return nil, err
		}
	}
	err = h.Ops.ChangeAccess(c, f, func(s *catalog.Settings) (bool, error) {
		err := update.Apply(f, s, h.Files.Region())
		return update.Opens(f, s, h.Files.Region()), err
	})
	if err != nil {
		return nil, err
	}
	return h.viewNFSExport(f)
}

func exportUpdate(q client.NFSExportUpdate) (*export.Update, error) {
	u := &export.Update{Enabled: q.Enabled, TrustPolicy: q.TrustPolicy}
	for _, text := range q.Revoke {
		network, err := export.ParseNetwork(text)
		if err != nil {
			return nil, err
		}
		u.Revoke = append(u.Revoke, network)
	}
	for _, r := range q.Allow {
		network, err := export.ParseNetwork(r.Network)
		if err != nil {
			return nil, err
		}
		u.Allow = append(u.Allow, export.Rule{Network: network, AccessPoint: r.AccessPoint, ReadOnly: r.ReadOnly, Root: r.Root})
	}
	return u, nil
}
