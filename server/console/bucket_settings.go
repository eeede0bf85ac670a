package console

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"

	"github.com/cairn-storage/cairn/account/iam/policy"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/server/console/ui"
)

// settingsActions read the cards of a bucket's settings, in their order.
var settingsActions = []string{
	"GetBucketVersioning", "GetBucketPublicAccessBlock", "GetBucketPolicy", "GetLifecycleConfiguration", "GetReplicationConfiguration", "GetBucketNotification",
}

func showBucketSettings(v *visit) (*ui.Page, error) {
	bucket := v.part("bucket")
	at := bucketURL(bucket)
	filesystem, err := v.filesystemBehind()
	if err != nil {
		return nil, err
	}
	if filesystem != "" {
		return v.exposedSettings(filesystem), nil
	}
	status, err := v.versioningOf(bucket)
	if hasCode(err, "NoSuchBucket") {
		return nil, err
	}
	lifecycle := []ui.Link{link("Add a rule", at+"/lifecycle/new"), link("Dry run", at+"/lifecycle/preview")}
	all := []card{
		{title: "Versioning", actions: buttons("versioning", link("Change", at+"/versioning")), load: func() (any, error) {
			return ui.P(badge(cmp.Or(string(status), "Off")), " ", map[bool]string{
				true: "Overwritten and deleted objects can be restored.", false: "An object that is overwritten or deleted is gone.",
			}[status == types.BucketVersioningStatusEnabled]), err
		}},
		{title: "Public access", actions: buttons("public access", link("Change", at+"/public-access")), load: v.showPublicAccess},
		{title: "Bucket policy", actions: buttons("the policy", link("Edit", at+"/policy")), load: func() (any, error) {
			document, err := v.bucketPolicy()
			if document == "" {
				return ui.Muted("None. The policies of the account’s users and roles decide."), err
			}
			return ui.Block("Bucket policy", indented(document)), nil
		}},
		{title: "Lifecycle", actions: lifecycle, load: v.showLifecycle},
		{title: "Replication", actions: buttons("for replication", link("Add a rule", at+"/replication/new")), load: v.showReplication},
		{title: "Events", actions: buttons("for events", link("Add a rule", at+"/events/new")), load: v.showEvents},
	}
	var hidden []string
	for i, action := range settingsActions {
		all[i].hidden = !v.may("s3:"+action, bucketARN(bucket))
		if all[i].hidden {
			hidden = append(hidden, strings.ToLower(all[i].title))
		}
	}
	cards := v.cards(all...)
	page := v.bucketPage([]any{ui.Columns(cards[:2]...), cards[2:], when(hidden != nil, ui.Muted(hiddenSetting+": "+strings.Join(hidden, ", ")+"."))})
	page.Actions = []ui.Link{danger("Empty the bucket", at+"/folder/delete"), danger("Delete the bucket", at+"/delete")}
	return page, nil
}

func (v *visit) versioningOf(bucket string) (types.BucketVersioningStatus, error) {
	out, err := v.S3.GetBucketVersioning(v.ctx, &s3.GetBucketVersioningInput{Bucket: &bucket})
	if err != nil {
		return "", err
	}
	return out.Status, nil
}

func (v *visit) versioningStep(bucket string, status types.BucketVersioningStatus) step {
	return step{
		command: sh("aws s3api put-bucket-versioning", flag("--bucket", bucket), "--versioning-configuration", "Status="+status), done: "Saved the versioning.",
		run: func() error {
			return failure(v.S3.PutBucketVersioning(v.ctx, &s3.PutBucketVersioningInput{Bucket: &bucket, VersioningConfiguration: &types.VersioningConfiguration{Status: status}}))
		},
	}
}

func setVersioning(v *visit) (*action, error) {
	status, err := v.versioningOf(v.part("bucket"))
	field := choice("status", "Versioning", "Old versions take space until a lifecycle rule removes them.",
		option("Enabled", "Enabled: keep every version"), option("Suspended", "Suspended: keep only the versions that exist"))
	return &action{
		title: "Versioning", submit: "Save", back: v.toBucketSettings(), fields: []ui.Field{filled(field, cmp.Or(string(status), field.Value))},
		plan: func(in *input) step {
			return v.versioningStep(v.part("bucket"), types.BucketVersioningStatus(in.text("status")))
		},
	}, err
}

func (v *visit) publicAccessBlock() (*types.PublicAccessBlockConfiguration, error) {
	out, err := v.S3.GetPublicAccessBlock(v.ctx, &s3.GetPublicAccessBlockInput{Bucket: aws.String(v.part("bucket"))})
	if err != nil {
		return &types.PublicAccessBlockConfiguration{}, unless(err, "NoSuchPublicAccessBlockConfiguration")
	}
	return out.PublicAccessBlockConfiguration, nil
}

func (v *visit) showPublicAccess() (any, error) {
	b, err := v.publicAccessBlock()
	if aws.ToBool(b.IgnorePublicAcls) && aws.ToBool(b.RestrictPublicBuckets) {
		return ui.P(ui.Badge(ui.Good, "Blocked"), " No policy or ACL can make objects public."), nil
	}
	return ui.P(ui.Badge(ui.Warning, "Not blocked"), " A policy or an ACL can make objects public, unless the account blocks that. ", link("What is public?", "/public")), err
}

