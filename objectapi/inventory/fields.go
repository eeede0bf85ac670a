package inventory

import (
	"encoding/base64"
	"encoding/json"
	"time"

	"github.com/cairn-storage/cairn/objectapi/acl"
	"github.com/cairn-storage/cairn/objectapi/authz"
	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/calendar"
	"github.com/cairn-storage/cairn/objectapi/checksum"
	"github.com/cairn-storage/cairn/objectapi/class"
	"github.com/cairn-storage/cairn/objectapi/lifecycle"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/sse"
	"github.com/cairn-storage/cairn/objectapi/tiering"
)

// versionID is empty for the null version, as at AWS.
func versionID(e entry) string {
	if !e.Versioned {
		return ""
	}
	return e.ID().String()
}

func retainUntil(e entry) time.Time {
	if e.Retention.Mode == machine.NoRetention {
		return time.Time{}
	}
	return e.Retention.Until.Std()
}

func legalHold(e entry) string {
	if e.Hold == machine.NoHold && e.bucket.Has(bucket.FieldLock) {
		return machine.HoldOff.String()
	}
	return e.Hold.String()
}

var tierNames = map[tiering.Tier]string{
	tiering.Frequent: "FREQUENT", tiering.Infrequent: "INFREQUENT", tiering.ArchiveInstant: "ARCHIVE_INSTANT_ACCESS",
	tiering.Archive: "ARCHIVE", tiering.DeepArchive: "DEEP_ARCHIVE",
}

func accessTier(e entry) (string, error) {
	if e.StorageClass != class.IntelligentTiering {
		return "", nil
	}
	state, err := tiering.Parse(e.Tiering)
	return tierNames[state.Tier], err
}

func checksumAlgorithm(e entry) string {
	if e.Checksum.Algorithm == checksum.None {
		return ""
	}
	return e.Checksum.Algorithm.String()
}

func referenceDate(e entry) (time.Time, error) {
	if e.StorageClass != class.IntelligentTiering {
		return time.Time{}, nil
	}
	state, err := tiering.Parse(e.Tiering)
	return state.LastAccess(&e.Record), err
}

// expirationDate is the date of x-amz-expiration, which only current versions have.
func expirationDate(e entry) (time.Time, error) {
	rules, err := lifecycle.Setting.Of(e.bucket)
	if rules == nil || !e.Latest {
		return time.Time{}, err
	}
	return rules.Expiry(e.Key, &e.Record, calendar.Real).At, nil
}

var encryptionNames = map[sse.Mode]string{sse.None: "NOT-SSE", sse.S3: "SSE-S3", sse.KMS: "SSE-KMS", sse.Customer: "SSE-C"}

func encryptionStatus(e entry) (string, error) {
	info, err := sse.Describe(e.Encryption)
	return encryptionNames[info.Mode], err
}

func bucketKeyStatus(e entry) (string, error) {
	info, err := sse.Describe(e.Encryption)
	if info.BucketKey {
		return "ENABLED", err
	}
	return "DISABLED", err
}

func owner(e entry) string { return authz.OwnerOf(e.bucket, e.Owner) }

// accessControlList is JSON in base64.
// Source: https://docs.aws.amazon.com/AmazonS3/latest/userguide/objectacl.html
func accessControlList(e entry) (string, error) {
	stored := e.ACL
	if !authz.HasACLs(e.bucket) {
		stored = nil
	}
	list, err := acl.Decode(stored, owner(e))
	if err != nil {
		return "", err
	}
	grants := []map[string]string{}
	for _, g := range list {
		grant := map[string]string{"type": "CanonicalUser", "canonicalId": g.ID}
		if g.Group != 0 {
			grant = map[string]string{"type": "Group", "uri": g.Group.URI()}
		}
		grant["permission"] = g.Permission.Name()
		grants = append(grants, grant)
	}
	doc, err := json.Marshal(map[string]any{"version": "2022-11-10", "status": "AVAILABLE", "grants": grants})
	return base64.StdEncoding.EncodeToString(doc), err
}
