package console

import (
	"cmp"
	"strings"

	"github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/cairn-storage/cairn/server/console/ui"
)

func createFolder(v *visit) (*action, error) {
	bucket, parent := v.part("bucket"), v.query("prefix")
	return &action{title: "Create a folder", back: v.toFolderOf(parent), fields: []ui.Field{needed("name", "Name", "")}, plan: func(in *input) step {
		key := parent + strings.Trim(in.required("name"), "/") + "/"
		return step{
			command: sh("aws s3api put-object", flag("--bucket", bucket), flag("--key", key), "--if-none-match", "*"),
			done:    "Created the folder.", next: to(href(bucketURL(bucket), "prefix", key)),
			check: func() error { return unless(v.checkNoFolder(key), "AccessDenied") },
			run: func() error {
				_, err := v.S3.PutObject(v.ctx, &s3.PutObjectInput{Bucket: &bucket, Key: &key, IfNoneMatch: new("*")})
				if hasCode(err, "PreconditionFailed") {
					return exists("The folder " + key)
				}
				return err
			},
		}
	}}, nil
}

func deleteFolder(v *visit) (*action, error) {
	bucket, prefix := v.part("bucket"), v.query("prefix")
	if prefix != "" && !strings.HasSuffix(prefix, "/") {
		return nil, invalid("A folder’s prefix ends with a slash.")
	}
	folder := strings.TrimSuffix(prefix, "/")
	_, name := v.trailTo(folder)
	warning, err := v.deletionWarning()
	if err != nil {
		return nil, err
	}
	fields := []ui.Field{positionField}
	if !v.isExposed(bucket) {
		fields = append(fields, toggle("versions", "Also delete all versions, permanently", "Nothing can be restored then.", v.query("versions") != ""))
	}
	where := "s3://" + bucket + "/" + prefix
	return &action{
		title: cmp.Or(when(prefix == "", "Empty the bucket"), "Delete the folder"), back: v.toFolderOf(prefix), name: cmp.Or(when(prefix == "", bucket), name),
		loss: "Every object below " + where + " is deleted." + warning, fields: fields,
		plan: func(in *input) step {
			all := in.on("versions")
			command := sh("aws s3 rm --recursive", where)
			if all {
				command = versionsDeletion(bucket, prefix)
			}
			s := v.deletion([]string{prefix}, all).stepWithTrial(in, command)
			s.summary = to("Deleted everything below " + where + ".")
			s.next = to(v.toFolderOf(folder).URL)
			return s
		},
	}, nil
}

// versionsDeletion returns the commands that delete all versions below a prefix, until one is refused.
func versionsDeletion(bucket, prefix string) string {
	const query = "{Objects: [Versions, DeleteMarkers][].{Key: Key, VersionId: VersionId}}"
	return script(
		"while",
		sh("batch=$(aws s3api list-object-versions", flag("--bucket", bucket), flag("--prefix", prefix), "--no-paginate", "--max-keys", 100, "--output", "json", "--query", query)+") &&",
		`[ "${batch#*VersionId}" != "$batch" ] &&`,
		sh("errors=$(aws s3api delete-objects", flag("--bucket", bucket))+` --delete "$batch" --query Errors --output json)`,
		`do [ "$errors" = null ] || { echo "$errors"; break; }; done`,
	)
}
