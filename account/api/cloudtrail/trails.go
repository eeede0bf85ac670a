package cloudtrail

import (
	"crypto/rand"
	"errors"
	"regexp"
	"slices"
	"strings"

	"github.com/cairn-storage/cairn/account/api/access"
	"github.com/cairn-storage/cairn/account/api/access/query"
	"github.com/cairn-storage/cairn/account/audit"
	"github.com/cairn-storage/cairn/account/audit/trail"
	"github.com/cairn-storage/cairn/internal/s3client"
)

// maxTrails is AWS's limit for an account. As many again may be deleted and still deliver.
const maxTrails = 5

// settings are the parameters of CreateTrail and UpdateTrail. nil leaves one as it is.
type settings struct {
	Name string `valid:"required"`

	S3BucketName, S3KeyPrefix, KmsKeyId                                     *string
	IncludeGlobalServiceEvents, IsMultiRegionTrail, EnableLogFileValidation *bool

	// These are refused.
	SnsTopicName, CloudWatchLogsLogGroupArn, CloudWatchLogsRoleArn string
	IsOrganizationTrail                                            bool
}

var (
	bucketName = regexp.MustCompile(`^[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]$`)
	keyPrefix  = regexp.MustCompile(`^([\w!*'()=+@,.-]+(/[\w!*'()=+@,.-]+)*)?$`)
	keyID      = regexp.MustCompile(`^[\w:/-]{0,350}$`)
)

func set[T any](to *T, given *T) {
	if given != nil {
		*to = *given
	}
}

func (in *settings) apply(t *trail.Trail) error {
	set(&t.Bucket, in.S3BucketName)
	set(&t.Prefix, in.S3KeyPrefix)
	set(&t.KeyID, in.KmsKeyId)
	set(&t.GlobalEvents, in.IncludeGlobalServiceEvents)
	set(&t.MultiRegion, in.IsMultiRegionTrail)
	set(&t.Validation, in.EnableLogFileValidation)
	switch {
	case in.SnsTopicName != "":
		return refuse("UnsupportedOperation", "Cairn does not support SNS topics. To be notified of new log files, configure event notifications on the bucket.")
	case in.CloudWatchLogsLogGroupArn+in.CloudWatchLogsRoleArn != "" || in.IsOrganizationTrail:
		return refuse("UnsupportedOperation", "Cairn does not support CloudWatch Logs or organizations.")
	case !bucketName.MatchString(t.Bucket):
		return refuse("InvalidS3BucketName", "%.80q is not the name of a bucket.", t.Bucket)
	case len(t.Prefix) > 200 || !keyPrefix.MatchString(t.Prefix):
		return refuse("InvalidS3Prefix", "A prefix has up to 200 letters, digits and !*'()=+@,.-_ with single slashes between them.")
	case !keyID.MatchString(t.KeyID):
		return refuse("InvalidKmsKeyId", "Specify the key by its ID, its ARN or an alias.")
	case t.MultiRegion && !t.GlobalEvents:
		return refuse("InvalidParameterCombination", "Multi-Region trail must include global service events.")
	}
	return nil
}

// probe refuses a destination that does not take the trail's objects.
func (s *Service) probe(q *access.Request, t *trail.Trail) error {
	err := s.deliverer.Load().Probe(q.Context(), t)
	e, refused := errors.AsType[*s3client.Error](err)
	switch {
	case !refused || s3client.Temporary(err):
		return err
	case e.Code == "NoSuchBucket":
		return refuse("S3BucketDoesNotExist", "S3 bucket %s does not exist.", t.Bucket)
	case t.KeyID != "" && (strings.HasPrefix(e.Code, "KMS.") || strings.Contains(e.Message, "kms:")):
		return refuse("InsufficientEncryptionPolicy", "The key %s must exist, be enabled, and allow kms:GenerateDataKey to the service %s.", t.KeyID, audit.TrailService)
	}
	return refuse("InsufficientS3BucketPolicy", "Incorrect S3 bucket policy is detected for bucket: %s. It must allow the service %s s3:PutObject on %s*.",
		t.Bucket, audit.TrailService, "arn:aws:s3:::"+t.Bucket+"/"+strings.TrimPrefix(t.Prefix+"/AWSLogs/"+t.Account()+"/", "/"))
}

// summary is what CreateTrail and UpdateTrail answer.
type summary struct {
	Name, TrailARN, S3BucketName, S3KeyPrefix, KmsKeyId                                           string
	IncludeGlobalServiceEvents, IsMultiRegionTrail, LogFileValidationEnabled, IsOrganizationTrail bool
}

type description struct {
	summary
	HomeRegion                                   string
	HasCustomEventSelectors, HasInsightSelectors bool
}

