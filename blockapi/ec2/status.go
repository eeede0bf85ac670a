package ec2

import (
	"github.com/cairn-storage/cairn/blockapi/control"
)

// statusItem is how a volume is, on the wire.
type statusItem struct {
	VolumeID string        `xml:"volumeId"`
	Zone     string        `xml:"availabilityZone"`
	Status   volumeStatus  `xml:"volumeStatus"`
	Events   set[struct{}] `xml:"eventsSet"`
	Actions  set[action]   `xml:"actionsSet"`
}

type volumeStatus struct {
	Status  string      `xml:"status"`
	Details set[detail] `xml:"details"`
}

type detail struct {
	Name   string `xml:"name"`
	Status string `xml:"status"`
}

type action struct {
	Code        string `xml:"code"`
	Description string `xml:"description"`
}

// status: a volume is impaired when its last writes may be lost, until somebody enables
// its I/O. That goes on all the same: a file system finds out for itself.
func (h *Handler) status(v *control.Volume) statusItem {
	x := statusItem{VolumeID: v.ID.String(), Zone: h.zoneName(v.Zone)}
	enabled := "passed"
	x.Status.Status = "ok"
	if v.Impaired {
		x.Status.Status, enabled = "impaired", "failed"
		x.Actions.add(action{"enable-volume-io", "Enable volume I/O"})
	}
	x.Status.Details.add(detail{"io-enabled", enabled})
	x.Status.Details.add(detail{"io-performance", "not-applicable"})
	return x
}

// statusFilters are the filters of DescribeVolumeStatus.
var statusFilters = filters[*statusItem]{
	"action.code":          func(s *statusItem) []string { return each(s.Actions, func(a *action) string { return a.Code }) },
	"availability-zone":    func(s *statusItem) []string { return []string{s.Zone} },
	"volume-status.status": func(s *statusItem) []string { return []string{s.Status.Status} },
	"volume-status.details-name": func(s *statusItem) []string {
		return each(s.Status.Details, func(d *detail) string { return d.Name })
	},
	"volume-status.details-status": func(s *statusItem) []string {
		return each(s.Status.Details, func(d *detail) string { return d.Status })
	},
}

func describeVolumeStatus(q *request) (result, error) {
	from, page := q.askedVolumes()
	keep := statusFilters.read(q.params)
	q.flag("IncludeManagedResources")
	if err := q.describe(); err != nil {
		return nil, err
	}
	return fill(page, "volumeStatusSet", from, q.status, keep, func(s *statusItem) string { return s.VolumeID })
}

// volumeAttribute is the answer of DescribeVolumeAttribute: the one that was asked
// for.
type volumeAttribute struct {
	head
	VolumeID     string         `xml:"volumeId"`
	AutoEnableIO *value         `xml:"autoEnableIO"`
	ProductCodes *set[struct{}] `xml:"productCodes"`
}

type value struct {
	Value bool `xml:"value"`
}

func describeVolumeAttribute(q *request) (result, error) {
	id, name := q.volumeID("VolumeId"), q.oneOf("Attribute", "autoEnableIO", "productCodes")
	if err := q.ready(); err != nil {
		return nil, err
	}
	v, err := q.volumes.VolumeAttribute(q.caller, id.String())
	if err != nil {
		return nil, err
	}
	x := &volumeAttribute{VolumeID: id.String()}
	if name == "autoEnableIO" {
		x.AutoEnableIO = &value{v.AutoEnableIO}
	} else {
		x.ProductCodes = &set[struct{}]{}
	}
	return x, nil
}

func modifyVolumeAttribute(q *request) (result, error) {
	id, auto := q.volumeID("VolumeId"), q.maybe("AutoEnableIO.Value")
	if auto == nil {
		q.fail("MissingParameter", "The request must contain the parameter AutoEnableIO.Value")
	}
	if err := q.ready(); err != nil {
		return nil, err
	}
	return &done{Return: true}, q.volumes.SetAttribute(q.caller, id.String(), *auto)
}

func enableVolumeIO(q *request) (result, error) {
	id := q.volumeID("VolumeId")
	if err := q.ready(); err != nil {
		return nil, err
	}
	return &done{Return: true}, q.volumes.EnableIO(q.caller, id.String())
}