func blockPublicAccess(v *visit) (*action, error) {
	bucket := v.part("bucket")
	b, err := v.publicAccessBlock()
	return &action{title: "Block public access", submit: "Save", back: v.toBucketSettings(), fields: []ui.Field{
		toggle("policy", "Reject a new public policy", "", aws.ToBool(b.BlockPublicPolicy)),
		toggle("restrict", "Ignore a public policy that exists", "", aws.ToBool(b.RestrictPublicBuckets)),
		toggle("acls", "Reject new public ACLs", "", aws.ToBool(b.BlockPublicAcls)),
		toggle("ignore", "Ignore public ACLs that exist", "", aws.ToBool(b.IgnorePublicAcls)),
	}, plan: func(in *input) step {
		block := &types.PublicAccessBlockConfiguration{
			BlockPublicPolicy: new(in.on("policy")), RestrictPublicBuckets: new(in.on("restrict")), BlockPublicAcls: new(in.on("acls")), IgnorePublicAcls: new(in.on("ignore")),
		}
		return step{
			command: sh("aws s3api put-public-access-block", flag("--bucket", bucket), "--public-access-block-configuration", cliJSON(block)), done: "Saved the public access block.",
			run: func() error {
				return failure(v.S3.PutPublicAccessBlock(v.ctx, &s3.PutPublicAccessBlockInput{Bucket: &bucket, PublicAccessBlockConfiguration: block}))
			},
		}
	}}, err
}

func (v *visit) bucketPolicy() (string, error) {
	out, err := v.S3.GetBucketPolicy(v.ctx, &s3.GetBucketPolicyInput{Bucket: aws.String(v.part("bucket"))})
	if err != nil {
		return "", unless(err, "NoSuchBucketPolicy")
	}
	return aws.ToString(out.Policy), nil
}

func editBucketPolicy(v *visit) (*action, error) {
	bucket := v.part("bucket")
	now, err := v.bucketPolicy()
	public := fmt.Sprintf(`{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Principal":"*","Action":"s3:GetObject","Resource":%q}]}`, "arn:aws:s3:::"+bucket+"/*")
	return &action{
		title: "Bucket policy", submit: "Save", back: v.toBucketSettings(),
		intro:  ui.More("Example: anyone may download", ui.Command(indented(public))),
		fields: []ui.Field{document("policy", "Policy", "It is checked as you type. Save an empty text to remove the policy.", indented(now))},
		plan: func(in *input) step {
			text := in.policy("policy", policy.OfBucket)
			if text == "" {
				return step{command: sh("aws s3api delete-bucket-policy", flag("--bucket", bucket)), done: "Removed the policy.", run: func() error {
					return failure(v.S3.DeleteBucketPolicy(v.ctx, &s3.DeleteBucketPolicyInput{Bucket: &bucket}))
				}}
			}
			text = compact(text)
			return step{command: sh("aws s3api put-bucket-policy", flag("--bucket", bucket), "--policy", text), done: "Saved the policy.", run: func() error {
				return failure(v.S3.PutBucketPolicy(v.ctx, &s3.PutBucketPolicyInput{Bucket: &bucket, Policy: &text}))
			}}
		},
	}, err
}

// scanTime is how long a page reads a bucket before it shows what it has.
const scanTime = 5 * time.Second

func showBucketUsage(v *visit) (*ui.Page, error) {
	bucket := v.part("bucket")
	if v.isExposed(bucket) {
		return nil, redirect(v.toBucketSettings().URL)
	}
	var order []string
	sums, cursor := map[string]*[4]client.ObjectCount{}, ""
	for began := time.Now(); ; {
		part, err := v.Admin.BucketUsage(v.ctx, bucket, cursor)
		if err != nil {
			return nil, err
		}
		for _, c := range part.Classes {
			if sums[c.Class] == nil {
				order = append(order, c.Class)
				sums[c.Class] = &[4]client.ObjectCount{}
			}
			var onDisks client.ObjectCount
			for _, code := range c.Codes {
				onDisks.Bytes += code.DiskBytes
			}
			for i, count := range []client.ObjectCount{c.Current, c.Noncurrent, c.Uploads, onDisks} {
				sums[c.Class][i].Objects += count.Objects
				sums[c.Class][i].Bytes += count.Bytes
			}
		}
		cursor = part.Cursor
		if cursor == "" || time.Since(began) > scanTime {
			break
		}
	}
	table := ui.NewTable("The bucket is empty.", "Class", ">Objects", ">Size", ">Old versions", ">Incomplete uploads", ">Shards on disks")
	for _, class := range order {
		s := sums[class]
		table.Add(className(class), ui.Count(s[0].Objects), ui.Bytes(s[0].Bytes), ui.Bytes(s[1].Bytes), ui.Bytes(s[2].Bytes), ui.Bytes(s[3].Bytes))
	}
	return v.bucketPage([]any{
		when(cursor != "", ui.Note(ui.Warning, "The bucket is too large to measure for one page. These are its first keys; the list of buckets has the total.")),
		ui.Card{Title: "Usage by storage class", Body: []any{table, ui.Command(sh("cairn bucket usage", bucket))}},
		ui.Card{Title: "Quota", Actions: []ui.Link{link("Usage of the account", "/usage")}, Body: ui.P("All buckets of an account share its quota of bytes and objects.")},
	}), nil
}
