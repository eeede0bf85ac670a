package iam

import (
	"slices"
	"strings"

	"github.com/cairn-storage/cairn/account/iam/policy"
)

// set returns what a request with Every is about.
func (r *Request) set() *policy.Set {
	everyAccount := r.Owner == ""
	return &policy.Set{Varies: func(key string) bool {
		return describesResource(key) || everyAccount && key == "aws:resourceaccount"
	}}
}

// describesResource reports whether a condition key may differ between the resources of an account.
func describesResource(key string) bool {
	service, name, _ := strings.Cut(key, ":")
	family, _, _ := strings.Cut(name, "/")
	return service == "ec2" && name != "region" ||
		slices.Contains([]string{"resourcetag", "existingobjecttag", "versionid", "policyarn", "permissionsboundary"}, family)
}
