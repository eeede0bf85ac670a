package ec2

import (
	"encoding/xml"
	"iter"

	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/control"
	"github.com/cairn-storage/cairn/blockapi/machine"
)

// maxPage is how many items an answer has unless fewer are asked for.
const maxPage = 1000

// page is where a list begins and how long it may be.
type page struct {
	token string // of the last item that was answered; empty: from the start
	most  int
}

// listing is the result of an operation that returns pages.
type listing[X any] struct {
	head
	Set struct {
		XMLName xml.Name
		Items   []X `xml:"item"`
	}
	NextToken string `xml:"nextToken,omitempty"`
}

// fill returns one page of the items that keep accepts, in the named element. If more
// follow, the token of the next page is the id of the last item.
func fill[T, X any](p page, element string, from iter.Seq2[T, error], item func(T) X, keep func(*X) bool, id func(*X) string) (result, error) {
	out := &listing[X]{}
	out.Set.XMLName.Local = element
	for v, err := range from {
		if err != nil {
			return nil, err
		}
		x := item(v)
		if !keep(&x) {
			continue
		}
		if len(out.Set.Items) == p.most {
			out.NextToken = id(&out.Set.Items[p.most-1])
			break
		}
		out.Set.Items = append(out.Set.Items, x)
	}
	return out, nil
}

// page takes MaxResults and NextToken, which exclude ids.
func (p *params) page(ids bool) page {
	most := p.num("MaxResults")
	x := page{p.str("NextToken"), int(min(most, maxPage))}
	if most != 0 && ids {
		p.fail("InvalidParameterCombination", "MaxResults cannot be combined with resource IDs")
	}
	if most == 0 {
		x.most = maxPage
	}
	if ids {
		x.most = maxParams // all that were named
	}
	return x
}

// askedVolumes takes which volumes a request is about: those of its ids, or all of the
// caller's, in pages. They can be read after [request.describe].
func (q *request) askedVolumes() (iter.Seq2[*control.Volume, error], page) {
	var ids []catalog.VolumeID
	for _, s := range q.list("VolumeId") {
		ids = append(ids, q.parseVolume(s))
	}
	p := q.page(len(ids) > 0)
	if len(ids) == 0 {
		after := q.parseVolume(p.token)
		return func(yield func(*control.Volume, error) bool) { q.listing.Volumes(machine.VolumeActive, after)(yield) }, p
	}
	return func(yield func(*control.Volume, error) bool) {
		for _, id := range ids {
			v, err := q.listing.Volume(id.String())
			if err == nil && v.State == machine.VolumeRecoverable {
				err = apiError("InvalidVolume.NotFound", "The volume '"+id.String()+"' does not exist.")
			}
			if !yield(v, err) || err != nil {
				return
			}
		}
	}, p
}

// volumeFilters are the filters of DescribeVolumes.
var volumeFilters = filters[*volumeItem]{
	"attachment.attach-time": func(v *volumeItem) []string {
		return each(v.Attachments, func(a *attachmentItem) string { return *a.AttachTime })
	},
	"attachment.delete-on-termination": func(v *volumeItem) []string {
		return each(v.Attachments, func(a *attachmentItem) string { return yesNo(a.DeleteOnTermination) })
	},
	"attachment.device": func(v *volumeItem) []string {
		return each(v.Attachments, func(a *attachmentItem) string { return a.Device })
	},
	"attachment.instance-id": func(v *volumeItem) []string {
		return each(v.Attachments, func(a *attachmentItem) string { return a.InstanceID })
	},
	"attachment.status": func(v *volumeItem) []string {
		return each(v.Attachments, func(a *attachmentItem) string { return a.Status })
	},
	"availability-zone":    func(v *volumeItem) []string { return []string{v.Zone} },
	"availability-zone-id": func(v *volumeItem) []string { return []string{v.ZoneID} },
	"create-time":          func(v *volumeItem) []string { return []string{*v.CreateTime} },
	"encrypted":            func(v *volumeItem) []string { return []string{yesNo(v.Encrypted)} },
	"multi-attach-enabled": func(v *volumeItem) []string { return []string{yesNo(v.MultiAttach)} },
	"size":                 func(v *volumeItem) []string { return []string{number(v.Size)} },
	"snapshot-id":          func(v *volumeItem) []string { return []string{v.SnapshotID} },
	"status":               func(v *volumeItem) []string { return []string{v.Status} },
	"tag-key":              func(v *volumeItem) []string { return keys(v.Tags) },
	tagged:                 func(v *volumeItem) []string { return pairs(v.Tags) },
	"volume-id":            func(v *volumeItem) []string { return []string{v.VolumeID} },
	"volume-type":          func(v *volumeItem) []string { return []string{v.VolumeType} },
}

func describeVolumes(q *request) (result, error) {
	from, page := q.askedVolumes()
	keep := volumeFilters.read(q.params)
	q.flag("IncludeManagedResources") // none are
	if err := q.describe(); err != nil {
		return nil, err
	}
	return fill(page, "volumeSet", from, q.volume, keep, func(v *volumeItem) string { return v.VolumeID })
}
