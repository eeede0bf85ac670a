package notify

import (
	"cmp"
	"net/url"
	"strings"

	"github.com/cairn-storage/cairn/objectapi/machine"
)

// record is an event as queues, topics and functions get it.
// Source: https://docs.aws.amazon.com/AmazonS3/latest/userguide/notification-content-structure.html
type record struct {
	EventVersion      string    `json:"eventVersion"`
	EventSource       string    `json:"eventSource"`
	Region            string    `json:"awsRegion"`
	EventTime         string    `json:"eventTime"`
	EventName         string    `json:"eventName"`
	UserIdentity      principal `json:"userIdentity"`
	RequestParameters fields    `json:"requestParameters"`
	ResponseElements  fields    `json:"responseElements"`
	S3                struct {
		SchemaVersion   string `json:"s3SchemaVersion"`
		ConfigurationID string `json:"configurationId"`
		Bucket          struct {
			Name  string    `json:"name"`
			Owner principal `json:"ownerIdentity"`
			ARN   string    `json:"arn"`
		} `json:"bucket"`
		Object struct {
			Key       string `json:"key"`
			Size      *int64 `json:"size,omitempty"`
			ETag      string `json:"eTag,omitempty"`
			VersionID string `json:"versionId,omitempty"`
			Sequencer string `json:"sequencer"`
		} `json:"object"`
	} `json:"s3"`
	Glacier     map[string]fields `json:"glacierEventData,omitempty"`
	Lifecycle   map[string]fields `json:"lifecycleEventData,omitempty"`
	Tiering     fields            `json:"intelligentTieringEventData,omitempty"`
	Replication fields            `json:"replicationEventData,omitempty"`
}

type principal struct {
	ID string `json:"principalId"`
}

type fields map[string]string

func (e *event) record() record {
	who, from := cmp.Or(e.Requester, "Anonymous"), cmp.Or(e.Address, service)
	if e.byCluster() {
		who = service
	}
	r := record{
		EventVersion: kinds[e.name].version, EventSource: "aws:s3", Region: e.region,
		EventTime: e.At.Std().UTC().Format(timeFormat), EventName: e.name,
		UserIdentity: principal{who}, RequestParameters: fields{"sourceIPAddress": from},
		ResponseElements: fields{"x-amz-request-id": e.requestID(), "x-amz-id-2": e.requestID()},
	}
	r.S3.SchemaVersion, r.S3.ConfigurationID = "1.0", e.Rule
	b, o := &r.S3.Bucket, &r.S3.Object
	b.Name, b.Owner, b.ARN = e.bucket.Name, principal{e.bucket.Owner}, e.bucket.ARN()
	o.Key = strings.ReplaceAll(url.QueryEscape(e.Key), "%2F", "/")
	o.Size, o.ETag = e.contents()
	o.VersionID, o.Sequencer = e.versionID(), e.sequencer()
	e.addData(&r)
	return r
}

// addData adds what only some kinds of events have.
func (e *event) addData(r *record) {
	switch e.Kind {
	case machine.Restored:
		data := fields{"lifecycleRestoreStorageClass": e.StorageClass}
		if until := e.restoredUntil(timeFormat); until != "" {
			data["lifecycleRestorationExpiryTime"] = until
		}
		r.Glacier = map[string]fields{"restoreEventData": data}
	case machine.Transitioned:
		r.Lifecycle = map[string]fields{"transitionEventData": {"destinationStorageClass": e.StorageClass}}
	case machine.Tiered:
		r.Tiering = fields{"destinationAccessTier": e.tiering.Tier.String()}
	}
	r.Replication = fields{}
	for _, d := range e.Details {
		r.Replication[d.Name] = d.Value
	}
}
