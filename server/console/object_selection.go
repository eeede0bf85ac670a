package console

import (
	"cmp"
	"net/http"
	"strings"

	"github.com/cairn-storage/cairn/server/console/ui"
)

func (v *visit) objectOf(e entry) object { return object{v, v.part("bucket"), e.key, e.version} }

func (o object) address() string { return "s3://" + o.bucket + "/" + o.key }

func deleteObjects(v *visit, s selection) (*action, error) {
	command := s.commands(func(key string) string {
		return sh("aws s3 rm", flag("--recursive", isFolder(key)), v.objectOf(entry{key: key}).address())
	})
	warning, err := v.deletionWarning()
	return &action{
		title: "Delete", fields: []ui.Field{positionField},
		loss: "The selected objects are deleted, and all objects below the selected folders." + warning,
		plan: func(in *input) step { return v.deletion(s.keys(), false).stepWithTrial(in, command) },
	}, err
}

// deletion sends a request for each object, because the XML of DeleteObjects cannot carry every key.
func (v *visit) deletion(keys []string, versions bool) bulk {
	return bulk{
		visit: v, keys: keys, versions: versions, verb: "Deleted",
		check:  func(e entry) error { return v.objectOf(e).checkDeletable() },
		change: func(e entry) error { return v.objectOf(e).delete() },
	}
}

func (o object) checkDeletable() error {
	err := cmp.Or(o.needs("s3:DeleteObject"), permission{on: o, action: "s3:DeleteObject"}.check())
	if err != nil || o.version == "" {
		return err
	}
	return o.checkUnlocked("A version of "+o.key, "It cannot be deleted.")
}

const notObjects = " Symbolic links, FIFOs, sockets and devices are not objects, so they stay where they are."

const kept = "Objects keep their metadata, tags, class, KMS key and custom encryption context. Their ACLs may be lost, and old versions stay where they are."

func copyObjects(v *visit, s selection) (*action, error) { return v.relocationForm("Copy", s), nil }
func moveObjects(v *visit, s selection) (*action, error) { return v.relocationForm("Move", s), nil }

func (v *visit) relocationForm(title string, s selection) *action {
	move := title == "Move"
	taken := choice("taken", "If a name is taken there", "", option("stop", "Stop before anything is changed"), option("skip", "Skip that object"))
	if !move {
		taken.Options = append(taken.Options, option("replace", "Replace the object that is there"))
	}
	exposed := v.isExposed(v.part("bucket"))
	return &action{
		title: title, intro: ui.P(kept, " Without a KMS key they are encrypted as their new bucket says, and in an exposed filesystem not at all.",
			when(!move, " Copies do not get the retention or legal hold of their originals. Where versioning is off or suspended, an object that a copy replaces can be lost for good."),
			when(exposed, " The originals are files of a filesystem"+when(move, ", and disappear from its mounts too")+". Their owners and permissions are not copied."+notObjects)),
		fields: []ui.Field{filled(needed("bucket", "To the bucket", ""), v.part("bucket"), v.bucketNames()...), folderField(s.folder), taken, positionField},
		plan: func(in *input) step {
			bucket := strings.Trim(strings.TrimPrefix(in.required("bucket"), "s3://"), "/")
			if strings.Contains(bucket, "/") {
				in.reject("bucket", "type only the bucket’s name here")
			}
			r := &relocation{visit: v, selected: s, bucket: bucket, renaming: s.moved(in), move: move, taken: in.text("taken")}
			whole := r.step(in, cmp.Or(when(move, "Moved"), "Copied"))
			whole.next = to(href(bucketURL(bucket), "prefix", r.to))
			return whole
		},
	}
}

func renameObjects(v *visit, s selection) (*action, error) {
	name, err := s.nameField()
	return &action{title: "Rename", intro: ui.P(kept), fields: []ui.Field{name, positionField}, plan: func(in *input) step {
		r := &relocation{visit: v, selected: s, bucket: v.part("bucket"), renaming: s.renamed(in), move: true, taken: "stop"}
		whole := r.step(in, "Renamed")
		if in.exact("position") == "" && isFolder(r.to) && r.from != r.to {
			whole.check = func() error {
				err := v.checkNoFolder(r.to)
				if statusOf(err) == http.StatusConflict {
					return conflict("%v To merge the folders, or to finish an interrupted rename, %s", err, r.resumption())
				}
				return err
			}
		}
		return whole
	}}, err
}

func (v *visit) checkNoFolder(key string) error {
	l, err := v.currentObjects(v.part("bucket"), key, "/", "", 1)
	if len(l.entries) > 0 {
		return exists("The folder " + key)
	}
	return err
}
