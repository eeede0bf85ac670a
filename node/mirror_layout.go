package node

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"time"

	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/node/config"
	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/mirror"
	"github.com/cairn-storage/cairn/node/raftgroup"
	"github.com/cairn-storage/cairn/node/root"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
)

// diskLayout is what a sole voter must know of the map before it opens or restores its log. It is
// kept in the identity, of which the mirror has a copy. Disks go by UUID, as they may swap paths.
type diskLayout struct {
	Drained  map[string]string `json:"drained,omitempty"` // each with its last path
	Staying  []string          `json:"staying,omitempty"` // the other disks, if any is drained
	HasPeers bool              `json:"has_peers,omitempty"`
	// Returning were drained in the layout before. A crash can leave that one in the mirror, so they
	// revoke nothing until the next layout.
	Returning []string `json:"returning,omitempty"`
}

func (l *diskLayout) drained() []string { return slices.Collect(maps.Keys(l.Drained)) }

// unread returns the disks that a restore may do without.
func (l *diskLayout) unread() []string { return append(l.drained(), l.Returning...) }

func (l *diskLayout) undrained(disks []mirror.Disk) []mirror.Disk {
	return slices.DeleteFunc(slices.Clone(disks), func(d mirror.Disk) bool { return l.Drained[d.UUID] != "" })
}

// awaited returns the missing paths, less one for each drained disk that is absent. One is left for
// each absent disk that stays.
func (l *diskLayout) awaited(missing []string, present []mirror.Disk) []string {
	absent := func(uuids []string) int {
		return len(slices.DeleteFunc(slices.Clone(uuids), func(uuid string) bool {
			return slices.ContainsFunc(present, func(d mirror.Disk) bool { return d.UUID == uuid })
		}))
	}
	count := min(len(missing), max(len(missing)-absent(l.drained()), absent(l.Staying)))
	likely := exceptPaths(missing, slices.Collect(maps.Values(l.Drained)))
	return append(likely, exceptPaths(missing, likely)...)[:count]
}

// layoutOf reads a node's layout from the map. sound reports whether the disk at a path works.
func layoutOf(view *root.View, node placement.NodeID, sound func(path string) bool) *diskLayout {
	l := &diskLayout{Drained: map[string]string{}}
	for _, p := range view.Node(node).GetPaths() {
		switch d := diskByUUID(view, p.Uuid); {
		case isDrained(view, d, sound(p.Path)):
			l.Drained[hex.EncodeToString(p.Uuid)] = p.Path
		case d != nil:
			l.Staying = append(l.Staying, hex.EncodeToString(p.Uuid))
		}
	}
	if len(l.Drained) == 0 || len(l.Staying) == 0 { // some disk must be left to store a revocation
		l = &diskLayout{}
	}
	l.HasPeers = slices.ContainsFunc(view.Nodes(), func(row *pb.NodeRow) bool { return nodeID(row) != node && !row.Removed })
	return l
}

// diskRowAt returns the disk that belongs at a path, or nil. It reads no disk.
func (m *metaMirror) diskRowAt(path string) *pb.DiskRow {
	paths := m.root.View().Node(m.id.Node).GetPaths()
	i := slices.IndexFunc(paths, func(p *pb.DiskPath) bool { return p.Path == path })
	if i < 0 {
		return nil
	}
	return m.diskByUUID(paths[i].Uuid)
}

// isLeaving reports whether the plan drains the disk that belongs at a path.
func (m *metaMirror) isLeaving(path string) bool {
	d := m.diskRowAt(path)
	return d != nil && root.Leaves(m.root.View().Plan(), m.id.Node, placement.DiskID(d.Id))
}

// isDrained reports whether a disk is retired or leaving, and serves no slot. d may be nil.
func isDrained(view *root.View, d *pb.DiskRow, sound bool) bool {
	if d == nil {
		return false
	}
	id := placement.DiskID(d.Id)
	if placement.AdminState(d.Admin) != placement.DiskRetired && !root.Leaves(view.Plan(), placement.NodeID(d.Node), id) {
		return false
	}
	return !sound || !slices.ContainsFunc(view.PGs(), func(pg *placement.PG) bool { return pg.Has(id) })
}

// recordLayout brings the identity up to date. Only then do revocations do without a drained disk.
func (m *metaMirror) recordLayout() error {
	if !m.isReady() || !m.soleVoter() {
		return nil
	}
	before := m.layout.Load()
	now := layoutOf(m.root.View(), m.id.Node, m.disks.data.Sound)
	for uuid := range before.Drained {
		if now.Drained[uuid] == "" {
			now.Returning = append(now.Returning, uuid)
		}
	}
	if reflect.DeepEqual(before, now) && m.layoutRecorded {
		return nil
	}
	m.fs.SetDrained(before.unread(), now.drained())
	if err := m.stored.amend(func(id *Identity) { id.Layout = now }); err != nil {
		return err
	}
	m.layoutRecorded = true
	m.useLayout(now)
	return nil
}

func (m *metaMirror) useLayout(l *diskLayout) {
	m.fs.SetDrained(l.unread(), l.drained())
	m.layout.Store(l)
}

// unrecordedDrains returns the drained disks that the node cannot do without yet.
func (m *metaMirror) unrecordedDrains() (disks []uint32) {
	if m.fs == nil || !m.soleVoter() {
		return nil
	}
	for uuid, path := range layoutOf(m.root.View(), m.id.Node, m.disks.data.Sound).Drained {
		if m.layout.Load().Drained[uuid] == "" {
			disks = append(disks, m.diskRowAt(path).GetId())
		}
	}
	return disks
}

// layoutTimeout is how long a sole voter may take to elect itself and apply its log.
const layoutTimeout = time.Minute

// readLayout is for an identity that has no layout. It asks the node's own replica of the root group.
func readLayout(client *root.Client, node placement.NodeID) (*diskLayout, error) {
	ctx, cancel := context.WithTimeout(context.Background(), layoutTimeout)
	defer cancel()
	for {
		err := client.Sync(ctx)
		if err == nil {
			return layoutOf(client.View(), node, func(string) bool { return true }), nil
		}
		if retry.Sleep(ctx, 100*time.Millisecond) != nil {
			return nil, fmt.Errorf("find out which disks are drained: %w", err)
		}
	}
}

// readMirroredLayout is readLayout for a mirror. It opens a temporary copy in the node's directory.
func readMirroredLayout(cfg *config.Config, found *mirror.Found, id *Identity) (_ *diskLayout, err error) {
	scratch := &config.Config{Dir: filepath.Join(cfg.Dir, "mirror.tmp")}
	if err := errors.Join(os.RemoveAll(scratch.Dir), os.MkdirAll(scratch.Dir, 0o700)); err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(scratch.Dir)) }()
	if err := found.Copy(scratch.Dir, mirroredNames); err != nil {
		return nil, err
	}
	alone := fabric.NewNetwork().Join(id.Node)
	defer alone.Close()
	quiet := slog.New(slog.DiscardHandler)
	host, err := raftgroup.Open(raftgroup.Options{Dir: metaDir(scratch), Fabric: alone, Incarnation: id.Incarnation, Begun: true, Logger: quiet})
	if err != nil {
		return nil, err
	}
	defer host.Kill()
	server := root.NewServer(host, alone)
	defer server.Close()
	if err := server.Open(nil); err != nil {
		return nil, err
	}
	client := root.StartClient(root.ClientConfig{
		Fabric: alone, Logger: quiet, Seeds: []placement.NodeID{id.Node}, Beat: func() *pb.HeartbeatRequest { return nil },
	})
	defer client.Close()
	return readLayout(client, id.Node)
}
