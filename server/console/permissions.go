package console

import (
	"cmp"
	"net/http"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/analyzer"
	"github.com/cairn-storage/cairn/account/iam/policy"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/internal/clustertime"
	"github.com/cairn-storage/cairn/server/console/backend"
	"github.com/cairn-storage/cairn/server/console/ui"
	"github.com/cairn-storage/cairn/store"
)

// origin is that of the console's calls, which have the browser's connection but not its headers.
func (v *visit) origin() *iam.Origin {
	from := iam.OriginOf(v.r, v.console.cfg.Region, clustertime.Now())
	from.UserAgent = backend.UserAgent
	from.Referer = ""
	return from
}

// decide returns the decision that a request would get, with the resource's policy, or nil if that is
// not known. keys are NAME=VALUE.
func (v *visit) decide(action, resource string, keys ...string) *analyzer.Explanation {
	a := v.console.analyzer.Load()
	if a == nil {
		return nil
	}
	q := client.AccessQuery{Principal: v.who.ARN(), Action: action, Resource: resource, ConditionKeys: map[string][]string{}}
	for _, key := range keys {
		name, value, ok := strings.Cut(key, "=")
		if ok {
			q.ConditionKeys[name] = []string{value}
		}
	}
	asker := analyzer.Asker{Who: v.who, Origin: v.origin(), Access: iam.AdminAccess{Acting: v.who}}
	x, err := a.ExplainTo(v.ctx, asker, q)
	if store.Is(err, store.KindNotFound) { // it is yet to be created, so it has no policy
		x, err = (&analyzer.Analyzer{IAM: a.IAM, Region: a.Region}).ExplainTo(v.ctx, asker, q)
	}
	if err != nil || len(x.DependsOn) > 0 {
		return nil
	}
	return x
}

// foresee returns the denial that a request is sure to get, or nil. It permits nothing: the API decides.
func (v *visit) foresee(action, resource string, keys ...string) error {
	x := v.decide(action, resource, keys...)
	if x == nil || x.Allowed {
		return nil
	}
	return withKeys(&refusal{http.StatusForbidden, ui.Sentence(x.Reason)}, keys...)
}

func (v *visit) may(action, resource string, keys ...string) bool {
	return v.foresee(action, resource, keys...) == nil
}

func bucketARN(bucket string) string { return "arn:aws:s3:::" + bucket }

// versionActions are the actions that have another name for a version.
var versionActions = map[string]string{
	"s3:GetObject": "s3:GetObjectVersion", "s3:DeleteObject": "s3:DeleteObjectVersion",
	"s3:GetObjectTagging": "s3:GetObjectVersionTagging", "s3:PutObjectTagging": "s3:PutObjectVersionTagging",
}

// needs is [visit.foresee] for actions on the object.
func (o object) needs(actions ...string) error {
	for _, action := range actions {
		if o.version != "" {
			action = cmp.Or(versionActions[action], action)
		}
		err := o.foresee(action, bucketARN(o.bucket)+"/"+o.key, when(o.version != "", "s3:VersionId="+o.version))
		if err != nil {
			return err
		}
	}
	return nil
}

// surely reports whether an action on the object is known to be allowed.
func (o object) surely(action string) bool {
	x := o.decide(action, bucketARN(o.bucket)+"/"+o.key, when(o.version != "", "s3:VersionId="+o.version))
	return x != nil && x.Allowed
}

// statements returns those that cover an action.
func statements(action string, layers ...[]iam.Source) (found []policy.Outline) {
	covers := func(pattern string) bool { return policy.Match(strings.ToLower(pattern), strings.ToLower(action)) }
	for _, source := range slices.Concat(layers...) {
		for _, s := range source.Policy.Outlines() {
			if slices.ContainsFunc(s.Actions, covers) != s.NotAction {
				found = append(found, s)
			}
		}
	}
	return found
}

var policyVariable = regexp.MustCompile(`\$\{[^}]+\}`)

// substitute fills in the variables of a policy's text. One without a value becomes a wildcard.
func (v *visit) substitute(text string) string {
	keys := v.who.Keys(&iam.Request{Origin: v.origin()})
	return policyVariable.ReplaceAllStringFunc(text, func(variable string) string {
		values := keys.Values(strings.ToLower(strings.Trim(variable, "${}")))
		if len(values) != 1 {
			return "*"
		}
		return values[0]
	})
}

// namedKeys returns the patterns of keys and prefixes for which the user's own policies may allow an
// action in a bucket.
func (v *visit) namedKeys(bucket, action string) (patterns []string) {
	p := cmp.Or(v.who.Principal, &iam.Principal{})
	for _, s := range statements(action, p.Policies, p.SessionPolicies) {
		if s.Effect != policy.Allow {
			continue
		}
		for _, resource := range s.Resources {
			name, key, ok := strings.Cut(v.substitute(resource), "/")
			if ok && policy.Match(name, bucketARN(bucket)) {
				patterns = append(patterns, key)
			}
		}
		for _, c := range s.Conditions {
			for _, prefix := range when(strings.EqualFold(c.Key, "s3:prefix"), c.Values) {
				patterns = append(patterns, v.substitute(prefix))
			}
		}
	}
	return patterns
}

// mayInFolder reports whether an action is allowed on some objects of a folder, such as its *.jpg.
func (v *visit) mayInFolder(bucket, folder, action string) bool {
	names := []string{"*"}
	for _, pattern := range v.namedKeys(bucket, action) {
		_, name := path.Split(pattern)
		names = append(names, cmp.Or(name, "*"))
	}
	return slices.ContainsFunc(names, func(name string) bool { return v.may(action, bucketARN(bucket)+"/"+folder+name) })
}

func (v *visit) mayList(bucket, folder string) bool {
	return v.may("s3:ListBucket", bucketARN(bucket), listingKeys(folder, "/", pageRows)...)
}

// ownFolders returns the folders below one that the user's policies name and let the user list.
func (v *visit) ownFolders(bucket, below string) (folders []string) {
	for _, pattern := range slices.Concat(v.namedKeys(bucket, "s3:ListBucket"), v.namedKeys(bucket, "s3:GetObject")) {
		literal := pattern[:strings.IndexAny(pattern+"*", "*?")]
		folder := strings.TrimSuffix(literal, "/") + "/"
		if literal != "" && folder != below && strings.HasPrefix(folder, below) && v.mayList(bucket, folder) {
			folders = append(folders, folder)
		}
	}
	slices.Sort(folders)
	return slices.Compact(folders)
}
