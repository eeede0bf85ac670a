package trail

import (
	"encoding/binary"
	"fmt"
	"strings"
	"time"

	"github.com/cairn-storage/cairn/account/audit"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/table"
)

// Trail is what a trail is set to. It is stored as JSON.
type Trail struct {
	ID    string `json:"id"` // random, never used again
	Name  string `json:"name"`
	Owner string `json:"owner"` // canonical id
	Destination

	Validation   bool               `json:"validation,omitempty"`
	GlobalEvents bool               `json:"global_events,omitempty"` // those of IAM and STS
	MultiRegion  bool               `json:"multi_region,omitempty"`  // a cluster is one region, so every trail has all
	Selectors    []Selector         `json:"selectors,omitempty"`     // none of either kind: all management events
	Advanced     []AdvancedSelector `json:"advanced,omitempty"`
	Tags         map[string]string  `json:"tags,omitempty"`

	Logging bool      `json:"logging,omitempty"`
	Started time.Time `json:"started,omitzero"`
	Stopped time.Time `json:"stopped,omitzero"`
	// Deleted is set while what the trail has recorded is still being delivered.
	Deleted time.Time `json:"deleted,omitzero"`
}

// Destination is where a trail's objects go.
type Destination struct {
	Bucket string `json:"bucket"`
	Prefix string `json:"prefix,omitempty"`
	KeyID  string `json:"key,omitempty"` // of KMS, for the log files
}

// Account returns the number of the trail's account.
func (t *Trail) Account() string { return iam.AccountID(t.Owner) }

// ARN returns the trail's.
func (t *Trail) ARN(region string) string {
	return "arn:aws:cloudtrail:" + region + ":" + t.Account() + ":trail/" + t.Name
}

// Start turns logging on.
func (t *Trail) Start(now time.Time) {
	if !t.Logging {
		t.Logging, t.Started = true, now
	}
}

// Stop turns logging off.
func (t *Trail) Stop(now time.Time) {
	if t.Logging {
		t.Logging, t.Stopped = false, now
	}
}

// Delete stops the trail for good. It goes when it has delivered what it has.
func (t *Trail) Delete(now time.Time) {
	if t.Deleted.IsZero() {
		t.Deleted = now
		t.Stop(now)
	}
}

// lastWords is for how long a trail that was stopped takes calls of CloudTrail. So it has the one
// that stopped it, whose record is made afterwards.
const lastWords = 5 * time.Second

// Takes reports whether a record that is made now belongs into the trail.
func (t *Trail) Takes(r *audit.Record, now time.Time) bool {
	switch {
	case !t.Logging && (r.Source != audit.TrailService || now.Sub(t.Stopped) > lastWords):
		return false
	case !t.GlobalEvents && (r.Source == "iam.amazonaws.com" || r.Source == "sts.amazonaws.com"):
		return false
	}
	return t.selects(r)
}

// The classes of a queue, in the order in which they are delivered.
const (
	management = 'a'
	data       = 'b'
)

func (t *Trail) queueKey() []byte   { return []byte("q" + t.ID) }
func (t *Trail) stateKey() []byte   { return []byte("s" + t.ID) }
func (t *Trail) pendingKey() []byte { return []byte("p" + t.ID) }

func (t *Trail) queueKeyAt(class byte, at time.Time) []byte {
	return binary.BigEndian.AppendUint64(append(t.queueKey(), class), uint64(at.UnixNano()))
}

// Row returns the row that puts an encoded record into the trail's queue.
func (t *Trail) Row(r *audit.Record, at time.Time, encoded []byte) table.Row {
	class := byte(data)
	if r.Management {
		class = management
	}
	return table.Row{Key: append(t.queueKeyAt(class, at), r.ID[len(r.ID)-8:]...), Value: encoded}
}

// timeOfRow returns when the record of a key in a queue was made.
func timeOfRow(key []byte) time.Time {
	return time.Unix(0, int64(binary.BigEndian.Uint64(key[len(key)-16:]))).UTC().Truncate(time.Second)
}

// The folders of an account in a bucket.
const (
	logFolder    = "CloudTrail"
	digestFolder = "CloudTrail-Digest"
)

func (t *Trail) folder(name string) string {
	return strings.TrimPrefix(t.Prefix+"/AWSLogs/"+t.Account()+"/"+name+"/", "/")
}

// logKey names a log file (CT-3).
func (t *Trail) logKey(region string, at time.Time, unique string) string {
	return fmt.Sprintf("%s%s/%s/%s_CloudTrail_%s_%s_%s.json.gz",
		t.folder(logFolder), region, at.Format("2006/01/02"), t.Account(), region, at.Format("20060102T1504Z"), unique)
}

// digestKey names a digest (CT-5).
func (t *Trail) digestKey(region string, end time.Time) string {
	return fmt.Sprintf("%s%s/%s/%s_CloudTrail-Digest_%s_%s_%s_%s.json.gz",
		t.folder(digestFolder), region, end.Format("2006/01/02"), t.Account(), region, t.Name, region, end.Format("20060102T150405Z"))
}
