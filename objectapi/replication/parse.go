package replication

import (
	"cmp"
	"fmt"
	"regexp"
	"strings"

	"github.com/cairn-storage/cairn/objectapi/class"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/objectapi/s3xml"
)

// The limits of a configuration are those of AWS.
const (
	maxRules        = 1000
	maxDestinations = 28
	maxID           = 255
	// thresholdMinutes is the only time that Replication Time Control knows.
	thresholdMinutes = 15
)

// Address is a bucket that replicas go to.
type Address struct {
	Target string // the name of a registered store; empty: this cluster
	Bucket string
}

var arnForm = regexp.MustCompile(`^arn:(?:aws:s3:::|cairn:s3:::([\w.-]{1,64})/)([\w.-]{3,63})$`)

// ParseARN reads arn:aws:s3:::BUCKET, a bucket of this cluster, or arn:cairn:s3:::TARGET/BUCKET,
// one of another store.
func ParseARN(arn string) (Address, bool) {
	m := arnForm.FindStringSubmatch(arn)
	if m == nil {
		return Address{}, false
	}
	return Address{Target: m[1], Bucket: m[2]}, true
}

// Parse reads a ReplicationConfiguration and refuses one that no bucket could have. Errors are
// [s3err.Error]s. A rule without an id gets one.
func Parse(doc []byte) (*Config, error) {
	c := &Config{}
	if err := s3xml.Unmarshal(doc, "ReplicationConfiguration", c); err != nil {
		return nil, err
	}
	switch {
	case len(c.Rules) == 0 || c.Role == "":
		return nil, s3err.New(s3err.MalformedXML)
	case !strings.HasPrefix(c.Role, "arn:"):
		return nil, s3err.Msg(s3err.InvalidArgument, "Invalid ARN").With("ArgumentName", "Role")
	case len(c.Rules) > maxRules:
		return nil, invalid("A configuration can have at most %d rules.", maxRules)
	case len(c.Destinations()) > maxDestinations:
		return nil, invalid("A configuration can have at most %d destinations.", maxDestinations)
	}
	for i := range c.Rules {
		r := &c.Rules[i]
		r.ID = cmp.Or(r.ID, fmt.Sprintf("unnamed-%d", i+1))
		if err := cmp.Or(r.checkForm(), r.checkSchema(), r.checkFilter(), r.checkDestination()); err != nil {
			return nil, err
		}
		for j := range i {
			if err := r.checkAgainst(&c.Rules[j]); err != nil {
				return nil, err
			}
		}
	}
	c.walkNumbers = c.numberWalks()
	return c, nil
}

func invalid(format string, args ...any) error {
	return s3err.Msg(s3err.InvalidRequest, fmt.Sprintf(format, args...))
}

func (r *Rule) checkForm() error {
	switches := []*Switch{{r.Status}, r.Existing, r.Markers, r.selection().KMS, r.selection().ReplicaModifications}
	if t := r.Destination.Time; t != nil {
		switches = append(switches, &t.Switch)
	}
	if m := r.Destination.Metrics; m != nil {
		switches = append(switches, &m.Switch)
	}
	for _, s := range switches {
		if s != nil && s.Status != enabled && s.Status != disabled {
			return s3err.New(s3err.MalformedXML)
		}
	}
	if len(r.ID) > maxID {
		return s3err.Msg(s3err.InvalidArgument, "The ID of a rule can have at most 255 characters.").With("ArgumentName", "ID")
	}
	return nil
}

// checkSchema refuses a mixture of the two schemas.
func (r *Rule) checkSchema() error {
	v2 := r.Filter != nil
	switch {
	case v2 && r.Prefix != nil:
		return s3err.New(s3err.MalformedXML)
	case v2 && r.Markers == nil:
		return invalid("DeleteMarkerReplication must be specified for this version of Cross Region Replication configuration schema.")
	case !v2 && (r.Markers != nil || r.priority() != 0):
		return invalid("DeleteMarkerReplication and Priority cannot be used in a rule without a Filter.")
	case r.priority() < 0:
		return invalid("The Priority of a rule cannot be negative.")
	}
	return nil
}

