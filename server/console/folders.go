package console

import (
	"cmp"
	"fmt"
	"strings"
	"sync/atomic"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	"golang.org/x/sync/errgroup"

	"github.com/cairn-storage/cairn/server/console/ui"
)

func createFolder(v *visit) (*action, error) {
	bucket, parent := v.part("bucket"), v.query("prefix")
	return &action{title: "Create a folder", back: v.toFolderOf(parent), fields: []ui.Field{needed("name", "Name", "")}, plan: func(in *input) step {
		key := parent + strings.Trim(in.required("name"), "/") + "/"
		return step{
			command: sh("aws s3api put-object", flag("--bucket", bucket), flag("--key", key)),
			done:    "Created the folder.", next: to(href(bucketURL(bucket), "prefix", key)),
			run: func() error { return failure(v.S3.PutObject(v.ctx, &s3.PutObjectInput{Bucket: &bucket, Key: &key})) },
		}
	}}, nil
}

// deleteBatch is how many objects one submission deletes.
const deleteBatch = 1000

func deleteFolder(v *visit) (*action, error) {
	bucket, prefix := v.part("bucket"), v.query("prefix")
	if prefix != "" && !strings.HasSuffix(prefix, "/") {
		return nil, invalid("A folder’s prefix ends with a slash.")
	}
	folder := strings.TrimSuffix(prefix, "/")
	_, name := v.trailTo(folder)
	where := "s3://" + bucket + "/" + prefix
	return &action{
		title: cmp.Or(when(prefix == "", "Empty the bucket"), "Delete the folder"), back: v.toFolderOf(prefix), name: cmp.Or(when(prefix == "", bucket), name),
		loss: "Every object below " + where + " is deleted. Only versions that the bucket keeps can be restored.",
		fields: []ui.Field{
			toggle("versions", "Also delete all versions, permanently", "Nothing can be restored then.", v.query("versions") != ""),
			{Name: "deleted", Kind: ui.Hidden},
		},
		plan: func(in *input) step {
			all := in.on("versions")
			command := sh("aws s3 rm --recursive", where)
			if all {
				command = sh("aws s3api list-object-versions", flag("--bucket", bucket), flag("--prefix", prefix),
					"--max-items", deleteBatch, "--output", "json", "--query", "{Objects: [Versions, DeleteMarkers][].{Key: Key, VersionId: VersionId}}") + " >batch.json\n" +
					sh("aws s3api delete-objects", flag("--bucket", bucket), "--delete", "file://batch.json") + "  # repeat both until none is left"
			}
			return step{command: command, done: "Deleted everything below " + where + ".", next: to(v.toFolderOf(folder).URL), run: func() error {
				n, more, err := v.deleteSome(prefix, all)
				n += in.count("deleted")
				in.set("deleted", fmt.Sprint(n))
				if err == nil && more {
					return unfinished("Deleted " + ui.Counted(n, "object") + " so far. To stop, leave this page.")
				} else if n > 0 {
					return after("Deleted "+ui.Counted(n, "object"), err)
				}
				return err
			}}
		},
	}, nil
}

// deleteSome deletes the first objects below a prefix. It sends a request for each, because the
// XML of DeleteObjects cannot carry every key.
func (v *visit) deleteSome(prefix string, versions bool) (n int64, more bool, err error) {
	var l listing
	if versions {
		l, err = v.versions(prefix, "", "", "", deleteBatch)
	} else {
		l, err = v.currentObjects(prefix, "", "", deleteBatch)
	}
	if err != nil {
		return 0, false, err
	}
	var deleted atomic.Int64
	var all errgroup.Group
	all.SetLimit(16)
	for _, e := range l.entries {
		all.Go(func() error {
			err := object{v, v.part("bucket"), e.key, e.version}.delete()
			deleted.Add(when[int64](err == nil, 1))
			return err
		})
	}
	err = all.Wait()
	return deleted.Load(), l.next != "", err
}
