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
	"time"

	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/control"
	"github.com/cairn-storage/cairn/blockapi/host"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// Volume is a volume of the cluster.
type Volume struct {
	ID          string     `json:"id"`
	Name        string     `json:"name,omitempty"`     // what it is called in the cluster
	Account     string     `json:"account"`            // whose it is: a name, or a canonical id without an account
	State       string     `json:"state"`              // available, in-use, creating, error, or recoverable: in the recycle bin
	Progress    int        `json:"progress,omitempty"` // in percent, of one that is being created by a copy
	Problem     string     `json:"problem,omitempty"`  // why there is an error
	Impaired    bool       `json:"impaired"`           // its last writes may be lost; until somebody says that it is checked
	SizeGiB     uint32     `json:"size_gib"`
	Type        string     `json:"type"`
	IOPS        uint64     `json:"iops"`
	Throughput  uint64     `json:"throughput_mib"`   // a second
	Data        int64      `json:"data_bytes"`       // what is not zeroes
	Stored      int64      `json:"stored_bytes"`     // kept for it and its snapshots
	Snapshots   uint32     `json:"snapshots"`        // of it
	Source      string     `json:"source,omitempty"` // the snapshot that it was made of
	Zone        string     `json:"zone,omitempty"`
	Key         string     `json:"key,omitempty"` // of its encryption at rest; empty: there is none
	Created     time.Time  `json:"created"`
	Until       *time.Time `json:"until,omitempty"`        // when it leaves the recycle bin for good
	ServingNode string     `json:"serving_node,omitempty"` // the node that serves it, while it is used
	// JournalNodes have what is not in its place yet. Only one volume is told of.
	JournalNodes []string          `json:"journal_nodes,omitempty"`
	Clients      []Client          `json:"clients,omitempty"` // likewise
	Attachments  []Attachment      `json:"attachments"`
	Tags         map[string]string `json:"tags"`
	NBD          string            `json:"nbd,omitempty"` // where clients find it, if it is served here
	// NBDHosts are machines in different zones that serve it at the same port, that of
	// NBD first. Only one volume is told of.
	NBDHosts []string `json:"nbd_hosts,omitempty"`
}

// Client is a connection over which somebody uses a volume.
type Client struct {
	Host    string    `json:"host"` // that reservations know it by
	Address string    `json:"address"`
	User    string    `json:"user,omitempty"` // by its certificate
	Node    string    `json:"node"`           // that it is connected to
	Since   time.Time `json:"since"`
}

// Attachment is a host that uses a volume.
type Attachment struct {
	Host   string    `json:"host"`
	Device string    `json:"device"`
	Since  time.Time `json:"since"`
}

// VolumeRequest asks for a volume, or for changes of one; what is empty is left to
// the type, or as it is.
type VolumeRequest struct {
	Name       string            `json:"name,omitempty"`
	SizeGiB    uint32            `json:"size_gib,omitempty"`
	Type       string            `json:"type,omitempty"`
	IOPS       uint32            `json:"iops,omitempty"`
	Throughput uint32            `json:"throughput_mib,omitempty"`
	From       string            `json:"from,omitempty"` // a snapshot, or a volume whose present state is wanted
	Encrypted  bool              `json:"encrypted,omitempty"`
	Key        string            `json:"key,omitempty"`          // an alias or id; empty: the default
	NewDataKey bool              `json:"new_data_key,omitempty"` // copy the data instead of sharing it
	Tags       map[string]string `json:"tags,omitempty"`
}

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
	v, err := c.Resolve(r.Context(), control.Operator, r.PathValue("volume"))
	return c, v, err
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
	out := []Volume{}
	for _, state := range []machine.VolumeState{machine.VolumeActive, machine.VolumeRecoverable} {
		for v, err := range c.Volumes(r.Context(), control.Operator, state, catalog.VolumeID{}) {
			if err != nil {
				return nil, err
			}
			out = append(out, view(v))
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
	for _, p := range all {
		for _, u := range p.Clients {
			x.Clients = append(x.Clients, Client{u.Host, u.Address, u.Principal, s.nodeOf(p.Process), u.Since})
		}
	}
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
func (s *Server) volumeView(ctx context.Context, c *control.Service) (func(*control.Volume) Volume, error) {
	names, err := c.Names(ctx, control.Operator)
	if err != nil {
		return nil, err
	}
	accounts, err := s.accountNames(ctx)
	return func(v *control.Volume) Volume {
		p := v.Performance()
		x := Volume{
			ID: v.ID.String(), Name: names[v.ID], Account: cmp.Or(accounts[v.User], v.User), State: "available", Impaired: v.Impaired,
			SizeGiB: v.Size, Type: v.Type.String(), IOPS: p.IOPS, Throughput: p.Throughput >> 20,
			Data: v.Referenced(), Stored: v.Used(), Snapshots: v.Snapshots, Zone: v.Zone, Key: v.Encryption.KeyID, Created: v.Created.Std(), ServingNode: s.nodeOf(v.Owner),
			Attachments: []Attachment{}, Tags: tagMap(v.Tags), NBD: s.nbdAddress(cmp.Or(names[v.ID], v.ID.String())),
		}
		if from, ok := v.From(); ok {
			x.Source = from.String()
		}
		for _, a := range v.Attachments {
			x.State = "in-use"
			x.Attachments = append(x.Attachments, Attachment{a.Host, a.Device, a.At.Std()})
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
	case v.tls:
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
