package manage

import (
	"slices"
	"strings"

	"github.com/cairn-storage/cairn/account/caller"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/analyzer"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/internal/clustertime"
)

// Analysis has the operations that analyze and explain access. Only the caller's own policies hide
// anything there. If a resource's policy could, its owner could hide an exposure from the operators.
type Analysis struct{ Analyzer *analyzer.Analyzer }

// Findings returns who outside an account can reach its resources, or one of them. It reduces the
// findings whose source the caller may not read to whether they are public and blocked.
func (h *Analysis) Findings(c *caller.Caller, account, arn string) (*analyzer.Report, error) {
	owner, err := listedAccount(c, h.Analyzer.IAM, account, "iam:GetAccountAuthorizationDetails")
	if err != nil {
		return nil, err
	}
	report, err := h.Analyzer.Analyze(c.Context(), owner, arn)
	if err != nil {
		return nil, err
	}
	for i, f := range report.Findings {
		if !h.readsSharing(c, f.Resource, strings.HasPrefix(f.Via, "ACL ") || strings.HasPrefix(f.Via, "grant ")) {
			report.Findings[i].Access = analyzer.Access{
				Principal: "(hidden)", Public: f.Public, Via: "a rule that you may not read", Actions: []string{}, Blocked: f.Blocked,
			}
		}
	}
	return report, nil
}

// Explain decides a query. It has the statements of the resource's policy if the caller may read that.
func (h *Analysis) Explain(c *caller.Caller, q client.AccessQuery) (*analyzer.Explanation, error) {
	c.Performs("iam:SimulatePrincipalPolicy")
	if err := c.Proceed(); err != nil {
		return nil, err
	}
	if c.Who == nil {
		return h.Analyzer.Explain(c.Context(), q, clustertime.Now())
	}
	x, err := h.Analyzer.ExplainTo(c.Context(), analyzer.Asker{Who: c.Who, Origin: c.Origin, Access: c.Access}, q)
	if err != nil {
		return nil, err
	}
	ofResource := func(p client.PolicyEvaluation) bool { return iam.Layer(p.Kind) == iam.LayerResource }
	if slices.ContainsFunc(x.Policies, ofResource) && !h.readsSharing(c, q.Resource, false) {
		x.Policies = slices.DeleteFunc(x.Policies, ofResource)
		x.Notes = append(x.Notes, "The statements of the resource's policy are not shown, because you may not read that policy.")
	}
	return x, nil
}

// sharingActions read the policy of each service's resources, and their ACLs or grants.
var sharingActions = map[string][2]string{
	"s3": {"GetBucketPolicy", "GetBucketAcl"}, "kms": {"GetKeyPolicy", "ListGrants"}, "iam": {"GetRole"},
	"elasticfilesystem": {"DescribeFileSystemPolicy"}, "ec2": {"DescribeSnapshotAttribute"},
}

// readsSharing reports whether the caller may read a resource's policy, or with grants its ACL or
// grants, or could but for that policy. The answer is no for a resource that cannot be read now.
func (h *Analysis) readsSharing(c *caller.Caller, arn string, grants bool) bool {
	fields := strings.SplitN(arn, ":", 6)
	if c.Who == nil || c.Who.Root() || len(fields) < 6 {
		return true
	}
	service := fields[2]
	action := sharingActions[service][0]
	if grants {
		action = sharingActions[service][1]
	}
	if service == "s3" {
		arn, _, _ = strings.Cut(arn, "/")
	}
	x, err := h.Analyzer.ExplainAs(c.Context(), c.Access.Acting, c.Origin, client.AccessQuery{Action: service + ":" + action, Resource: arn})
	return err == nil && c.Reaches(x.Owner) && (x.Allowed || x.AllowedByOwnPolicies)
}
