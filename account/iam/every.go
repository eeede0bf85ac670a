package iam

import (
	"slices"
	"strings"

	"github.com/cairn-storage/cairn/account/iam/policy"
)

// set returns what a request with Every is about.
func (r *Request) set() *policy.Set {
	many := strings.HasSuffix(r.Resource, "*")
	everyAccount := r.Owner == ""
	return &policy.Set{Varies: func(key string) bool {
		if key == "s3:prefix" {
			return strings.HasPrefix(r.Action, "s3:ListBucket")
		}
		return many && (describesResource(key) || everyAccount && key == "aws:resourceaccount")
	}}
}

// describesResource reports whether a condition key may differ between the resources of an account.
func describesResource(key string) bool {
	service, name, _ := strings.Cut(key, ":")
	family, _, _ := strings.Cut(name, "/")
	return service == "ec2" && name != "region" ||
		slices.Contains([]string{"resourcetag", "existingobjecttag", "requestobjecttag", "requestobjecttagkeys", "versionid", "policyarn", "permissionsboundary"}, family)
}
