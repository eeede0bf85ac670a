// Package keysource finds the access key of a client, such as a mount or a mapped volume, in the
// settings of AWS's tools or in a cluster's directory, and renews it.
package keysource

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/smithy-go"

	"github.com/cairn-storage/cairn/account/iam/sigv4"
	"github.com/cairn-storage/cairn/internal/awsconfig"
	"github.com/cairn-storage/cairn/internal/cmderr"
	"github.com/cairn-storage/cairn/store"
)

const (
	// DefaultRegion is that of a cluster whose settings name none.
	DefaultRegion = "us-east-1"
	// FileName is that of the root account's key in a cluster's directory.
	FileName = "credentials"
	// SignInTime is what the cluster gets to answer. At a boot it may begin with its client.
	SignInTime = time.Minute
)

// Source gives the current access key. A [sigv4.AccessKey] gives itself.
type Source interface {
	Retrieve(context.Context) (sigv4.AccessKey, error)
}

// Search says where to look for a key. Each field may be empty.
type Search struct {
	Profile string
	Region  string
	Dir     string // of the cluster
}

// Find returns what to sign in with, and for which region. The environment comes
// before AWS_PROFILE and behind --profile, as with AWS's tools. What is in the cluster's
// directory comes before the default profile, which may well be for another cloud.
func (f Search) Find(ctx context.Context) (key Source, region string, err error) {
	env, err := config.NewEnvConfig()
	if err != nil {
		return nil, "", err
	}
	region = cmp.Or(f.Region, env.Region, DefaultRegion)
	if f.Profile == "" && env.Credentials.HasKeys() {
		return keyOf(env.Credentials), region, nil
	}
	if f.Profile != "" || env.WebIdentityTokenFilePath == "" {
		profile := cmp.Or(f.Profile, env.SharedConfigProfile)
		if profile == "" && f.Dir != "" {
			c, err := ReadFile(filepath.Join(f.Dir, FileName))
			if !errors.Is(err, os.ErrNotExist) {
				return c, region, err
			}
		}
		if err := CheckProfile(ctx, &env, cmp.Or(profile, "default")); err != nil {
			return nil, "", err
		}
	}
	r := &renewing{now: time.Now, load: func(ctx context.Context) (aws.Credentials, error) { return Load(ctx, f.Profile, region) }}
	ctx, cancel := context.WithTimeout(ctx, SignInTime)
	defer cancel()
	return r, region, r.renewLocked(ctx)
}

// Resume is Find for a process that replaces one which had a key. That key stands in for a source
// that is gone.
func (f Search) Resume(ctx context.Context, had sigv4.AccessKey) Source {
	key, _, err := f.Find(ctx)
	if r, ok := key.(*renewing); ok && err != nil { // it tries again later
		r.last = aws.Credentials{AccessKeyID: had.ID, SecretAccessKey: had.Secret, SessionToken: had.Token}
	} else if err != nil {
		return had
	}
	return key
}

func keyOf(c aws.Credentials) sigv4.AccessKey {
	return sigv4.AccessKey{ID: c.AccessKeyID, Secret: c.SecretAccessKey, Token: c.SessionToken}
}

// CheckProfile refuses a profile that leads to no credentials. AWS's chain would go on to look for
// an EC2 instance.
func CheckProfile(ctx context.Context, env *config.EnvConfig, profile string) error {
	shared, err := config.LoadSharedConfigProfile(ctx, profile, func(o *config.LoadSharedConfigOptions) {
		if env.SharedCredentialsFile != "" {
			o.CredentialsFiles = []string{env.SharedCredentialsFile}
		}
		if env.SharedConfigFile != "" {
			o.ConfigFiles = []string{env.SharedConfigFile}
		}
	})
	if err != nil && !errors.As(err, new(config.SharedConfigProfileNotExistError)) {
		return cmderr.Usagef("read profile %q of ~/.aws: %w", profile, err)
	}
	if !shared.Credentials.HasKeys() && shared.RoleARN == "" && shared.CredentialProcess == "" {
		return cmderr.Usagef("no access key in profile %q of ~/.aws/credentials: create one with `aws iam create-access-key`, or set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY", profile)
	}
	return nil
}

