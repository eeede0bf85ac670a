package audit

import (
	"context"
	"crypto/tls"
	"net/http"
	"slices"
	"strings"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/internal/forwarded"
	"github.com/cairn-storage/cairn/store"
)

// Recorder keeps calls. Its methods may be called concurrently.
type Recorder interface {
	// Record takes a call that has ended and is not answered yet, and keeps no reference to it.
	// If the call has changed something, Record returns when that is written down durably, or
	// after two seconds, or at once while the store is known to be away. The end of ctx does
	// not keep a call from being recorded.
	Record(ctx context.Context, c *Call)

	// Watches reports whether the account of a canonical id has a trail that takes data events.
	// It reads memory only: data paths ask it before they make a Call.
	Watches(canonicalID string) bool
}

type recorderKey struct{}

// With returns a context whose calls go to r.
func With(ctx context.Context, r Recorder) context.Context {
	return context.WithValue(ctx, recorderKey{}, r)
}

// From returns the recorder of a context; nil if it has none.
func From(ctx context.Context) Recorder {
	r, _ := ctx.Value(recorderKey{}).(Recorder)
	return r
}

// Call is what a service knows of a call. Only Service and Name are required.
type Call struct {
	Service  string // as in a credential's scope, or [Admin]
	Name     string
	ReadOnly bool
	Data     bool // a data event: not in the history, and only in trails that select it

	Who       *iam.Identity // nil: nobody that is known, unless Caller tells
	Caller    *Caller       // who is known by other means than Cairn's credentials
	AccessKey string        // that an unknown caller has claimed
	InvokedBy string        // the service that calls on Who's behalf

	RequestID string
	Remote    string // host, or host:port
	Agent     string
	Host      string
	TLS       *tls.ConnectionState

	Input, Output, Additional any // see [Describe]; the Output of what only reads is left out
	Resources                 []Resource

	ErrorCode, ErrorMessage string
}

// Admin is the service of the cluster's own API, which the command line uses.
const Admin = "cairn"

// TrailService is the principal as which trails write to their buckets.
const TrailService = "cloudtrail.amazonaws.com"

// Over notes the connection that a request came on, and the access key that it claims.
func (c *Call) Over(r *http.Request) {
	c.Remote, c.Agent, c.Host, c.TLS = r.RemoteAddr, r.UserAgent(), r.Host, forwarded.TLS(r)
	_, credential, _ := strings.Cut(r.Header.Get("Authorization"), "Credential=")
	// Only what looks like an id is kept: people mix up a key's id and its secret.
	if key, _, _ := strings.Cut(credential, "/"); len(key) == 20 && (key[:4] == "AKIA" || key[:4] == "ASIA") {
		c.AccessKey = key
	}
}

// maxResources bounds those of a call.
const maxResources = 32

// Touch notes a resource that the call is about. Its owner, a canonical id or "" for the
// caller's account, gets a record too.
func (c *Call) Touch(arn, owner string) {
	known := func(r Resource) bool { return r.ARN == arn }
	if !strings.HasPrefix(arn, "arn:") || strings.HasSuffix(arn, "/*") && !c.Data ||
		len(c.Resources) == maxResources || slices.ContainsFunc(c.Resources, known) {
		return
	}
	r := Resource{ARN: arn, Type: typeOf(arn)}
	if owner != "" {
		r.Account = iam.AccountID(owner)
	}
	c.Resources = append(c.Resources, r)
}

// Fail notes how a call has ended, for services that have no error codes of AWS's. nil is success.
func (c *Call) Fail(err error) {
	if err == nil {
		return
	}
	code, ok := errorCodes[store.KindOf(err)]
	if !ok {
		code = "InternalFailure"
	}
	c.ErrorCode, c.ErrorMessage = code, err.Error()
}

var errorCodes = map[store.ErrKind]string{
	store.KindDenied: "AccessDenied", store.KindNotFound: "NotFound", store.KindExists: "AlreadyExists",
	store.KindInvalid: "ValidationError", store.KindTooLarge: "LimitExceeded", store.KindNoSpace: "InsufficientCapacity",
	store.KindConflict: "Conflict", store.KindPrecondition: "Conflict", store.KindNotEmpty: "Conflict",
	store.KindUnavailable: "ServiceUnavailable", store.KindTimeout: "ServiceUnavailable",
}

// The types of resources that data events are about.
const (
	TypeObject   = "AWS::S3::Object"
	TypeSnapshot = "AWS::EC2::Snapshot"
	TypeMetric   = "AWS::CloudWatch::Metric"
)

var resourceTypes = map[string]string{
	"iam:user": "AWS::IAM::User", "iam:group": "AWS::IAM::Group", "iam:role": "AWS::IAM::Role", "iam:policy": "AWS::IAM::Policy",
	"iam:instance-profile": "AWS::IAM::InstanceProfile", "iam:mfa": "AWS::IAM::MfaDevice",
	"iam:oidc-provider": "AWS::IAM::OpenIDConnectProvider", "iam:saml-provider": "AWS::IAM::SamlProvider",
	"kms:key": "AWS::KMS::Key", "kms:alias": "AWS::KMS::Alias",
	"ec2:volume": "AWS::EC2::Volume", "ec2:snapshot": TypeSnapshot, "ec2:instance": "AWS::EC2::Instance",
	"elasticfilesystem:file-system": "AWS::EFS::FileSystem", "elasticfilesystem:access-point": "AWS::EFS::AccessPoint",
	"cloudtrail:trail": "AWS::CloudTrail::Trail", "cloudwatch:alarm": "AWS::CloudWatch::Alarm",
}

// typeOf returns CloudFormation's name for what an ARN names; "" if it has none here.
func typeOf(arn string) string {
	parts := strings.SplitN(arn, ":", 7)
	if len(parts) < 6 {
		return ""
	}
	kind, _, nested := strings.Cut(parts[5], "/")
	switch {
	case parts[2] != "s3" || parts[4] != "":
		return resourceTypes[parts[2]+":"+kind]
	case nested:
		return TypeObject
	}
	return "AWS::S3::Bucket"
}

var reading = []string{"Get", "List", "Describe", "Head", "Lookup", "Simulate", "Select", "GenerateDataKey", "GenerateRandom", "Encrypt", "Decrypt", "ReEncrypt"}

// Reads reports whether an operation of AWS's only reads, which its name tells. Those that hand
// out credentials do not count as such.
func Reads(operation string) bool {
	return operation != "GetSessionToken" && operation != "GetFederationToken" &&
		slices.ContainsFunc(reading, func(verb string) bool { return strings.HasPrefix(operation, verb) })
}
