package admin

import (
	"cmp"
	"context"
	"maps"
	"net"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/control"
	"github.com/cairn-storage/cairn/blockapi/host"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// volumes returns the service, or says that there is none.
func (s *Server) volumes() (*control.Service, error) {
	if v := s.block.Load(); v != nil {
		return v.Service, nil
	}
	return nil, &store.Error{Op: "find volumes", Kind: store.KindUnavailable, Hint: "the node is not ready; see `cairn status`"}
}

// findVolume returns the volume that the path names.
func (s *Server) findVolume(r *http.Request) (*control.Service, *control.Volume, error) {
	c, err := s.volumes()
	if err != nil {
		return nil, nil, err
	}
	v, err := c.Resolve(r.Context(), scopeOf(r), r.PathValue("volume"))
	if err != nil {
		return nil, nil, err
	}
	return c, v, recordingOf(r).check.mayListIn(v.User)
}

func (s *Server) listVolumes(r *http.Request) (any, error) {
	c, err := s.volumes()
	if err != nil {
		return nil, err
	}
	view, err := s.volumeView(r.Context(), c)
	if err != nil {
		return nil, err
	}
	out := []client.Volume{}
	const listBin = "ec2:ListVolumesInRecycleBin"
	states := []machine.VolumeState{machine.VolumeActive}
	if mayList(r, listBin, "") {
		states = append(states, machine.VolumeRecoverable)
	}
	for _, state := range states {
		for v, err := range c.Volumes(r.Context(), scopeOf(r), state, catalog.VolumeID{}) {
			if err != nil {
				return nil, err
			}
			if inScope(r, v.User) && (state == machine.VolumeActive || mayList(r, listBin, v.User)) {
				out = append(out, view(v))
			}
		}
	}
	return out, nil
}

func (s *Server) showVolume(r *http.Request) (any, error) {
	c, v, err := s.findVolume(r)
	if err != nil {
		return nil, err
	}
	ctx := r.Context()
	view, err := s.volumeView(ctx, c)
	if err != nil {
		return nil, err
	}
	x := view(v)
	if v.State == machine.VolumeActive {
		var disks []uint32
		disks, err = c.Journal(ctx, control.Operator, v.ID)
		x.JournalNodes = s.nodesOfDisks(disks)
	}
	if err != nil {
		return nil, err
	}
	all, err := c.Presences(ctx, control.Operator, v.ID)
	if err != nil {
		return nil, err
	}
	x.NBDByZone, x.Probes = map[string][]string{}, map[string]client.Seconds{}
	for _, p := range all {
		if zone := s.nodeRow(p.Process).GetZone(); p.Address != "" {
			x.NBDByZone[zone] = append(x.NBDByZone[zone], p.Address)
		}
		for host, age := range p.Probes {
			if least, ok := x.Probes[host]; !ok || client.Seconds(age.Seconds()) < least {
				x.Probes[host] = client.Seconds(age.Seconds())
			}
		}
		for _, u := range p.Clients {
			x.Connections = append(x.Connections, client.VolumeConnection{Host: u.Host, Address: u.Address, User: u.Principal, Node: s.nodeOf(p.Process), Since: u.Since})
		}
	}
	x.Unanswered = s.unanswered(v.Owner, all)
	x.NBDHosts = s.nbdHosts(all)
	return x, nil
}

// nbdHosts returns a machine of each zone on which clients find volumes at the port of
// this process, whose own is the first: one name can stand for all of them.
func (s *Server) nbdHosts(all []host.Presence) (hosts []string) {
	mine := s.block.Load().nbd
	if i := slices.IndexFunc(all, func(p host.Presence) bool { return p.Address == mine }); i > 0 {
		all[0], all[i] = all[i], all[0]
	}
	_, port, _ := net.SplitHostPort(mine)
	zones := map[string]bool{}
	for _, p := range all {
		at, itsPort, _ := net.SplitHostPort(p.Address)
		zone := s.nodeRow(p.Process).GetZone()
		if at != "" && itsPort == port && !zones[zone] && !slices.Contains(hosts, at) {
			zones[zone], hosts = true, append(hosts, at)
		}
	}
	return hosts
}

// nodeOf returns the name of a process's node, or that of the process.
func (s *Server) nodeOf(process string) string {
	if row := s.nodeRow(process); row != nil {
		return row.Name
	}
	return process
}

// nodeRow returns the node of a process, which is named NODE.NUMBER, if it is known.
func (s *Server) nodeRow(process string) *pb.NodeRow {
	number, _, _ := strings.Cut(process, ".")
	n, err := s.first()
	if err != nil {
		return nil
	}
	id, _ := strconv.ParseUint(number, 10, 32) // 0, which no node has, if it is no number
	return n.Root().View().Node(placement.NodeID(id))
}

func (s *Server) nodesOfDisks(disks []uint32) (names []string) {
	n, err := s.first()
	if err != nil {
		return nil
	}
	for _, d := range disks {
		if row := n.Root().View().Disk(placement.DiskID(d)); row != nil {
			names = append(names, s.nodeOf(strconv.FormatUint(uint64(row.Node), 10)))
		}
	}
	return names
}

// volumeView returns what shows volumes with the names of them and of their accounts.
func (s *Server) volumeView(ctx context.Context, c *control.Service) (func(*control.Volume) client.Volume, error) {
	names, err := c.Names(ctx, control.Operator)
	if err != nil {
		return nil, err
	}
	accounts, err := s.accountNames(ctx)
	return func(v *control.Volume) client.Volume {
		p := v.Performance()
		x := client.Volume{
			ID: v.ID.String(), Name: names[v.ID], Account: cmp.Or(accounts[v.User], v.User), State: "available", Impaired: v.Impaired,
			SizeGiB: v.Size, Type: v.Type.String(), IOPS: p.IOPS, ThroughputMiB: p.Throughput >> 20,
			DataBytes: v.Referenced(), StoredBytes: v.Used(), Snapshots: v.Snapshots, Zone: v.Zone, Key: v.Encryption.KeyID, Created: v.Created.Std(), ServingNode: s.nodeOf(v.Owner),
			Attachments: []client.VolumeAttachment{}, Tags: tagMap(v.Tags), NBD: s.nbdAddress(cmp.Or(names[v.ID], v.ID.String())),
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

// accountNames returns the names of accounts by their canonical ids.
func (s *Server) accountNames(ctx context.Context) (map[string]string, error) {
	names := map[string]string{}
	accounts, err := s.cfg.IAM.Accounts(ctx)
	for _, u := range accounts {
		names[u.CanonicalID] = u.Name
	}
	return names, err
}

func (s *Server) nbdAddress(export string) string {
	v := s.block.Load()
	switch {
	case v.nbd == "":
		return ""
	case v.secured != nil:
		return "nbds://" + v.nbd + "/" + export
	}
	return "nbd://" + v.nbd + "/" + export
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
