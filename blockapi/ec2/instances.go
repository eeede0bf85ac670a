package ec2

import (
	"maps"
	"slices"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/machine"
)

// instanceItem is a host that volumes are attached to, on the wire.
type instanceItem struct {
	InstanceID string       `xml:"instanceId"`
	State      state        `xml:"instanceState"`
	Devices    set[mapping] `xml:"blockDeviceMapping"`
}

type state struct {
	Code int    `xml:"code"`
	Name string `xml:"name"`
}

type mapping struct {
	Device string   `xml:"deviceName"`
	EBS    attached `xml:"ebs"`
}

type attached struct {
	VolumeID            string  `xml:"volumeId"`
	Status              string  `xml:"status"`
	AttachTime          *string `xml:"attachTime"`
	DeleteOnTermination bool    `xml:"deleteOnTermination"`
}

type reservation struct {
	ID        string            `xml:"reservationId"`
	OwnerID   string            `xml:"ownerId"`
	Instances set[instanceItem] `xml:"instancesSet"`
}

type describedInstances struct {
	head
	Reservations set[reservation] `xml:"reservationSet"`
}

// instanceFilters are those filters of DescribeInstances that are about volumes.
var instanceFilters = filters[*instanceItem]{
	"instance-id":         func(i *instanceItem) []string { return []string{i.InstanceID} },
	"instance-state-name": func(i *instanceItem) []string { return []string{i.State.Name} },
	"block-device-mapping.volume-id": func(i *instanceItem) []string {
		return each(i.Devices, func(m *mapping) string { return m.EBS.VolumeID })
	},
	"block-device-mapping.device-name": func(i *instanceItem) []string {
		return each(i.Devices, func(m *mapping) string { return m.Device })
	},
}

// describeInstances lists the hosts that the caller's volumes are attached to: all
// that is known of machines.
func describeInstances(q *request) (result, error) {
	ids := q.list("InstanceId")
	q.page(len(ids) > 0) // there is one page
	keep := instanceFilters.read(q.params)
	if err := q.describe(); err != nil {
		return nil, err
	}
	hosts := map[string]*instanceItem{}
	for v, err := range q.listing.Volumes(machine.VolumeActive, catalog.VolumeID{}) {
		if err != nil {
			return nil, err
		}
		for _, a := range v.Attachments {
			if hosts[a.Host] == nil {
				hosts[a.Host] = &instanceItem{InstanceID: a.Host, State: state{16, "running"}}
			}
			hosts[a.Host].Devices.add(mapping{a.Device, attached{v.ID.String(), "attached", stamp(a.At), a.DeleteOnTermination}})
		}
	}
	for _, id := range ids {
		if hosts[id] == nil {
			return nil, apiError("InvalidInstanceID.NotFound", "No volume is attached to the instance '"+id+"'")
		}
	}
	x := &describedInstances{}
	for _, id := range slices.Sorted(maps.Keys(hosts)) {
		if i := hosts[id]; keep(i) && (len(ids) == 0 || slices.Contains(ids, id)) {
			x.Reservations.add(reservation{"r-" + id, iam.AccountID(q.who), set[instanceItem]{[]instanceItem{*i}}})
		}
	}
	return x, nil
}
