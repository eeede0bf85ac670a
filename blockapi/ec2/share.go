package ec2

import (
	"maps"
	"slices"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/control"
	"github.com/cairn-storage/cairn/blockapi/machine"
)

const permission = "createVolumePermission"

// permissionItem is who may make volumes of a snapshot: a user or a group.
type permissionItem struct {
	UserID string `xml:"userId,omitempty"`
	Group  string `xml:"group,omitempty"`
}

// snapshotAttribute is the answer of DescribeSnapshotAttribute: the one that was
// asked for.
type snapshotAttribute struct {
	head
	SnapshotID   string               `xml:"snapshotId"`
	Permissions  *set[permissionItem] `xml:"createVolumePermission"`
	ProductCodes *set[struct{}]       `xml:"productCodes"`
}

func describeSnapshotAttribute(q *request) (result, error) {
	id, name := q.snapshotID("SnapshotId"), q.oneOf("Attribute", permission, "productCodes")
	if err := q.ready(); err != nil {
		return nil, err
	}
	s, err := q.volumes.SnapshotAttribute(q.caller, id.String())
	if err != nil {
		return nil, err
	}
	x := &snapshotAttribute{SnapshotID: id.String()}
	if name != permission {
		x.ProductCodes = &set[struct{}]{}
		return x, nil
	}
	x.Permissions = &set[permissionItem]{}
	if s.Public {
		x.Permissions.add(permissionItem{Group: catalog.Everyone})
	}
	if s.Owner == q.who {
		for _, u := range s.Users {
			x.Permissions.add(permissionItem{UserID: iam.AccountID(u)})
		}
	}
	return x, nil
}

// modifySnapshotAttribute takes both forms of the request: lists to add and to
// remove, or one list and what to do with it.
func modifySnapshotAttribute(q *request) (result, error) {
	id := q.snapshotID("SnapshotId")
	if a := q.str("Attribute"); a != "" && a != permission {
		q.fail("InvalidParameterValue", "Only %s can be modified.", permission)
	}
	add, remove := q.permissions("CreateVolumePermission.Add"), q.permissions("CreateVolumePermission.Remove")
	var listed []permissionItem
	for _, user := range q.list("UserId") {
		listed = append(listed, permissionItem{UserID: user})
	}
	for _, group := range q.list("UserGroup") {
		listed = append(listed, permissionItem{Group: group})
	}
	if len(listed) > 0 {
		if q.oneOf("OperationType", "add", "remove") == "add" {
			add = append(add, listed...)
		} else {
			remove = append(remove, listed...)
		}
	}
	if len(add)+len(remove) == 0 {
		q.fail("MissingParameter", "The request must name users or a group to add or to remove")
	}
	if err := q.ready(); err != nil {
		return nil, err
	}
	keys := sharingKeys("add", add)
	maps.Copy(keys, sharingKeys("remove", remove))
	return &done{Return: true}, q.volumes.Share(q.caller, id.String(), keys, func() (x *machine.ShareSnapshot, err error) {
		x = &machine.ShareSnapshot{}
		if x.Add, err = q.share(x, add, true); err == nil {
			x.Remove, err = q.share(x, remove, false)
		}
		return x, err
	})
}

func (p *params) permissions(name string) (who []permissionItem) {
	p.each(name, func(p *params) { who = append(who, permissionItem{p.str("UserId"), p.str("Group")}) })
	return who
}

// sharingKeys returns the condition keys that say whom a request adds or removes.
func sharingKeys(verb string, who []permissionItem) iam.Keys {
	keys := iam.Keys{}
	for _, w := range who {
		for key, value := range map[string]string{"ec2:" + verb + "/userid": w.UserID, "ec2:" + verb + "/group": w.Group} {
			if value != "" {
				keys[key] = append(keys[key], value)
			}
		}
	}
	return keys
}

// share returns the canonical ids of accounts; the group of all sets Public.
func (q *request) share(x *machine.ShareSnapshot, who []permissionItem, yes bool) (ids []string, err error) {
	for _, w := range who {
		switch w.Group {
		case catalog.Everyone:
			x.Public = &yes
		case "":
		default:
			return nil, apiError("InvalidParameterValue", "The only group is "+catalog.Everyone+".")
		}
		if w.UserID == "" {
			continue
		}
		id, err := q.canonical(w.UserID)
		if err != nil {
			return nil, err
		}
		ids = append(ids, id)
	}
	return ids, nil
}

func resetSnapshotAttribute(q *request) (result, error) {
	id := q.snapshotID("SnapshotId")
	q.oneOf("Attribute", permission)
	if err := q.ready(); err != nil {
		return nil, err
	}
	return &done{Return: true}, q.volumes.Unshare(q.caller, id.String())
}

// publicState is the answer about public access to a user's snapshots.
type publicState struct {
	head
	State string `xml:"state"`
}

// publicStates are EC2's names, in the order of control's numbers.
var publicStates = []string{"unblocked", "block-new-sharing", "block-all-sharing"}

func getPublicAccess(q *request) (result, error) {
	if err := q.ready(); err != nil {
		return nil, err
	}
	s, err := q.volumes.PublicSharing(q.caller)
	return &publicState{State: publicStates[s]}, err
}

func (q *request) setPublicAccess(state string) (result, error) {
	if err := q.ready(); err != nil {
		return nil, err
	}
	n := slices.Index(publicStates, state)
	return &publicState{State: state}, q.volumes.SetPublicSharing(q.caller, control.Sharing(n))
}

func enablePublicBlock(q *request) (result, error) {
	return q.setPublicAccess(q.oneOf("State", publicStates[1:]...))
}

func disablePublicBlock(q *request) (result, error) { return q.setPublicAccess("unblocked") }
