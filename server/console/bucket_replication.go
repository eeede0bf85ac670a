package console

import (
	"cmp"
	"net/url"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"

	"github.com/cairn-storage/cairn/server/console/ui"
)

func (v *visit) replication() (*types.ReplicationConfiguration, error) {
	out, err := v.S3.GetBucketReplication(v.ctx, &s3.GetBucketReplicationInput{Bucket: aws.String(v.part("bucket"))})
	if err != nil {
		return &types.ReplicationConfiguration{}, unless(err, "ReplicationConfigurationNotFoundError")
	}
	return out.ReplicationConfiguration, nil
}

func (v *visit) replicationStep(c types.ReplicationConfiguration, done string) step {
	bucket := v.part("bucket")
	if len(c.Rules) == 0 {
		return step{command: sh("aws s3api delete-bucket-replication", flag("--bucket", bucket)), done: done, run: func() error {
			return failure(v.S3.DeleteBucketReplication(v.ctx, &s3.DeleteBucketReplicationInput{Bucket: &bucket}))
		}}
	}
	return step{command: sh("aws s3api put-bucket-replication", flag("--bucket", bucket), "--replication-configuration", cliJSON(c)), done: done, run: func() error {
		return failure(v.S3.PutBucketReplication(v.ctx, &s3.PutBucketReplicationInput{Bucket: &bucket, ReplicationConfiguration: &c}))
	}}
}

func (v *visit) showReplication() (any, error) {
	now, err := v.replication()
	at := bucketURL(v.part("bucket"))
	rules := ui.NewTable("No rules. A rule copies new versions to another bucket, here or in another store.", "Rule", "Applies to", "Destination", "")
	for _, r := range now.Rules {
		id := aws.ToString(r.ID)
		f := cmp.Or(r.Filter, &types.ReplicationRuleFilter{})
		//lint:ignore SA1019 Rules of the older schema have their prefix here.
		scope := prefixScope(cmp.Or(f.Prefix, r.Prefix))
		if f.And != nil || f.Tag != nil {
			scope = ui.Code(cliJSON(f))
		}
		rules.Add([]any{id, when(r.Status != "Enabled", ui.Muted("Disabled"))}, scope, ui.Code(aws.ToString(r.Destination.Bucket)),
			buttons("the rule "+id, danger("Delete", href(at+"/replication/delete", "id", id))))
	}
	if len(now.Rules) == 0 {
		return rules, err
	}
	state, err := v.Admin.BucketReplication(v.ctx, v.part("bucket"))
	if err != nil {
		return []any{rules, v.explain(err)}, nil
	}
	lag := ui.NewTable(nil, "Destination", ">Lag", ">Pending", ">Copied", ">Failed", "")
	for _, d := range state.Destinations {
		lag.Add([]any{ui.Code(d.ARN), ui.Muted(cmp.Or(d.RetryError, d.LastFailure))}, cmp.Or(when(d.PendingOperations == 0, "None"), ui.Seconds(d.Latency)),
			ui.Count(d.PendingOperations)+when(d.PendingBytes > 0, " ("+ui.Bytes(d.PendingBytes)+")"), ui.Count(d.Completed), ui.Count(d.Failed),
			when(d.Failed > 0, []ui.Link{link("Retry", at+"/replication/retry")}))
	}
	return []any{rules, lag}, nil
}

func addReplicationRule(v *visit) (*action, error) {
	now, err := v.replication()
	role := aws.ToString(now.Role)
	return &action{title: "Add a replication rule", back: v.toBucketSettings(), intro: ui.P("Both buckets need versioning."), fields: []ui.Field{
		needed("id", "Name of the rule", ""),
		needed("destination", "Destination", "A bucket of this cluster, or TARGET/BUCKET for a store that an operator has added as a target."),
		line("prefix", "Prefix", "Leave it empty for all objects."),
		toggle("existing", "Also copy the objects that exist", "", true),
		toggle("markers", "Copy delete markers", "An object that is deleted here then appears deleted there too.", false),
		filled(needed("role", "Role", "The ARN of the role that all of the bucket’s rules run as. It must exist, trust s3.amazonaws.com, and be allowed to read this bucket and replicate to the destination."), role),
	}, plan: func(in *input) step {
		destination := strings.TrimPrefix(in.required("destination"), "s3://")
		if !strings.HasPrefix(destination, "arn:") {
			destination = "arn:" + cmp.Or(when(strings.Contains(strings.TrimSuffix(destination, "/"), "/"), "cairn"), "aws") + ":s3:::" + strings.TrimSuffix(destination, "/")
		}
		state := func(name string) string { return cmp.Or(when(in.on(name), "Enabled"), "Disabled") }
		rule := types.ReplicationRule{
			ID: aws.String(in.required("id")), Status: types.ReplicationRuleStatusEnabled, Priority: aws.Int32(1),
			Filter: &types.ReplicationRuleFilter{Prefix: aws.String(in.exact("prefix"))}, Destination: &types.Destination{Bucket: &destination},
			DeleteMarkerReplication:   &types.DeleteMarkerReplication{Status: types.DeleteMarkerReplicationStatus(state("markers"))},
			ExistingObjectReplication: &types.ExistingObjectReplication{Status: types.ExistingObjectReplicationStatus(state("existing"))},
		}
		for _, r := range now.Rules {
			*rule.Priority = max(*rule.Priority, aws.ToInt32(r.Priority)+1)
		}
		return v.replicationStep(types.ReplicationConfiguration{Role: aws.String(in.required("role")), Rules: append(slices.Clone(now.Rules), rule)}, "Added the replication rule.")
	}}, err
}

func deleteReplicationRule(v *visit) (*action, error) {
	now, err := v.replication()
	rest := slices.DeleteFunc(slices.Clone(now.Rules), func(r types.ReplicationRule) bool { return aws.ToString(r.ID) == v.query("id") })
	return v.ruleDeletion("replication", len(rest) < len(now.Rules), "The copies stay, and new versions are no longer copied by it.",
		v.replicationStep(types.ReplicationConfiguration{Role: now.Role, Rules: rest}, "Deleted the replication rule."), err)
}

func retryReplication(v *visit) (*action, error) {
	bucket := v.part("bucket")
	return &action{
		title: "Retry failed replicas", back: v.toBucketSettings(), intro: ui.P("Versions whose replication has failed are queued again."),
		fields: []ui.Field{{Name: "after", Kind: ui.Hidden}},
		plan: func(in *input) step {
			return step{command: sh("cairn bucket replication", bucket, "--retry"), done: "Queued the failed versions.", run: func() error {
				part, err := v.Admin.RetryReplication(v.ctx, bucket, decoded(aws.String(in.exact("after"))))
				if err != nil || part.Next == "" {
					return err
				}
				in.set("after", url.QueryEscape(part.Next))
				return unfinished("Still looking for failed versions. To stop, leave this page.")
			}}
		},
	}, nil
}
