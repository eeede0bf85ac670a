package console

import (
	"cmp"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"golang.org/x/sync/errgroup"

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
	all, err := v.allBuckets()
	named := statusOf(err) == http.StatusForbidden
	table := ui.NewTable(empty("This account has no buckets yet.", create), "Name", ">Size", ">Objects", "Created", "")
	var patterns []string
	if named {
		all = v.namedBuckets()
		patterns = v.bucketPatterns()
		reason := cmp.Or(when(patterns != nil, "You may not list buckets."), "Your policies name no bucket.")
		table = ui.NewTable(reason+" Open one by its name, or ask for the permission s3:ListAllMyBuckets.", table.Head[:3]...)
	} else if err != nil {
		return nil, err
	}
	shown, body := rows(v, table, all, func(b types.Bucket) string { return *b.Name })
	sizes := v.bucketSizes(shown)
	for i, b := range shown {
		at := bucketURL(*b.Name)
		row := []any{ui.Entry(true, link(*b.Name, at)), sizes[i][0], sizes[i][1], b.CreationDate, buttons(*b.Name, link("Settings", at+"/settings"))}
		table.Add(row[:len(table.Head)]...)
	}
	return &ui.Page{Title: "Buckets", Actions: []ui.Link{create}, Body: ui.Card{Title: when(named, "Buckets that your policies name"), Body: []any{
		body, when(len(shown) > 0, ui.Muted("The figures include old versions and incomplete uploads.")),
		when(patterns != nil, ui.P("Your policies cover the buckets whose names match ", ui.Code(strings.Join(patterns, ", ")), ".")),
		when(named, ui.Filter("Open", needed("open", "Another bucket’s name", ""))),
	}}}, nil
}

func (v *visit) allBuckets() (all []types.Bucket, _ error) {
	pages := s3.NewListBucketsPaginator(v.S3, &s3.ListBucketsInput{MaxBuckets: aws.Int32(1000)})
	for pages.HasMorePages() {
		out, err := pages.NextPage(v.ctx)
		if err != nil {
			return nil, err
		}
		all = append(all, out.Buckets...)
	}
	return all, nil
}

// bucketNames returns suggestions for a field.
func (v *visit) bucketNames() (names []string) {
	all, err := v.allBuckets()
	if err != nil {
		all = v.namedBuckets()
	}
	for _, b := range all[:min(len(all), pageRows)] {
		names = append(names, *b.Name)
	}
	return names
}

// bucketSizes returns the cells of each bucket's bytes and objects.
func (v *visit) bucketSizes(buckets []types.Bucket) [][2]any {
	defer v.limit(scanTime)()
	sizes := make([][2]any, len(buckets))
	var lanes errgroup.Group
	lanes.SetLimit(bulkLanes)
	for i, b := range buckets {
		sizes[i] = [2]any{"Unknown", "Unknown"}
		if v.isExposed(*b.Name) {
			sizes[i] = [2]any{"In a filesystem", nil}
		}
		if !v.Offers(bucketURL(*b.Name) + "/usage") {
			continue
		}
		lanes.Go(func() error {
			size, err := v.Admin.BucketSize(v.ctx, *b.Name)
			if err == nil {
				bound := when(size.Partial, "at least ")
				sizes[i] = [2]any{bound + ui.Bytes(size.Bytes), bound + ui.Count(size.Objects)}
			}
			return nil
		})
	}
	_ = lanes.Wait() // none fails
	return sizes
}

var bucketOfARN = regexp.MustCompile(`^arn:aws:s3:::([a-z0-9.*?-]+)(/|$)`)

// bucketsInPolicies returns the names and patterns of buckets for which the user's own policies allow something.
func (v *visit) bucketsInPolicies() []string {
	named := map[string]bool{}
	for _, source := range cmp.Or(v.who.Principal, &iam.Principal{}).Policies {
		for _, statement := range source.Policy.Outlines() {
			for _, resource := range when(statement.Effect == policy.Allow && !statement.NotResource, statement.Resources) {
				if m := bucketOfARN.FindStringSubmatch(v.substitute(resource)); m != nil {
					named[m[1]] = true
				}
			}
		}
	}
	return slices.Sorted(maps.Keys(named))
}

func isPattern(name string) bool { return strings.ContainsAny(name, "*?") }

// namedBuckets is the list for a user who may not list buckets.
func (v *visit) namedBuckets() (all []types.Bucket) {
	for _, name := range slices.DeleteFunc(v.bucketsInPolicies(), isPattern) {
		all = append(all, types.Bucket{Name: &name})
	}
	return all
}

func (v *visit) bucketPatterns() (patterns []string) {
	for _, name := range v.bucketsInPolicies() {
		if isPattern(name) {
			patterns = append(patterns, name)
		}
	}
	return patterns
}

// checkNewBucket is needed because S3 reports success to the owner of a bucket that exists.
func (v *visit) checkNewBucket(name string, versioning bool) error {
	_, err := v.S3.HeadBucket(v.ctx, &s3.HeadBucketInput{Bucket: &name})
	switch status := statusOf(err); {
	case err == nil, status == http.StatusForbidden:
		return cmp.Or(v.foresee("s3:CreateBucket", bucketARN(name)), exists("The bucket "+name))
	case status != http.StatusNotFound && status != http.StatusBadRequest:
		return err
	case versioning:
		return v.foresee("s3:PutBucketVersioning", bucketARN(name))
	}
	return nil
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
		command := allOf(sh("aws s3api create-bucket", flag("--bucket", name), flag("--object-lock-enabled-for-bucket", lock)),
			when(versioning, v.versioningStep(name, types.BucketVersioningStatusEnabled).command))
		return step{
			command: unlessTaken(command, sh("aws s3api head-bucket", flag("--bucket", name))),
			done:    "Created the bucket " + name + ".", next: to(bucketURL(name)),
			check: func() error { return v.checkNewBucket(name, versioning) },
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
	filesystem, err := v.filesystemBehind()
	a := &action{
		title: "Delete the bucket", back: v.toBucketSettings(), name: name,
		intro: ui.P("Only an empty bucket can be deleted. ", link("Delete its objects", href(bucketURL(name)+"/folder/delete", "versions", "on")), " first."),
		loss:  "Its policy, lifecycle rules and other settings are lost, and any account can then take its name.",
		plan: fixed(step{
			command: sh("aws s3api delete-bucket", flag("--bucket", name)), done: "Deleted the bucket " + name + ".", next: to("/buckets"),
			run: func() error { return failure(v.S3.DeleteBucket(v.ctx, &s3.DeleteBucketInput{Bucket: &name})) },
		}),
	}
	if filesystem != "" {
		a.intro = ui.P("The bucket is a directory of " + filesystem + ". All its files stay there, so do not empty it.")
		a.loss = "S3 clients lose their access to the files, and any account can then take the bucket’s name."
	}
	return a, err
}

// bucketPage returns one of the tabs of the route's bucket.
func (v *visit) bucketPage(body any) *ui.Page {
	at := bucketURL(v.part("bucket"))
	return &ui.Page{Title: v.part("bucket"), Trail: []ui.Link{toBuckets}, Body: body, Tabs: v.tabs([]destination{
		{text: "Objects", path: at}, {text: "Settings", path: at + "/settings"}, {text: "Usage", path: at + "/usage"},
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
