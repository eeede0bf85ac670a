package console

import (
	"cmp"
	"iter"
	"net/http"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/policy"
)

// A page that lists users or keys, or a form that creates a bucket, is about no one resource yet. The
// console then has IAM decide samples of the requests that the user could make there.

// namedKinds are the actions that create what the user names, with how the last field of its ARN begins.
var namedKinds = map[string]string{
	"s3:CreateBucket":  "",
	"iam:CreateUser":   "user/",
	"iam:CreateGroup":  "group/",
	"iam:CreateRole":   "role/",
	"iam:CreatePolicy": "policy/",
}

// could reports whether the user's own policies allow an action on some sample. It needs no quorum.
func (v *visit) could(action string) bool {
	for resource := range v.samples(action) {
		keys := &openKeys{action: action}
		allowed := v.who.Decide(&iam.Request{Action: action, Resource: resource, Keys: keys, Origin: v.origin()}).Allowed()
		if (allowed || keys.tested) && !v.taken(action, resource) {
			return true
		}
	}
	return false
}

// openKeys notes whether a decision tests a condition key that the user and the connection leave open.
type openKeys struct {
	action string
	tested bool
}

// signingKeys are the condition keys of S3 that a request has without asking for anything.
var signingKeys = []string{"s3:resourceaccount", "s3:tlsversion", "s3:authtype", "s3:signatureversion", "s3:signatureage", "s3:x-amz-content-sha256"}

// Values implements [policy.Context].
func (k *openKeys) Values(key string) []string {
	family, _, _ := strings.Cut(key, "/")
	open := !iam.GlobalKey(key) || slices.Contains([]string{"aws:resourceaccount", "aws:resourcetag", "aws:requesttag", "aws:tagkeys"}, family)
	if k.action == "s3:CreateBucket" { // the form sends no tags, ACL or location
		open = slices.Contains(signingKeys, key)
	}
	k.tested = k.tested || open
	return nil
}

// samples returns resources for an action: any one, one for each pattern of the user's policies, and
// one for each two patterns of which one limits the other.
func (v *visit) samples(action string) iter.Seq[string] {
	p := cmp.Or(v.who.Principal, &iam.Principal{})
	service, _, _ := strings.Cut(action, ":")
	kind, named := namedKinds[action]
	prefix := ""
	if named && kind == "" {
		prefix = bucketARN("")
	} else if named {
		prefix = "arn:aws:iam::" + v.who.AccountID() + ":" + kind
	}
	patternsOf := func(layers ...[]iam.Source) (patterns []string) {
		for _, s := range statements(action, layers...) {
			for _, resource := range s.Resources {
				arn := strings.SplitN(v.substitute(resource), ":", 6)
				switch {
				case len(arn) < 6 || !policy.Match(arn[2], service) || action == "s3:ListAllMyBuckets":
				case named:
					patterns = append(patterns, strings.TrimPrefix(arn[5], kind))
				default:
					patterns = append(patterns, strings.Join(arn, ":"))
				}
			}
		}
		return patterns
	}
	own, limits := patternsOf(p.Policies), patternsOf(p.Boundary, p.SessionPolicies)
	fill := func(pattern, text string) string { return strings.NewReplacer("*", text, "?", "x").Replace(pattern) }
	return func(yield func(string) bool) {
		try := func(name string) bool { return named && !fitsName(kind, name) || yield(prefix+name) }
		switch {
		case named && !try("new-name"), action == "s3:ListAllMyBuckets" && !try(bucketARN("*")), !named && !try("*"):
			return
		}
		for _, pattern := range slices.Concat(own, limits) {
			if !try(fill(pattern, "x")) {
				return
			}
			for _, limit := range limits {
				if named && !try(fill(pattern, fill(limit, "x"))) {
					return
				}
			}
		}
	}
}

// fitsName reports whether a form takes a name. Those of IAM have no path.
func fitsName(kind, name string) bool {
	if kind != "" {
		return !strings.ContainsAny(name, ":/")
	}
	return strings.Trim(name, "abcdefghijklmnopqrstuvwxyz0123456789.-") == ""
}

// taken reports whether a policy allows only one name for something new, and that is known to exist.
func (v *visit) taken(action, resource string) bool {
	if action == "iam:CreateUser" {
		return resource == v.who.ARN()
	}
	name := strings.TrimPrefix(resource, bucketARN(""))
	p := cmp.Or(v.who.Principal, &iam.Principal{})
	names := func(s policy.Outline) bool {
		return slices.ContainsFunc(s.Resources, func(named string) bool { return v.substitute(named) == resource })
	}
	if action != "s3:CreateBucket" || !slices.ContainsFunc(statements(action, p.Policies, p.Boundary, p.SessionPolicies), names) {
		return false
	}
	_, err := v.S3.HeadBucket(v.ctx, &s3.HeadBucketInput{Bucket: &name})
	return err == nil || statusOf(err) == http.StatusForbidden
}

// tests reports whether the user's policies make an action depend on a condition key that has one of some prefixes.
func (v *visit) tests(action string, prefixes ...string) bool {
	p := cmp.Or(v.who.Principal, &iam.Principal{})
	for _, s := range statements(action, p.Policies, p.Boundary, p.SessionPolicies) {
		for _, key := range s.Keys {
			if slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(key, prefix) }) {
				return true
			}
		}
	}
	return false
}
