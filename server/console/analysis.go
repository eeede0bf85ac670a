package console

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/server/console/ui"
)

func explainAccess(v *visit) (*ui.Page, error) {
	q := client.AccessQuery{Principal: strings.TrimSpace(cmp.Or(v.query("as"), v.who.ARN())), Action: strings.TrimSpace(v.query("action")), Resource: v.query("resource")}
	page := &ui.Page{Title: "Access", Tabs: v.tabs(accessTabs)}
	fields := []ui.Field{
		filled(needed("as", "User or role", ""), q.Principal),
		filled(needed("action", "Action", ""), q.Action, "s3:GetObject", "s3:PutObject", "s3:DeleteObject", "s3:ListBucket", "ec2:AttachVolume", "elasticfilesystem:ClientMount"),
		filled(needed("resource", "ARN or s3://BUCKET/KEY", ""), q.Resource),
	}
	var keys []string
	for n := 1; v.r.URL.Query().Has(keyField(n)); n++ {
		key := v.query(keyField(n))
		if key != "" {
			keys = append(keys, key)
		}
	}
	for i, key := range append(slices.Clone(keys), "") {
		fields = append(fields, filled(line(keyField(i+1), fmt.Sprint("Condition key ", i+1, ", as NAME=VALUE"), ""), key))
	}
	question := ui.Card{Title: "Test a request without making it", Body: ui.Filter("Explain", fields...)}
	page.Body = question
	if q.Action == "" {
		return page, nil
	}
	if path, ok := strings.CutPrefix(q.Resource, "s3://"); ok {
		q.Resource = "arn:aws:s3:::" + path
	}
	if !strings.Contains(q.Principal, ":") && !strings.Contains(q.Principal, ".amazonaws.com") && q.Principal != "anonymous" {
		q.Principal = "arn:aws:iam::" + v.who.AccountID() + ":user/" + q.Principal
	}
	page.Body = []any{question, v.cards(card{title: "Decision", load: func() (any, error) { return v.evaluate(q, keys) }})}
	return page, nil
}

// decision shows the verdict. It is not "Allowed" if keys are unknown, or if the user comes from a
// real denial.
func decision(x *client.AccessExplanation, wasDenied bool) any {
	unknown := "Policies test " + strings.Join(x.DependsOn, ", ") + ", so the result depends on the request's values. Enter them as condition keys."
	switch {
	case !x.Allowed:
		return []any{ui.Verdict(ui.Bad, "Denied", ui.Prose(x.Reason)), when[any](len(x.DependsOn) > 0, ui.P(unknown))}
	case len(x.DependsOn) > 0:
		return ui.Verdict(ui.Warning, "Depends on the request", unknown)
	case wasDenied:
		return ui.Verdict(ui.Warning, "Not explained", "The policies do not deny this action now. They have changed, or the request needed something else. "+
			"For example, S3 denies a missing object to a user who may not list the bucket.")
	}
	return ui.Verdict(ui.Good, "Allowed", ui.Prose(x.Reason))
}

// evaluate asks the analyzer, which decides with the code of the real request. The admin API
// answers this for every user of the console, within that user's permissions.
func (v *visit) evaluate(q client.AccessQuery, keys []string) (any, error) {
	q.ConditionKeys = map[string][]string{}
	var flags []string
	for _, key := range keys {
		name, value, ok := strings.Cut(key, "=")
		if !ok || !strings.Contains(name, ":") {
			return nil, invalid("%q is not a condition key. Write NAME=VALUE, such as s3:prefix=home/.", key)
		}
		name = strings.TrimSpace(name)
		q.ConditionKeys[name] = append(q.ConditionKeys[name], value)
		flags = append(flags, "--key", name+"="+value)
	}
	x, err := v.Admin.ExplainAccess(v.ctx, q)
	if err != nil {
		return nil, err
	}
	table := ui.NewTable("No policy takes part.", "Policy", "Statement", "Effect", "Why")
	for _, p := range x.Policies {
		for _, s := range p.Statements {
			effect := any(ui.Badge("", "does not apply"))
			if s.Applies {
				effect = ui.Badge(cmp.Or(when(s.Effect == "Deny", ui.Bad), ui.Good), s.Effect)
			}
			table.Add([]any{p.Name, ui.Muted(p.Kind)}, strings.TrimSpace(fmt.Sprint(s.Number, " ", s.Sid)), effect, ui.Prose(s.Reason))
		}
	}
	command := ui.Command(sh("cairn iam explain", flag("--as", q.Principal), q.Action, q.Resource, flags))
	return []any{decision(x, v.query("denied") != ""), ui.List(x.Notes), when[any](len(x.Policies) > 0, table), when[any](v.operator, command)}, nil
}

func showPublic(v *visit) (*ui.Page, error) {
	c := card{title: "Buckets with a public policy", load: v.publicBuckets}
	if v.operator {
		c = card{title: "Reachable from outside their account", load: v.findings}
	}
	return &ui.Page{Title: "Access", Tabs: v.tabs(accessTabs), Body: v.cards(c)}, nil
}

func (v *visit) findings() (any, error) {
	report, err := v.Admin.AnalyzeAccess(v.ctx, "", "")
	if err != nil {
		return nil, err
	}
	table := ui.NewTable("None, among "+ui.Counted(report.Examined, "resource")+".", "Resource", "Who", "May", "Through")
	shown, next := paginate(v, report.Findings)
	for _, f := range shown {
		who := any(ui.Code(f.Principal))
		if f.Public {
			who = ui.Badge(cmp.Or(when(f.BlockedBy != "", ui.Warning), ui.Bad), "anyone")
		}
		table.Add([]any{ui.Code(f.Resource), ui.Muted("Account " + f.Account)}, []any{who, ui.Muted(strings.Join(f.Conditions, ", "))},
			strings.Join(f.Actions, ", "), []any{f.Via, when(f.BlockedBy != "", ui.Muted("Blocked by "+f.BlockedBy))})
	}
	var caveats []string
	for _, c := range report.Caveats[:min(len(report.Caveats), pageRows)] {
		caveats = append(caveats, c.Resource+": "+c.Text)
	}
	return []any{table, next, when(caveats != nil, ui.More("What was not analyzed", ui.List(caveats))), ui.Command("cairn iam analyze")}, nil
}

func (v *visit) publicBuckets() (any, error) {
	out, err := v.S3.ListBuckets(v.ctx, &s3.ListBucketsInput{MaxBuckets: aws.Int32(pageRows), ContinuationToken: optional(v.query("next"))})
	if err != nil {
		return nil, err
	}
	table := ui.NewTable("None, among "+ui.Counted(len(out.Buckets), "bucket")+".", "Bucket", "Policy")
	for _, b := range out.Buckets {
		name := link(*b.Name, bucketURL(*b.Name)+"/settings")
		if status, err := v.S3.GetBucketPolicyStatus(v.ctx, &s3.GetBucketPolicyStatusInput{Bucket: b.Name}); err == nil && aws.ToBool(status.PolicyStatus.IsPublic) {
			table.Add(name, ui.Badge(ui.Bad, "public"))
		} else if unless(err, "NoSuchBucketPolicy") != nil {
			table.Add(name, v.explain(err))
		}
	}
	return []any{table, v.nextPage(aws.ToString(out.ContinuationToken)), ui.Muted("ACLs are not examined here. An operator’s analysis covers them.")}, nil
}
