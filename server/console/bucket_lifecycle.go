package console

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/internal/clustertime"
	"github.com/cairn-storage/cairn/server/console/ui"
)

func (v *visit) lifecycle() (*s3.GetBucketLifecycleConfigurationOutput, error) {
	out, err := v.S3.GetBucketLifecycleConfiguration(v.ctx, &s3.GetBucketLifecycleConfigurationInput{Bucket: aws.String(v.part("bucket"))})
	return cmp.Or(out, &s3.GetBucketLifecycleConfigurationOutput{}), unless(err, "NoSuchLifecycleConfiguration")
}

// lifecycleStep replaces the rules of a configuration.
func (v *visit) lifecycleStep(now *s3.GetBucketLifecycleConfigurationOutput, rules []types.LifecycleRule, done string) step {
	bucket := v.part("bucket")
	if len(rules) == 0 {
		return step{command: sh("aws s3api delete-bucket-lifecycle", flag("--bucket", bucket)), done: done, run: func() error {
			return failure(v.S3.DeleteBucketLifecycle(v.ctx, &s3.DeleteBucketLifecycleInput{Bucket: &bucket}))
		}}
	}
	request := &s3.PutBucketLifecycleConfigurationInput{
		Bucket: &bucket, LifecycleConfiguration: &types.BucketLifecycleConfiguration{Rules: rules}, TransitionDefaultMinimumObjectSize: now.TransitionDefaultMinimumObjectSize,
	}
	return step{
		command: sh("aws s3api put-bucket-lifecycle-configuration", flag("--bucket", bucket), "--lifecycle-configuration", cliJSON(request.LifecycleConfiguration)),
		done:    done, run: func() error { return failure(v.S3.PutBucketLifecycleConfiguration(v.ctx, request)) },
	}
}

func (v *visit) showLifecycle() (any, error) {
	now, err := v.lifecycle()
	table := ui.NewTable("No rules. A rule deletes old objects, or moves them to a colder class.", "Rule", "Applies to", "Does", "")
	for _, r := range now.Rules {
		id := aws.ToString(r.ID)
		table.Add([]any{id, when(r.Status != "Enabled", ui.Muted("Disabled"))}, lifecycleScope(r), ui.List(lifecycleEffects(r)),
			buttons("the rule "+id, danger("Delete", href(bucketURL(v.part("bucket"))+"/lifecycle/delete", "id", id))))
	}
	return table, err
}

func lifecycleScope(r types.LifecycleRule) any {
	f := cmp.Or(r.Filter, &types.LifecycleRuleFilter{})
	if f.And != nil || f.Tag != nil || f.ObjectSizeGreaterThan != nil || f.ObjectSizeLessThan != nil {
		return ui.Code(cliJSON(f))
	}
	//lint:ignore SA1019 Rules of the older schema have their prefix here.
	return prefixScope(cmp.Or(f.Prefix, r.Prefix))
}

func prefixScope(prefix *string) any {
	if aws.ToString(prefix) == "" {
		return "All objects"
	}
	return ui.Code(*prefix + "*")
}

func lifecycleEffects(r types.LifecycleRule) (effects []string) {
	at := func(days *int32, date *time.Time) string {
		if date != nil {
			return " on " + date.Format(time.DateOnly)
		}
		return " after " + ui.Counted(aws.ToInt32(days), "day")
	}
	for _, t := range r.Transitions {
		effects = append(effects, "moves objects to "+string(t.StorageClass)+at(t.Days, t.Date))
	}
	if e := r.Expiration; e != nil && (e.Days != nil || e.Date != nil) {
		effects = append(effects, "deletes objects"+at(e.Days, e.Date))
	} else if e != nil && aws.ToBool(e.ExpiredObjectDeleteMarker) {
		effects = append(effects, "removes delete markers without versions")
	}
	for _, t := range r.NoncurrentVersionTransitions {
		effects = append(effects, "moves old versions to "+string(t.StorageClass)+at(t.NoncurrentDays, nil))
	}
	if e := r.NoncurrentVersionExpiration; e != nil {
		effects = append(effects, "deletes old versions"+at(e.NoncurrentDays, nil)+when(e.NewerNoncurrentVersions != nil, ", except the newest "+ui.Count(aws.ToInt32(e.NewerNoncurrentVersions))))
	}
	if a := r.AbortIncompleteMultipartUpload; a != nil {
		effects = append(effects, "aborts incomplete uploads"+at(a.DaysAfterInitiation, nil))
	}
	return effects
}