func (r *Rule) checkFilter() error {
	if f := r.Filter; f != nil && (f.And != nil && (f.Prefix != nil || f.Tag != nil) || f.Prefix != nil && f.Tag != nil) {
		return s3err.New(s3err.MalformedXML)
	}
	tags := r.tags()
	switch {
	case len(r.prefix()) > machine.MaxKey || len(tags) > machine.MaxTags:
		return invalid("The filter of the rule %s cannot match any object: its prefix is too long, or it has too many tags.", r.ID)
	case len(tags) > 0 && r.Markers.on():
		return invalid("Delete marker replication is not supported if any Tag filter is specified.")
	}
	seen := map[string]bool{}
	for _, t := range tags {
		if t.Key == "" || seen[t.Key] {
			return invalid("The tags of a filter must have distinct, non-empty keys.")
		}
		seen[t.Key] = true
	}
	return nil
}

func (r *Rule) checkDestination() error {
	d := &r.Destination
	_, isARN := ParseARN(d.Bucket)
	_, isClass := class.Of(d.StorageClass)
	hasKey := d.Encryption != nil && d.Encryption.KeyID != ""
	switch {
	case !isARN:
		return s3err.Msg(s3err.InvalidArgument, "Invalid ARN. A destination is arn:aws:s3:::BUCKET or arn:cairn:s3:::TARGET/BUCKET.").
			With("ArgumentName", "Bucket").With("ArgumentValue", d.Bucket)
	case d.StorageClass != "" && !isClass:
		return s3err.New(s3err.InvalidStorageClass)
	case d.Translation != nil && d.Translation.Owner != "Destination":
		return s3err.New(s3err.MalformedXML)
	case d.Translation != nil && d.Account == "":
		return invalid("Account must be specified when the Owner in AccessControlTranslation has a value.")
	case r.selection().KMS.on() && !hasKey:
		return invalid("ReplicaKmsKeyID must be specified if SseKmsEncryptedObjects tag is present.")
	case hasKey && r.selection().KMS == nil:
		return invalid("SseKmsEncryptedObjects must be specified if EncryptionConfiguration is present.")
	case r.timed() && (d.Metrics == nil || !d.Metrics.on()):
		return invalid("Replication Time Control needs Metrics to be enabled.")
	case d.Time != nil && (d.Time.Time == nil || d.Time.Time.Minutes != thresholdMinutes),
		d.Metrics != nil && d.Metrics.Threshold != nil && d.Metrics.Threshold.Minutes != thresholdMinutes:
		return s3err.Msg(s3err.InvalidArgument, "The replication time and the event threshold can only be 15 minutes.").With("ArgumentName", "Minutes")
	}
	return nil
}

// checkAgainst refuses two rules of which it would not be clear which holds.
func (r *Rule) checkAgainst(o *Rule) error {
	v2 := r.Filter != nil
	switch {
	case r.ID == o.ID:
		return s3err.Msg(s3err.InvalidArgument, "Rule Id must be unique").With("ArgumentName", "ID").With("ArgumentValue", r.ID)
	case v2 != (o.Filter != nil):
		return invalid("Either all rules have a Filter, or none has.")
	case v2 && r.priority() == o.priority():
		return invalid("Found duplicate priority %d.", r.priority())
	case !v2 && r.Destination.Bucket != o.Destination.Bucket:
		return invalid("Rules without a Filter must all have the same destination.")
	case !v2 && (strings.HasPrefix(r.prefix(), o.prefix()) || strings.HasPrefix(o.prefix(), r.prefix())):
		return invalid("Found overlapping prefixes '%s' and '%s'.", o.prefix(), r.prefix())
	}
	return nil
}
