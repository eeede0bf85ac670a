package migrate

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// Finding is something that was not carried over, or not exactly.
type Finding struct {
	Bucket  string `json:"bucket,omitempty"` // its name in the source
	Key     string `json:"key,omitempty"`
	Version string `json:"version,omitempty"` // in the source
	Entity  string `json:"entity,omitempty"`  // such as "user ann"
	Problem string `json:"problem"`
	Failed  bool   `json:"failed"` // data is missing, and another run may bring it
	// Omission is one of [Omissions] if the cluster does not work as the source does. It is empty for a note.
	Omission string `json:"omission,omitempty"`
	Accepted bool   `json:"accepted,omitempty"`
}

// Omissions are the kinds of differences that make a migration incomplete.
var Omissions = []string{
	"bucket", "object", "changed", "conflict", "deleted", "lock", "tagging",
	"versioning", "object-lock", "policy", "lifecycle", "cors", "encryption", "publicAccessBlock",
	"notification", "replication", "website", "logging", "acl", "quota", "iam", "source", "restored",
}

// Subject returns the bucket, the object or the name of the entity.
func (f Finding) Subject() string {
	if f.Entity != "" {
		_, name, _ := strings.Cut(strings.TrimPrefix(f.Entity, "service "), " ")
		return cmp.Or(name, f.Entity)
	}
	if f.Key != "" {
		return f.Bucket + "/" + f.Key
	}
	return f.Bucket
}

// Accept names omissions, each as KIND or KIND:SUBJECT. A bucket also stands for its objects.
type Accept []string

// Validate rejects a kind that is not one of [Omissions].
func (a Accept) Validate() error {
	for _, name := range a {
		kind, _, _ := strings.Cut(name, ":")
		if !slices.Contains(Omissions, kind) {
			return fmt.Errorf("%q is no kind of omission; the kinds are %s", kind, strings.Join(Omissions, ", "))
		}
	}
	return nil
}

// Covers reports whether a finding is one of the named omissions.
func (a Accept) Covers(f Finding) bool {
	return f.Omission != "" && slices.ContainsFunc(a, func(name string) bool {
		return name == f.Omission || name == f.Omission+":"+f.Subject() || f.Bucket != "" && name == f.Omission+":"+f.Bucket
	})
}

func (b *bucket) note(format string, args ...any) { b.omit("", format, args...) }

func (b *bucket) omit(kind, format string, args ...any) {
	b.Report(Finding{Bucket: b.name, Problem: fmt.Sprintf(format, args...), Omission: kind})
}

// about returns a finding about the pair's version.
func (b *bucket) about(x pair, kind, problem string) Finding {
	f := Finding{Bucket: b.name, Problem: problem, Omission: kind}
	if x.from != nil {
		f.Key, f.Version = x.from.Key, x.from.ID
	} else {
		f.Key, f.Version = x.to.Key, x.to.Imported.Source
	}
	if f.Version == nullID {
		f.Version = ""
	}
	return f
}
