package admin

import (
	"net/http"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/fileapi/nfs/export"
)

func (h fileHandler) listNFSExports(r *http.Request) (any, error) {
	all, err := h.files.List(r.Context(), scopeOf(r))
	if err != nil {
		return nil, err
	}
	out := []*client.NFSExport{}
	for _, f := range all {
		if f.Deleting || !inScope(r, f.Owner) {
			continue
		}
		x, err := h.viewNFSExport(f)
		if err != nil {
			return nil, err
		}
		if x.Enabled && !recordingOf(r).check.deniedOn(f, "DescribeFileSystemPolicy") {
			out = append(out, x)
		}
	}
	return out, nil
}

func (h fileHandler) showNFSExport(_ *http.Request, f *catalog.Filesystem) (any, error) {
	return h.viewNFSExport(f)
}

func (h fileHandler) viewNFSExport(f *catalog.Filesystem) (*client.NFSExport, error) {
	settings, err := f.Settings()
	if err != nil {
		return nil, err
	}
	p, err := export.ReadPolicy(f, settings, h.files.Region())
	if err != nil {
		return nil, err
	}
	x := &client.NFSExport{Filesystem: f.Name, Enabled: settings.NFS, Rules: []client.NFSRule{}, OtherStatements: p.Others, DenyStatements: p.Denials, Address: h.files.NFS.Addr}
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

func (h fileHandler) changeNFSExport(r *http.Request, q client.NFSExportUpdate) (any, error) {
	f, err := h.files.findFilesystem(r)
	if err != nil {
		return nil, err
	}
	update, err := exportUpdate(q)
	if err != nil {
		return nil, err
	}
	err = h.files.Change(r.Context(), f, func(s *catalog.Settings) error { return update.Apply(f, s, h.files.Region()) })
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
