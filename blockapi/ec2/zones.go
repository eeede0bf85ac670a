package ec2

import (
	"slices"
	"strings"

	"github.com/cairn-storage/cairn/blockapi/permit"
)

func (h *Handler) zoneName(zone string) string { return permit.ZoneName(h.region, zone) }

// zone takes the zone for a new volume, by its name here, its id, or as the cluster
// calls it.
func (q *request) zone() string {
	name, id := q.str("AvailabilityZone"), q.str("AvailabilityZoneId")
	if name == "" && id == "" {
		q.fail("MissingParameter", "The request must contain the parameter AvailabilityZone")
		return ""
	}
	return q.findZone(name, id)
}

func (q *request) findZone(name, id string) string {
	for _, z := range q.zones() {
		if name != "" && (q.zoneName(z) == name || z == name) || z == id {
			return z
		}
	}
	q.fail("InvalidZone.NotFound", "The zone '%s%s' does not exist.", name, id)
	return ""
}

// zoneItem is a zone on the wire.
type zoneItem struct {
	Region      string `xml:"regionName"`
	Name        string `xml:"zoneName"`
	ID          string `xml:"zoneId"`
	Group       string `xml:"groupName"`
	Type        string `xml:"zoneType"`
	State       string `xml:"zoneState"`
	OptInStatus string `xml:"optInStatus"`
}

type describedZones struct {
	head
	Zones set[zoneItem] `xml:"availabilityZoneInfo"`
}

// zoneFilters are the filters of DescribeAvailabilityZones.
var zoneFilters = filters[*zoneItem]{
	"region-name": func(z *zoneItem) []string { return []string{z.Region} },
	"zone-name":   func(z *zoneItem) []string { return []string{z.Name} },
	"zone-id":     func(z *zoneItem) []string { return []string{z.ID} },
	"state":       func(z *zoneItem) []string { return []string{z.State} },
	"zone-type":   func(z *zoneItem) []string { return []string{z.Type} },
}

func describeAvailabilityZones(q *request) (result, error) {
	names, ids := q.list("ZoneName"), q.list("ZoneId")
	q.flag("AllAvailabilityZones")
	keep := zoneFilters.read(q.params)
	if err := q.describe(); err != nil {
		return nil, err
	}
	x := &describedZones{}
	for _, z := range q.zones() {
		item := zoneItem{q.region, q.zoneName(z), z, q.region, "availability-zone", "available", "opt-in-not-required"}
		asked := len(names)+len(ids) == 0 || slices.Contains(names, item.Name) || slices.Contains(ids, z)
		if asked && keep(&item) {
			x.Zones.add(item)
		}
	}
	if want := len(names) + len(ids); len(x.Zones.Items) < want && want > 0 {
		return nil, apiError("InvalidParameterValue", "Invalid availability zones: ["+strings.Join(append(names, ids...), ", ")+"]")
	}
	return x, nil
}

type regionItem struct {
	Name        string `xml:"regionName"`
	Endpoint    string `xml:"regionEndpoint"`
	OptInStatus string `xml:"optInStatus"`
}

type describedRegions struct {
	head
	Regions set[regionItem] `xml:"regionInfo"`
}

func describeRegions(q *request) (result, error) {
	names := q.list("RegionName")
	q.flag("AllRegions")
	if err := q.describe(); err != nil {
		return nil, err
	}
	x := &describedRegions{}
	for _, n := range names {
		if n != q.region {
			return nil, apiError("InvalidParameterValue", "Invalid region provided: "+n)
		}
	}
	x.Regions.add(regionItem{q.region, q.host, "opt-in-not-required"})
	return x, nil
}
