package lifecycle

import (
	"github.com/cairn-storage/cairn/objectapi/class"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/tiering"
)

// Kind is a kind of action. The names are stored, and are labels of metrics.
type Kind string

// The kinds.
const (
	KindExpire       Kind = "expire"        // a version goes for good
	KindAddMarker    Kind = "add-marker"    // the current version gets a delete marker
	KindRemoveMarker Kind = "remove-marker" // a delete marker with nothing behind it goes
	KindTransition   Kind = "transition"    // a version moves to another storage class
	KindTier         Kind = "tier"          // it moves to another tier of INTELLIGENT_TIERING
	KindAbort        Kind = "abort"         // a multipart upload is aborted
)

// Kinds are all of them, in the order in which they are shown.
var Kinds = []Kind{KindExpire, KindAddMarker, KindRemoveMarker, KindTransition, KindTier, KindAbort}

// Action is what is due for a version or an upload.
type Action struct {
	Kind  Kind   `json:"action"`
	Key   string `json:"key"`
	ID    string `json:"id"` // of the version or the upload
	Bytes int64  `json:"bytes"`
	To    string `json:"to,omitempty"`   // the class or tier
	Rule  string `json:"rule,omitempty"` // its id

	version *machine.Version
	newer   int          // as machine.Expiry has it
	tier    tiering.Tier // for KindTier
	upload  machine.UploadID
}

// Logged returns the action's operation in an access log, "" if it has none.
// Source: https://docs.aws.amazon.com/AmazonS3/latest/userguide/lifecycle-and-other-bucket-config.html
func (a *Action) Logged() string {
	switch a.Kind {
	case KindExpire, KindRemoveMarker:
		return "S3.EXPIRE.OBJECT"
	case KindAddMarker:
		return "S3.CREATE.DELETEMARKER"
	case KindAbort:
		return "S3.DELETE.UPLOAD"
	case KindTransition:
		return "S3.TRANSITION" + loggedClasses[a.To] + ".OBJECT"
	}
	return ""
}

// loggedClasses lacks GLACIER, which was the first and has no suffix.
var loggedClasses = map[string]string{
	class.StandardIA: "_SIA", class.OneZoneIA: "_ZIA", class.IntelligentTiering: "_INT", class.GlacierIR: "_GIR", class.DeepArchive: "_GDA",
}