// Load gets credentials as AWS's tools do, from the settings as they are now.
func Load(ctx context.Context, profile, region string) (aws.Credentials, error) {
	client := awshttp.NewBuildableClient().WithTransportOptions(func(t *http.Transport) { t.Proxy, t.DisableKeepAlives = notToAWS, true })
	cfg, err := awsconfig.Load(ctx, config.WithSharedConfigProfile(profile), config.WithRegion(region), config.WithHTTPClient(client))
	if err != nil {
		return aws.Credentials{}, err
	}
	creds, err := cfg.Credentials.Retrieve(ctx)
	if issuer, ok := errors.AsType[*awsconfig.IssuerError](err); ok {
		err = issuer.Err // callers tell a refusal from an outage by the response
	}
	return creds, err
}

// notToAWS keeps a token from being sent to Amazon, as it is where no address is set.
func notToAWS(r *http.Request) (*url.URL, error) {
	if strings.HasSuffix(r.URL.Hostname(), ".amazonaws.com") {
		return nil, errors.New("roles must be assumed at the cluster: set AWS_ENDPOINT_URL, or endpoint_url in the profile, to its S3 endpoint")
	}
	return http.ProxyFromEnvironment(r)
}

const (
	// renewAhead is how long before their end credentials are renewed: a mount signs in more often.
	renewAhead = 5 * time.Minute
	// renewEvery is the least time between two renewals, and renewTime what one gets.
	renewEvery = 10 * time.Second
	renewTime  = 5 * time.Second
)

// renewing are credentials that are got again before they end. Those of a file are read again, so
// that whoever keeps it can replace them.
type renewing struct {
	load func(context.Context) (aws.Credentials, error)
	now  func() time.Time

	mu     sync.Mutex // held during a renewal, so that there is one
	last   aws.Credentials
	next   time.Time // of a renewal; zero: never
	failed error     // of the last one
}

// Retrieve implements [Source]. If there are no new credentials it gives the old ones, and
// the cluster says whether they hold. Only if they are over and nobody has refused new ones is the
// error [store.KindUnavailable]: a mount then waits, and loses nothing.
func (r *renewing) Retrieve(ctx context.Context) (sigv4.AccessKey, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !r.next.IsZero() && !r.now().Before(r.next) {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), renewTime)
		defer cancel()
		r.failed = r.renewLocked(ctx)
	}
	if store.Is(r.failed, store.KindUnavailable) && r.last.CanExpire && !r.now().Before(r.last.Expires) {
		return sigv4.AccessKey{}, r.failed
	}
	return keyOf(r.last), nil
}

// renewLocked gets credentials. Its times are of the wall clock, which goes on while a machine sleeps.
func (r *renewing) renewLocked(ctx context.Context) error {
	c, err := r.load(ctx)
	r.next = r.now().Round(0).Add(renewEvery)
	if err != nil {
		kind := store.KindUnavailable
		var answer *awshttp.ResponseError
		if errors.As(err, new(smithy.APIError)) && errors.As(err, &answer) && answer.HTTPStatusCode() < 500 && answer.HTTPStatusCode() != http.StatusTooManyRequests {
			kind = store.KindDenied
		}
		return &store.Error{Op: "get credentials", Kind: kind, Err: err, Hint: "test the credentials with `aws sts get-caller-identity`"}
	}
	r.last = c
	switch due := c.Expires.Add(-renewAhead); {
	case c.CanExpire && due.After(r.next):
		r.next = due
	case !c.CanExpire && !strings.HasPrefix(c.Source, "SharedConfigCredentials"):
		r.next = time.Time{}
	}
	return nil
}

// ReadFile reads the key that a cluster has written to its directory.
func ReadFile(path string) (c sigv4.AccessKey, err error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return c, err
	}
	for line := range strings.Lines(string(text)) {
		k, v, _ := strings.Cut(line, "=")
		switch strings.TrimSpace(k) {
		case "aws_access_key_id":
			c.ID = strings.TrimSpace(v)
		case "aws_secret_access_key":
			c.Secret = strings.TrimSpace(v)
		}
	}
	if c.ID == "" || c.Secret == "" {
		return c, &store.Error{
			Op: "read credentials", Kind: store.KindCorrupt, Resource: path,
			Hint: "remove the file to generate new root keys at the next start",
		}
	}
	return c, nil
}
