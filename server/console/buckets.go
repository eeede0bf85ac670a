package console

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/policy"
	"github.com/cairn-storage/cairn/server/console/ui"
)

var toBuckets = link("Buckets", "/buckets")

func bucketURL(bucket string) string { return under("/buckets", bucket) }

func listBuckets(v *visit) (*ui.Page, error) {
	if name := strings.TrimSpace(v.query("open")); name != "" {
		return nil, redirect(bucketURL(name))
	}
	create := primary("Create a bucket", "/new/bucket")
	search := v.query("search")
	out, err := v.S3.ListBuckets(v.ctx, &s3.ListBucketsInput{MaxBuckets: aws.Int32(pageRows), Prefix: optional(search), ContinuationToken: optional(v.query("next"))})
	if hasCode(err, "AccessDenied") {
		return v.namedBuckets(), nil
	} else if err != nil {
		return nil, err
	}
	buckets := ui.NewTable(empty("This account has no buckets yet.", create), "Name", "Created", "")
	if search != "" {
		buckets.Empty = "No bucket’s name starts with that."
	}
	for _, b := range out.Buckets {
		at := bucketURL(*b.Name)
		buckets.Add(ui.Entry(true, link(*b.Name, at)), b.CreationDate, buttons(*b.Name, link("Settings", at+"/settings")))
	}
	return &ui.Page{Title: "Buckets", Actions: []ui.Link{create}, Body: ui.Card{Body: []any{
		when[any](len(out.Buckets) > 0 || search != "", ui.Filter("Search", filled(line("search", "Name starts with", ""), search))),
		buckets, v.nextPage(aws.ToString(out.ContinuationToken)),
	}}}, nil
}

var bucketOfARN = regexp.MustCompile(`^arn:aws:s3:::([a-z0-9.-]+)(/|$)`)

// namedBuckets is the list for a user who may not list buckets: those that the user's own policies name.
func (v *visit) namedBuckets() *ui.Page {
	named := map[string]bool{}
	for _, source := range cmp.Or(v.who.Principal, &iam.Principal{}).Policies {
		for _, statement := range source.Policy.Outlines() {
			for _, resource := range when(statement.Effect == policy.Allow && !statement.NotResource, statement.Resources) {
				if m := bucketOfARN.FindStringSubmatch(resource); m != nil {
					named[m[1]] = true
				}
			}
		}
	}
	buckets := ui.NewTable("Your policies name no bucket. Open one by its name, or ask for the permission s3:ListAllMyBuckets.", "Name")
	for _, name := range slices.Sorted(maps.Keys(named)) {
		buckets.Add(ui.Entry(true, link(name, bucketURL(name))))
	}
	return &ui.Page{Title: "Buckets", Body: ui.Card{Title: "Buckets that your policies name", Body: []any{
		buckets, ui.Filter("Open", needed("open", "Another bucket’s name", "")),
	}}}
}

func createBucket(v *visit) (*action, error) {
	return &action{title: "Create a bucket", back: toBuckets, fields: []ui.Field{
		needed("name", "Name", "3 to 63 lower-case letters, digits, hyphens and dots. It is unique in the cluster."),
		toggle("versioning", "Keep every version", "Overwritten and deleted objects can then be restored.", false),
		toggle("lock", "Allow retention and legal holds", "Object Lock. It keeps every version, and cannot be turned off.", false),
	}, plan: func(in *input) step {
		name, lock := in.required("name"), in.on("lock")
		versioning := in.on("versioning") && !lock
		request := &s3.CreateBucketInput{Bucket: &name, ObjectLockEnabledForBucket: when(lock, &lock)}
		if strings.Contains(name, "/") {
			in.reject("name", "it cannot contain a slash")
		}
		return step{
			command: script(sh("aws s3api create-bucket", flag("--bucket", name), flag("--object-lock-enabled-for-bucket", lock)),
				when(versioning, v.versioningStep(name, types.BucketVersioningStatusEnabled).command)),
			done: "Created the bucket " + name + ".", next: to(bucketURL(name)),
			run: func() error {
				if _, err := v.S3.CreateBucket(v.ctx, request); err != nil || !versioning {
					return err
				}
				return after("The bucket was created", v.versioningStep(name, types.BucketVersioningStatusEnabled).run())
			},
		}
	}}, nil
}

func deleteBucket(v *visit) (*action, error) {
	name := v.part("bucket")
	return &action{
		title: "Delete the bucket", back: v.toBucketSettings(), name: name,
		intro: ui.P("Only an empty bucket can be deleted. ", link("Delete its objects", href(bucketURL(name)+"/folder/delete", "versions", "on")), " first."),
		loss:  "Its policy, lifecycle rules and other settings are lost, and any account can then take its name.",
		plan: fixed(step{
			command: sh("aws s3api delete-bucket", flag("--bucket", name)), done: "Deleted the bucket " + name + ".", next: to("/buckets"),
			run: func() error { return failure(v.S3.DeleteBucket(v.ctx, &s3.DeleteBucketInput{Bucket: &name})) },
		}),
	}, nil
}

// bucketPage returns one of the tabs of the route's bucket.
func (v *visit) bucketPage(body any) *ui.Page {
	at := bucketURL(v.part("bucket"))
	return &ui.Page{Title: v.part("bucket"), Trail: []ui.Link{toBuckets}, Body: body, Tabs: v.tabs([]destination{
		{text: "Objects", path: at}, {text: "Settings", path: at + "/settings"}, {text: "Usage", path: at + "/usage", operator: true},
	})}
}

func (v *visit) toBucketSettings() ui.Link {
	return link(v.part("bucket"), bucketURL(v.part("bucket"))+"/settings")
}

// optional returns nil for the zero value, which the SDK then leaves out.
func optional[T comparable](value T) *T {
	var zero T
	return when(value != zero, &value)
}
