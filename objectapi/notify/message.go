package notify

import (
	"cmp"
	"encoding/json"
	"fmt"
	"strings"

	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/tiering"
)

// service stands for the requester, and for his address, in what the cluster does by itself.
const service = "s3.amazonaws.com"

// event is a notice with all that both forms of its message need.
type event struct {
	*machine.Notice
	id, name, region string
	bucket           *bucket.Bucket
	tiering          tiering.State
}

// messageOf returns the message of a notice: the same one each time. A notice without a rule
// is for EventBridge.
func messageOf(b *bucket.Bucket, region string, n *machine.Notice) (m Message, err error) {
	e := event{Notice: n, name: nameOf(&n.Change), region: region, bucket: b}
	e.id = uuid(fmt.Sprintf("%s %d %d %q %q", b.Name, b.ID, n.Seq, n.Key, n.Rule))
	if e.tiering, err = tiering.Parse(n.Tiering); err != nil {
		return m, err
	}
	m = Message{ID: e.id, Key: b.Name + "/" + n.Key}
	if n.Rule == "" {
		m.Body, err = json.Marshal(e.forBridge())
	} else {
		m.Body, err = json.Marshal(struct{ Records []record }{[]record{e.record()}})
	}
	return m, err
}

// byCluster reports whether no request caused the event.
func (e *event) byCluster() bool { return e.Operation == "" }

func (e *event) requestID() string {
	return cmp.Or(e.Request, strings.ToUpper(strings.ReplaceAll(e.id, "-", "")[:16]))
}

// sequencer has a fixed length, so that it compares rightly however it is padded.
func (e *event) sequencer() string { return fmt.Sprintf("%016X", e.Seq) }

func (e *event) versionID() string {
	if !e.Versioned {
		return ""
	}
	return e.Version.String()
}

// contents returns size and ETag, each only if AWS tells it of such an event.
func (e *event) contents() (size *int64, etag string) {
	switch e.Kind {
	case machine.Removed, machine.Marked, machine.Expired, machine.MarkedExpired:
		return nil, ""
	case machine.TagsSet, machine.TagsDeleted, machine.ACLSet:
		return nil, e.ETag
	}
	return &e.Size, e.ETag
}

// restoredUntil returns when a restored copy expires, or "" if it does not.
func (e *event) restoredUntil(layout string) string {
	if e.tiering.Restore.Expires == 0 {
		return ""
	}
	return e.tiering.Restore.Expires.Std().UTC().Format(layout)
}
