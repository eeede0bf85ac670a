package manage

import (
	"cmp"
	"context"
	"maps"
	"net"
	"slices"

	"github.com/cairn-storage/cairn/account/caller"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/control"
	"github.com/cairn-storage/cairn/blockapi/ec2"
	"github.com/cairn-storage/cairn/blockapi/host"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/blockapi/volumeops"
	"github.com/cairn-storage/cairn/client"
)

// Volumes has the operations on volumes and snapshots.
type Volumes struct {
	Nodes   Nodes
	IAM     *iam.Service
	Ops     *volumeops.Service
	NBD     string   // where clients find volumes; empty: nowhere
	Secured *ec2.NBD // nil: their connections are not encrypted
	// TokenSubject returns the principal for which the node's admin token stands in a certificate.
	TokenSubject func(context.Context) (*iam.Identity, error)
}

// List returns the volumes, and those in the recycle bin to a caller who may list that.
func (h *Volumes) List(c *caller.Caller) ([]client.Volume, error) {
	listing, err := h.Ops.Describe(c, volumeops.DescribeVolumes)
	if err != nil {
		return nil, err
	}
	view, err := h.volumeView(c, nil, "")
	if err != nil {
		return nil, err
	}
	out := []client.Volume{}
	for _, state := range []machine.VolumeState{machine.VolumeActive, machine.VolumeRecoverable} {
		for v, err := range listing.Volumes(state, catalog.VolumeID{}) {
			if err != nil {
				return nil, err
			}
			if state == machine.VolumeActive || h.Ops.Shows(c, "ec2:ListVolumesInRecycleBin", v.User) {
				out = append(out, view(v))
			}
		}
	}
	return out, nil
}

// describe returns a volume that the caller may describe.
func (h *Volumes) describe(c *caller.Caller, name string) (*volumeops.Listing, *control.Volume, error) {
	listing, err := h.Ops.Describe(c, volumeops.DescribeVolumes)
	if err != nil {
		return nil, nil, err
	}
	v, err := listing.Volume(name)
	return listing, v, err
}

// Show returns a volume with its journal and its clients.
func (h *Volumes) Show(c *caller.Caller, name string) (*client.Volume, error) {
	listing, v, err := h.describe(c, name)
	if err != nil {
		return nil, err
	}
	view, err := h.volumeView(c, v, name)
	if err != nil {
		return nil, err
	}
	x := view(v)
	if v.State == machine.VolumeActive {
		var disks []uint32
		disks, err = listing.Journal(v)
		x.JournalNodes = nodesOfDisks(h.Nodes, disks)
	}
	if err != nil {
		return nil, err
	}
	all, err := listing.Presences(v)
	if err != nil {
		return nil, err
	}
	x.NBDByZone, x.Probes = map[string][]string{}, map[string]client.Seconds{}
	for _, p := range all {
		if zone := nodeRow(h.Nodes, p.Process).GetZone(); p.Address != "" {
			x.NBDByZone[zone] = append(x.NBDByZone[zone], p.Address)
		}
		for host, age := range p.Probes {
			if least, ok := x.Probes[host]; !ok || client.Seconds(age.Seconds()) < least {
				x.Probes[host] = client.Seconds(age.Seconds())
			}
		}
		for _, u := range p.Clients {
			x.Connections = append(x.Connections, client.VolumeConnection{Host: u.Host, Address: u.Address, User: u.Principal, Node: nodeOf(h.Nodes, p.Process), Since: u.Since})
		}
	}
	x.Unanswered = unanswered(h.Nodes, v.Owner, all)
	x.NBDHosts = h.nbdHosts(all)
	return &x, nil
}

// nbdHosts returns a machine of each zone on which clients find volumes at the port of
// this process, whose own is the first: one name can stand for all of them.
func (h *Volumes) nbdHosts(all []host.Presence) (hosts []string) {
	mine := h.NBD
	if i := slices.IndexFunc(all, func(p host.Presence) bool { return p.Address == mine }); i > 0 {
		all[0], all[i] = all[i], all[0]
	}
	_, port, _ := net.SplitHostPort(mine)
	zones := map[string]bool{}
	for _, p := range all {
		at, itsPort, _ := net.SplitHostPort(p.Address)
		zone := nodeRow(h.Nodes, p.Process).GetZone()
		if at != "" && itsPort == port && !zones[zone] && !slices.Contains(hosts, at) {
			zones[zone], hosts = true, append(hosts, at)
		}
	}
	return hosts
}

// namesWith returns names that include that of a volume, or with nil those of all. It reads them only
// if the request, which called the volume nameOrID, did not give the name.
func (h *Volumes) namesWith(c *caller.Caller, v *control.Volume, nameOrID string) (map[catalog.VolumeID]string, error) {
	if v != nil && catalog.CheckName(nameOrID) == nil {
		return map[catalog.VolumeID]string{v.ID: nameOrID}, nil
	}
	return h.Ops.Names(c)
}

// volumeView returns what shows volumes with the names of them and of their accounts; see [Volumes.namesWith].
func (h *Volumes) volumeView(c *caller.Caller, only *control.Volume, nameOrID string) (func(*control.Volume) client.Volume, error) {
	names, err := h.namesWith(c, only, nameOrID)
	if err != nil {
		return nil, err
	}
	accounts, err := accountNames(c.Context(), h.IAM)
	return func(v *control.Volume) client.Volume {
		p := v.Performance()
		x := client.Volume{
			ID: v.ID.String(), Name: names[v.ID], Account: cmp.Or(accounts[v.User], v.User), State: "available", Impaired: v.Impaired,
			SizeGiB: v.Size, Type: v.Type.String(), IOPS: p.IOPS, ThroughputMiB: p.Throughput >> 20,
			DataBytes: v.Referenced(), StoredBytes: v.Used(), Snapshots: v.Snapshots, Zone: v.Zone, Key: v.Encryption.KeyID, Created: v.Created.Std(), ServingNode: nodeOf(h.Nodes, v.Owner),
			Attachments: []client.VolumeAttachment{}, Tags: tagMap(v.Tags), NBD: h.nbdAddress(cmp.Or(names[v.ID], v.ID.String())),
		}
		if from, ok := v.From(); ok {
			x.Source = from.String()
		}
		for _, a := range v.Attachments {
			x.State = "in-use"
			x.Attachments = append(x.Attachments, client.VolumeAttachment{Host: a.Host, Device: a.Device, Since: a.At.Std()})
		}
		if v.State == machine.VolumeCreating {
			x.State, x.Progress, x.Problem, x.NBD = "creating", v.Copy.Percent(), v.Copy.Failed, ""
			if x.Problem != "" {
				x.State = "error"
			}
		}
		if v.State == machine.VolumeRecoverable {
			until := v.Until.Std()
			x.State, x.Until, x.NBD = "recoverable", &until, ""
		}
		return x
	}, err
}

func (h *Volumes) nbdAddress(export string) string {
	switch {
	case h.NBD == "":
		return ""
	case h.Secured != nil:
		return "nbds://" + h.NBD + "/" + export
	}
	return "nbd://" + h.NBD + "/" + export
}

func tagMap(tags []machine.Tag) map[string]string {
	m := make(map[string]string, len(tags))
	for _, t := range tags {
		m[t.Key] = t.Value
	}
	return m
}

func tagList(m map[string]string) (tags []machine.Tag) {
	for _, k := range slices.Sorted(maps.Keys(m)) {
		tags = append(tags, machine.Tag{Key: k, Value: m[k]})
	}
	return tags
}
