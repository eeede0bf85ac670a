package notify

import (
	"time"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/objectapi/machine"
)

// bridgeEvent is an event as EventBridge hands it out.
// Source: https://docs.aws.amazon.com/AmazonS3/latest/userguide/ev-events.html
type bridgeEvent struct {
	Version   string   `json:"version"`
	ID        string   `json:"id"`
	Type      string   `json:"detail-type"`
	Source    string   `json:"source"`
	Account   string   `json:"account"`
	Time      string   `json:"time"`
	Region    string   `json:"region"`
	Resources []string `json:"resources"`
	Detail    detail   `json:"detail"`
}

type detail struct {
	Version string `json:"version"`
	Bucket  fields `json:"bucket"`
	Object  struct {
		Key       string `json:"key"`
		Size      *int64 `json:"size,omitempty"`
		ETag      string `json:"etag,omitempty"`
		VersionID string `json:"version-id,omitempty"`
		Sequencer string `json:"sequencer"`
	} `json:"object"`
	RequestID     string `json:"request-id"`
	Requester     string `json:"requester"`
	Address       string `json:"source-ip-address,omitempty"`
	Reason        string `json:"reason,omitempty"`
	DeletionType  string `json:"deletion-type,omitempty"`
	RestoreExpiry string `json:"restore-expiry-time,omitempty"`
	SourceClass   string `json:"source-storage-class,omitempty"`
	NewClass      string `json:"destination-storage-class,omitempty"`
	NewTier       string `json:"destination-access-tier,omitempty"`
}

func (e *event) forBridge() bridgeEvent {
	return bridgeEvent{
		Version: "0", ID: e.id, Type: kinds[e.name].detailType, Source: "aws.s3", Account: iam.AccountID(e.bucket.Owner),
		Time: e.At.Std().UTC().Format(time.RFC3339), Region: e.region, Resources: []string{e.bucket.ARN()}, Detail: e.detail(),
	}
}

func (e *event) detail() detail {
	d := detail{
		Version: "0", Bucket: fields{"name": e.bucket.Name},
		RequestID: e.requestID(), Requester: "anonymous", Address: e.Address, Reason: kinds[e.name].reason,
	}
	if e.byCluster() {
		d.Requester = service
	} else if e.Requester != "" {
		d.Requester = iam.AccountID(e.Requester)
	}
	o := &d.Object
	o.Key, o.VersionID, o.Sequencer = e.Key, e.versionID(), e.sequencer()
	o.Size, o.ETag = e.contents()
	switch e.Kind {
	case machine.Removed, machine.Expired:
		d.DeletionType = "Permanently Deleted"
	case machine.Marked, machine.MarkedExpired:
		d.DeletionType = "Delete Marker Created"
	case machine.RestoreBegun:
		d.SourceClass = e.StorageClass
	case machine.Restored:
		d.SourceClass, d.RestoreExpiry = e.StorageClass, e.restoredUntil(time.RFC3339)
	case machine.Transitioned:
		d.NewClass = e.StorageClass
	case machine.Tiered:
		d.NewTier = e.tiering.Tier.String()
	}
	return d
}
