package ec2

import (
	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/machine"
)

// attachmentItem is an attachment on the wire.
type attachmentItem struct {
	VolumeID            string  `xml:"volumeId"`
	InstanceID          string  `xml:"instanceId"`
	Device              string  `xml:"device"`
	Status              string  `xml:"status"`
	AttachTime          *string `xml:"attachTime"`
	DeleteOnTermination bool    `xml:"deleteOnTermination"`
}

func attachmentOf(id catalog.VolumeID, a *machine.Attachment, status string) attachmentItem {
	return attachmentItem{id.String(), a.Host, a.Device, status, stamp(a.At), a.DeleteOnTermination}
}

// attachment is the answer of AttachVolume and DetachVolume.
type attachment struct {
	head
	attachmentItem
}

func attachVolume(q *request) (result, error) {
	id := q.volumeID("VolumeId")
	x := &machine.Attach{Host: q.need("InstanceId"), Device: q.need("Device")}
	if err := q.ready(); err != nil {
		return nil, err
	}
	v, err := q.volumes.Attach(q.caller, id.String(), x)
	if err != nil {
		return nil, err
	}
	for _, a := range v.Attachments {
		if a.Host == x.Host {
			return &attachment{attachmentItem: attachmentOf(id, &a, "attached")}, nil
		}
	}
	return nil, apiError("IncorrectState", "The volume '"+id.String()+"' was detached during the request.")
}

func detachVolume(q *request) (result, error) {
	id, host, force := q.volumeID("VolumeId"), q.str("InstanceId"), q.flag("Force")
	q.str("Device") // the instance says it all
	if err := q.ready(); err != nil {
		return nil, err
	}
	was, err := q.volumes.Detach(q.caller, id.String(), host, force)
	if err != nil {
		return nil, err
	}
	return &attachment{attachmentItem: attachmentOf(id, was, "detached")}, nil
}
