package admin

import (
	"slices"
	"strings"

	"github.com/cairn-storage/cairn/account/audit"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/analyzer"
	"github.com/cairn-storage/cairn/blockapi/permit"
	"github.com/cairn-storage/cairn/objectapi/authz"
	"github.com/cairn-storage/cairn/store"
)

// mayReadPolicy refuses a caller to whom the AWS API would not show the policy or the sharing of a
// resource. It leaves no trace in the audit.
func (c *check) mayReadPolicy(arn string) error {
	return c.mayReadAccess(arn, "s3:GetBucketPolicy", "kms:GetKeyPolicy")
}

// mayReadAccess is mayReadPolicy with the actions that it needs on a bucket and on a key.
func (c *check) mayReadAccess(arn, bucketAction, keyAction string) error {
	fields := strings.SplitN(arn, ":", 6)
	if len(fields) < 6 {
		return nil
	}
	quiet := *c
	quiet.call = &audit.Call{}
	first, rest, _ := strings.Cut(fields[5], "/")
	switch fields[2] {
	case "s3":
		b, err := c.bucket(first)
		if err != nil {
			return err
		}
		return quiet.askS3(authz.Question{Bucket: b, Action: bucketAction})
	case "kms":
		k, err := c.s.cfg.Keys.Get(c.ctx, rest)
		if err != nil {
			return err
		}
		return quiet.onKMSKey(&k, keyAction, nil)
	case "elasticfilesystem":
		files, err := c.s.filesystems()
		if err != nil {
			return err
		}
		f, err := files.Find(c.ctx, rest)
		if err != nil {
			return err
		}
		return quiet.askEFS(f, "", efs+"DescribeFileSystemPolicy")
	case "ec2":
		volumes, err := c.s.volumes()
		if err != nil {
			return err
		}
		snapshot, err := permit.Find(c.ctx, volumes, c.s.cfg.Region, arn)
		if err != nil {
			return err
		}
		return quiet.askEC2("ec2:DescribeSnapshotAttribute", snapshot)
	}
	role, err := c.s.cfg.IAM.ByARN(c.ctx, arn)
	if err != nil {
		return err
	}
	return quiet.ask(role.AsResource("iam:GetRole"))
}

// hides reports whether an error of mayReadPolicy means "no", and returns any other. A resource that
// was deleted meanwhile is hidden too.
func hides(err error) (bool, error) {
	if store.Is(err, store.KindDenied) || store.Is(err, store.KindNotFound) {
		return true, nil
	}
	return false, err
}

// hideFindings takes out of a report what the caller may not read. If that includes findings, a
// caveat says so.
func (c *check) hideFindings(report *analyzer.Report) error {
	findings := []analyzer.Finding{}
	for _, f := range report.Findings {
		var refused error
		if strings.HasPrefix(f.Via, "ACL ") || strings.HasPrefix(f.Via, "grant ") {
			refused = c.mayReadAccess(f.Resource, "s3:GetBucketAcl", "kms:ListGrants")
		} else {
			refused = c.mayReadPolicy(f.Resource)
		}
		hidden, err := hides(refused)
		if err != nil {
			return err
		}
		if !hidden {
			findings = append(findings, f)
		}
	}
	caveats := []analyzer.Caveat{}
	if len(findings) < len(report.Findings) {
		caveats = append(caveats, analyzer.Caveat{
			Resource: analyzer.HiddenResources, Text: "some findings are hidden, because you may not read the policies, ACLs or grants of their resources",
		})
	}
	for _, caveat := range report.Caveats {
		hidden, err := hides(c.mayReadPolicy(caveat.Resource))
		if err != nil {
			return err
		}
		if !hidden {
			caveats = append(caveats, caveat)
		}
	}
	report.Findings = findings
	report.Caveats = caveats
	return nil
}

// hideResourcePolicy takes the statements of the resource's policy out of an explanation if the caller
// may not read that policy.
func (c *check) hideResourcePolicy(x *analyzer.Explanation, arn string) error {
	ofResource := func(p analyzer.Policy) bool { return p.Kind == iam.LayerResource }
	if !slices.ContainsFunc(x.Policies, ofResource) {
		return nil
	}
	hidden, err := hides(c.mayReadPolicy(arn))
	if hidden {
		x.Policies = slices.DeleteFunc(x.Policies, ofResource)
		x.Notes = append(x.Notes, "The statements of the resource's policy are not shown, because you may not read that policy.")
	}
	return err
}