func (s *Service) describe(t *trail.Trail) *description {
	return &description{
		summary: summary{
			Name: t.Name, TrailARN: t.ARN(s.cfg.Region), S3BucketName: t.Bucket, S3KeyPrefix: t.Prefix, KmsKeyId: t.KeyID,
			IncludeGlobalServiceEvents: t.GlobalEvents, IsMultiRegionTrail: t.MultiRegion, LogFileValidationEnabled: t.Validation,
		},
		HomeRegion: s.cfg.Region, HasCustomEventSelectors: len(t.Selectors)+len(t.Advanced) > 0,
	}
}

type createInput struct {
	settings
	TagsList []tag
}

func (s *Service) createTrail(q *access.Request, in *createInput) (*summary, error) {
	t := &trail.Trail{ID: rand.Text()[:16], Name: in.Name, Owner: q.Who.CanonicalID, GlobalEvents: true}
	err := checkName(in.Name)
	if err == nil {
		err = s.authorizeOn(q, q.Operation, t, requestTags(in.TagsList))
	}
	if err == nil && len(in.TagsList) > 0 {
		err = s.authorizeOn(q, "AddTags", t, requestTags(in.TagsList))
	}
	if err == nil {
		err = addTags(t, in.TagsList)
	}
	if err == nil {
		err = in.apply(t)
	}
	if err != nil {
		return nil, err
	}
	add := func(all []trail.Trail) ([]trail.Trail, error) {
		live := slices.DeleteFunc(slices.Clone(all), func(t trail.Trail) bool { return !t.Deleted.IsZero() })
		switch {
		case indexOf(all, t.Name) >= 0:
			return nil, refuse("TrailAlreadyExists", "Trail %s already exists for customer: %s", t.Name, t.Account())
		case len(live) >= maxTrails || len(all) >= 2*maxTrails:
			return nil, refuse("MaximumNumberOfTrailsExceeded", "An account can have at most %d trails, and the same number of deleted trails that are still delivering.", maxTrails)
		}
		return append(all, *t), nil
	}
	all, err := s.trails.Read(q.Context(), t.Account())
	if err == nil {
		_, err = add(all) // before the probe leaves its mark
	}
	if err == nil {
		err = s.probe(q, t)
	}
	if err == nil {
		err = s.trails.Change(q.Context(), t.Account(), add)
	}
	return &s.describe(t).summary, err
}

func (s *Service) updateTrail(q *access.Request, in *settings) (out *summary, err error) {
	err = s.change(q, in.Name, noKeys, func(t *trail.Trail) error {
		before := t.Destination
		err := in.apply(t)
		if err == nil && t.Destination != before {
			err = s.probe(q, t)
		}
		out = &s.describe(t).summary
		return err
	})
	return out, err
}

type nameInput struct {
	Name string `valid:"required"`
}

func (s *Service) deleteTrail(q *access.Request, in *nameInput) (*query.None, error) {
	return nil, s.change(q, in.Name, noKeys, func(t *trail.Trail) error {
		t.Delete(s.cfg.Now())
		return nil
	})
}

type trailOutput struct{ Trail *description }

func (s *Service) getTrail(q *access.Request, in *nameInput) (*trailOutput, error) {
	t, err := s.find(q, in.Name, noKeys())
	if err != nil {
		return nil, err
	}
	return &trailOutput{s.describe(t)}, nil
}

func (s *Service) all(q *access.Request) ([]trail.Trail, error) {
	if err := authorize(q); err != nil {
		return nil, err
	}
	return s.trails.Read(q.Context(), q.Who.AccountID())
}

type describeInput struct {
	Names []string `json:"trailNameList"`
}

type describeOutput struct {
	Trails []*description `json:"trailList"`
}

func (s *Service) describeTrails(q *access.Request, in *describeInput) (*describeOutput, error) {
	all, err := s.all(q)
	out := &describeOutput{}
	for i := range all {
		if d := s.describe(&all[i]); len(in.Names) == 0 || slices.Contains(in.Names, d.Name) || slices.Contains(in.Names, d.TrailARN) {
			out.Trails = append(out.Trails, d)
		}
	}
	return out, err
}

type trailInfo struct{ TrailARN, Name, HomeRegion string }

type listOutput struct{ Trails []trailInfo }

func (s *Service) listTrails(q *access.Request, _ *struct{}) (*listOutput, error) {
	all, err := s.all(q)
	out := &listOutput{}
	for _, t := range all {
		out.Trails = append(out.Trails, trailInfo{t.ARN(s.cfg.Region), t.Name, s.cfg.Region})
	}
	return out, err
}
