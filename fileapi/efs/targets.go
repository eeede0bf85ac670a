package efs

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"github.com/cairn-storage/cairn/account/api/access"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/fileapi/catalog"
)

// mountTarget is a mount target on the wire: what tells where the nodes of a zone are. A
// filesystem can be mounted at every node, whether it has one there or not.
type mountTarget struct {
	OwnerId              string
	MountTargetId        string
	FileSystemId         string
	SubnetId             string
	LifeCycleState       string
	IpAddress            string `json:",omitempty"`
	AvailabilityZoneId   string
	AvailabilityZoneName string
}

const targetPrefix = "fsmt-"

// derived returns an id that follows from what it is of.
func derived(prefix, of string) string {
	sum := sha256.Sum256([]byte(of))
	return prefix + hex.EncodeToString(sum[:])[:17]
}

// subnetOf returns what the network of a zone's nodes is called.
func subnetOf(zone string) string { return derived("subnet-", zone) }

func targetOf(f *catalog.Filesystem, zone string) string {
	return derived(targetPrefix, f.ID()+"/"+zone)
}

// zoneName is the name that the EC2 API gives a zone.
func (h *Handler) zoneName(zone string) string {
	if len(zone) == 1 {
		return h.cfg.Region + zone
	}
	return h.cfg.Region + "-" + zone
}

func (q *request) viewTarget(f *catalog.Filesystem, zone string) *mountTarget {
	x := &mountTarget{
		OwnerId: iam.AccountID(f.Owner), MountTargetId: targetOf(f, zone), FileSystemId: f.ID(), SubnetId: subnetOf(zone), LifeCycleState: "available",
		AvailabilityZoneId: zone, AvailabilityZoneName: q.zoneName(zone),
	}
	for _, host := range q.cfg.Hosts()[zone] {
		if _, err := netip.ParseAddr(host); err == nil && x.IpAddress == "" {
			x.IpAddress = host
		}
	}
	if stable, err := netip.ParseAddrPort(q.cfg.NFS); err == nil {
		x.IpAddress = stable.Addr().String()
	}
	return x
}

// zoneOf returns the zone that a subnet is in.
func (q *request) zoneOf(subnet string) (string, error) {
	var known []string
	for _, zone := range slices.Sorted(maps.Keys(q.cfg.Hosts())) {
		if subnetOf(zone) == subnet {
			return zone, nil
		}
		known = append(known, fmt.Sprintf("%s of zone %s", subnetOf(zone), zone))
	}
	return "", &access.Error{Status: 400, Code: "SubnetNotFound", Message: "The subnet '" + subnet + "' does not exist. There are " + strings.Join(known, ", ") + "."}
}

func createMountTarget(q *request) (any, error) {
	var in struct {
		FileSystemId   string
		SubnetId       string
		SecurityGroups []string
	}
	err := q.body(&in)
	if err == nil {
		err = noSecurityGroups(in.SecurityGroups)
	}
	if err != nil {
		return nil, err
	}
	f, err := q.usable(in.FileSystemId)
	if err != nil {
		return nil, err
	}
	zone, err := q.zoneOf(in.SubnetId)
	if err != nil {
		return nil, err
	}
	err = q.cfg.Files.Change(q.Context(), f, func(s *catalog.Settings) error {
		if slices.Contains(s.Targets, zone) {
			return &access.Error{Status: 409, Code: "MountTargetConflict", Message: "The filesystem has a mount target in the zone already."}
		}
		s.Targets = append(s.Targets, zone)
		return nil
	})
	return q.viewTarget(f, zone), err
}

func noSecurityGroups(groups []string) error {
	if len(groups) == 0 {
		return nil
	}
	return &access.Error{Status: 400, Code: "SecurityGroupNotFound", Message: "Cairn does not support security groups. Use policies to control who may mount."}
}

func describeMountTargets(q *request) (any, error) {
	var f *catalog.Filesystem
	var zones []string
	var err error
	id, filesystem, point := q.Query.Get("MountTargetId"), q.Query.Get("FileSystemId"), q.Query.Get("AccessPointId")
	switch {
	case id != "":
		var zone string
		f, zone, err = q.findTarget(id)
		zones = []string{zone}
	case point != "":
		f, _, err = q.findAccessPoint(point)
		if err == nil {
			err = q.ops.Authorize(q.caller, f, q.action())
		}
	case filesystem != "":
		f, err = q.find(filesystem)
	default:
		err = bad("Specify a FileSystemId, a MountTargetId or an AccessPointId.")
	}
	if err == nil && zones == nil {
		var s *catalog.Settings
		if s, err = f.Settings(); err == nil {
			zones = slices.Sorted(slices.Values(s.Targets))
		}
	}
	if err != nil {
		return nil, err
	}
	zones, next, err := page(q, "MaxItems", "Marker", zones, func(zone string) string { return zone })
	out := struct {
		Marker       string `json:",omitempty"`
		MountTargets []*mountTarget
		NextMarker   string `json:",omitempty"`
	}{q.Query.Get("Marker"), []*mountTarget{}, next}
	for _, zone := range zones {
		out.MountTargets = append(out.MountTargets, q.viewTarget(f, zone))
	}
	return out, err
}

func deleteMountTarget(q *request) (any, error) {
	f, zone, err := q.findTarget(q.id)
	if err != nil {
		return nil, err
	}
	return nil, q.cfg.Files.Change(q.Context(), f, func(s *catalog.Settings) error {
		s.Targets = filter(s.Targets, func(z string) bool { return z != zone })
		return nil
	})
}

func describeSecurityGroups(q *request) (any, error) {
	_, _, err := q.findTarget(q.id)
	return struct{ SecurityGroups []string }{[]string{}}, err
}

func modifySecurityGroups(q *request) (any, error) {
	var in struct{ SecurityGroups []string }
	err := q.body(&in)
	if err == nil {
		_, _, err = q.findTarget(q.id)
	}
	if err == nil {
		err = noSecurityGroups(in.SecurityGroups)
	}
	return nil, err
}