func addLifecycleRule(v *visit) (*action, error) {
	now, err := v.lifecycle()
	return &action{
		title: "Add a lifecycle rule", back: v.toBucketSettings(), name: v.part("bucket"),
		loss: "The rule also applies to the objects that exist. What it deletes cannot be restored, unless the bucket keeps it as an old version.",
		fields: []ui.Field{
			needed("id", "Name of the rule", ""),
			line("prefix", "Prefix", "Such as logs/. Leave it empty for all objects."),
			line("move", "Move objects after this many days", ""),
			choice("class", "To the class", "", ui.Options("STANDARD_IA", "ONEZONE_IA", "INTELLIGENT_TIERING", "GLACIER_IR", "GLACIER", "DEEP_ARCHIVE")...),
			line("expire", "Delete objects after this many days", ""),
			line("old", "Delete old versions after this many days", "Counted from when they were replaced."),
			filled(line("uploads", "Abort incomplete uploads after this many days", ""), "7"),
		},
		plan: func(in *input) step {
			r := types.LifecycleRule{ID: aws.String(in.required("id")), Status: types.ExpirationStatusEnabled, Filter: &types.LifecycleRuleFilter{Prefix: aws.String(in.exact("prefix"))}}
			days := func(name string) *int32 { return when(in.text(name) != "", new(in.small(name))) }
			if d := days("move"); d != nil {
				r.Transitions = []types.Transition{{Days: d, StorageClass: types.TransitionStorageClass(in.text("class"))}}
			}
			if d := days("expire"); d != nil {
				r.Expiration = &types.LifecycleExpiration{Days: d}
			}
			if d := days("old"); d != nil {
				r.NoncurrentVersionExpiration = &types.NoncurrentVersionExpiration{NoncurrentDays: d}
			}
			if d := days("uploads"); d != nil {
				r.AbortIncompleteMultipartUpload = &types.AbortIncompleteMultipartUpload{DaysAfterInitiation: d}
			}
			return v.lifecycleStep(now, append(slices.Clone(now.Rules), r), "Added the lifecycle rule.")
		},
	}, err
}

func deleteLifecycleRule(v *visit) (*action, error) {
	now, err := v.lifecycle()
	rest := slices.DeleteFunc(slices.Clone(now.Rules), func(r types.LifecycleRule) bool { return aws.ToString(r.ID) == v.query("id") })
	return v.ruleDeletion("lifecycle", len(rest) < len(now.Rules), "Objects stay as they are, and are no longer moved or deleted by it.",
		v.lifecycleStep(now, rest, "Deleted the lifecycle rule."), err)
}

// ruleDeletion is the action that deletes the URL's rule from one of a bucket's configurations.
func (v *visit) ruleDeletion(kind string, found bool, effect string, s step, err error) (*action, error) {
	id := v.query("id")
	if err == nil && !found {
		err = notFound("The " + kind + " rule " + id)
	}
	return &action{title: "Delete the " + kind + " rule", back: v.toBucketSettings(), name: id, loss: "The rule " + id + " is lost. " + effect, plan: fixed(s)}, err
}

func previewLifecycle(v *visit) (*ui.Page, error) {
	bucket := v.part("bucket")
	field := filled(line("at", "As of a date, or a time from now", ""), v.query("at"), "7d", "30d", "365d")
	in := &input{fields: []ui.Field{field}}
	request := client.LifecyclePreviewRequest{At: in.moment("at", clustertime.Now())}
	table := ui.NewTable("The rules would do nothing.", "Key", "Action", "Rule", ">Size")
	var examined, due int
	for began := time.Now(); in.problem == "" && !request.From.Done && time.Since(began) < scanTime; {
		part, err := v.Admin.PreviewLifecycle(v.ctx, bucket, request)
		if err != nil {
			return nil, err
		}
		for _, a := range part.Actions[:min(len(part.Actions), pageRows-len(table.Rows))] {
			table.Add(a.Key, strings.TrimSpace(a.Action+" "+a.To), a.Rule, ui.Bytes(a.Bytes))
		}
		request.From = part.Next
		examined += part.Examined
		due += len(part.Actions)
	}
	result := any([]any{
		ui.P(ui.Counted(due, "action") + " would be due, among " + when(!request.From.Done, "the first ") + ui.Counted(examined, "version") + ". Nothing was changed."),
		table, ui.Command(sh("cairn bucket lifecycle", bucket, "--dry-run", "--at", request.At.Format(time.RFC3339))),
	})
	if in.problem != "" {
		result = ui.Alert(in.problem)
	}
	return &ui.Page{
		Title: "Lifecycle dry run", Trail: []ui.Link{toBuckets, v.toBucketSettings()}, Actions: []ui.Link{link("Run the rules now", bucketURL(bucket)+"/lifecycle/run")},
		Body: ui.Card{Body: []any{ui.Filter("Preview", field), result}},
	}, nil
}

func runLifecycle(v *visit) (*action, error) {
	bucket := v.part("bucket")
	const loss = "Objects and versions that the rules expire are deleted now, instead of at the next daily pass."
	return &action{title: "Run the lifecycle rules", back: v.toBucketSettings(), name: bucket, loss: loss, plan: fixed(step{
		command: sh("cairn bucket lifecycle", bucket, "--run"), done: "The pass has started.", run: func() error { return failure(v.Admin.RunLifecycle(v.ctx, bucket)) },
	})}, nil
}
