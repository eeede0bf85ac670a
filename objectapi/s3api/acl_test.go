package s3api

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// AC-1, AC-3, AC-4.
func TestGrantsAllowWhatTheyName(t *testing.T) {
	e := newEnv(t, classicBuckets)
	alice, bob, nobody := e.cast()
	alice.can("PUT /bkt/k", "data")
	for target, requests := range map[string]map[string]string{
		"/bkt":   {"read": "GET /bkt", "write": "PUT /bkt/new", "read-acp": "GET /bkt?acl", "write-acp": "PUT /bkt?acl"},
		"/bkt/k": {"read": "GET /bkt/k", "read-acp": "GET /bkt/k?acl", "write-acp": "PUT /bkt/k?acl"},
	} {
		for _, granted := range []string{"read", "write", "read-acp", "write-acp", "full-control"} {
			for needed, request := range requests {
				alice.can("PUT "+target+"?acl", "", "x-amz-grant-"+granted, `id="`+bob.id+`"`)
				nobody.cannot(request, "", "x-amz-acl", "private")
				if granted == needed || granted == "full-control" {
					bob.can(request, "", "x-amz-acl", "private")
				} else {
					bob.cannot(request, "", "x-amz-acl", "private")
				}
			}
		}
	}
	alice.can("PUT /bkt?acl", "", "x-amz-acl", "public-read-write")
	bob.cannot("DELETE /bkt/new?versionId=null", "")
	bob.cannot("GET /bkt?tagging", "")
	nobody.can("DELETE /bkt/new", "")

	alice.can("PUT /bkt/k?acl", "", "x-amz-acl", "authenticated-read")
	bob.can("GET /bkt/k", "")
	nobody.cannot("GET /bkt/k", "")
	alice.can("PUT /bkt/copy", "", "x-amz-copy-source", "bkt/k")
	bob.cannot("GET /bkt/copy", "")
	alice.can("PUT /bkt/copy?acl", alice.can("GET /bkt/k?acl", ""))
	bob.can("GET /bkt/copy", "")
	alice.setPolicy(deny("bob", "GetObject", "/*"))
	bob.cannot("GET /bkt/k", "")
}

// AC-4, AC-5.
func TestBadACLsChangeNothing(t *testing.T) {
	e := newEnv(t, classicBuckets)
	alice, bob, _ := e.cast()
	before := alice.can("GET /bkt?acl", "")
	const request = "PUT /bkt?acl"
	alice.fails("MissingSecurityHeader", request, "")
	alice.fails("UnexpectedContent", request, before, "x-amz-acl", "public-read")
	alice.fails("InvalidRequest", request, "", "x-amz-acl", "public-read", "x-amz-grant-read", "id="+bob.id)
	alice.fails("InvalidArgument", request, "", "x-amz-acl", "open")
	alice.fails("InvalidArgument", request, "", "x-amz-grant-read", "id=bob")
	alice.fails("InvalidArgument", request, "", "x-amz-grant-read", "uri=http://example.com/all")
	alice.fails("UnresolvableGrantByEmailAddress", request, "", "x-amz-grant-read", "emailAddress=bob@example.com")
	alice.fails("MalformedACLError", request, "", "x-amz-grant-read", strings.Repeat("id=x,", 100)+"id=x")
	alice.fails("MalformedACLError", request, strings.Replace(before, "FULL_CONTROL", "ALL", 1))
	alice.fails("AccessDenied", request, strings.Replace(before, alice.id, bob.id, 1))
	require.Equal(t, before, alice.can("GET /bkt?acl", ""))
}

// AC-2, AC-7.
func TestOwnership(t *testing.T) {
	e := newEnv(t)
	alice, bob, _ := e.cast()
	carol := e.actor(e.user("carol"))
	owner := func(key string) string {
		return element(element(alice.can("GET /bkt?prefix="+key, ""), "Owner"), "DisplayName")
	}
	handOver := []string{"x-amz-acl", "bucket-owner-full-control"}
	alice.setPolicy(allow("bob", "PutObject PutObjectAcl", "/*"), allow("carol", "GetObject", "/*"))
	require.Equal(t, "BucketOwnerEnforced", element(alice.can("GET /bkt?ownershipControls", ""), "ObjectOwnership"))
	bob.can("PUT /bkt/enforced", "x", handOver...)
	bob.fails("AccessControlListNotSupported", "PUT /bkt/x", "x", "x-amz-acl", "private")
	alice.can("PUT /bkt/x", "x", "x-amz-acl", "private")
	alice.fails("AccessControlListNotSupported", "PUT /bkt/x?acl", "", "x-amz-grant-read", "id="+bob.id)
	alice.fails("MalformedXML", "PUT /bkt?ownershipControls", ownershipOf("deleted"))

	alice.can("PUT /bkt?ownershipControls", ownershipOf("BucketOwnerPreferred"))
	bob.can("PUT /bkt/preferred", "x", handOver...)
	bob.can("PUT /bkt/kept", "x")
	alice.can("DELETE /bkt?ownershipControls", "")
	alice.fails("OwnershipControlsNotFoundError", "GET /bkt?ownershipControls", "")
	bob.can("PUT /bkt/shared", "x", handOver...)
	for key, want := range map[string]string{"enforced": "alice", "preferred": "alice", "kept": "bob", "shared": "bob"} {
		require.Equal(t, want, owner(key), key)
	}
	bob.can("GET /bkt/kept", "")
	alice.cannot("GET /bkt/kept", "")
	alice.cannot("PUT /bkt/kept?acl", "", handOver...)
	alice.cannot("PUT /bkt/x", "", "x-amz-copy-source", "bkt/kept")
	alice.can("GET /bkt/shared", "")
	carol.cannot("GET /bkt/shared", "") // a policy gives away only what is the bucket's owner's
	carol.can("GET /bkt/preferred", "")

	alice.can("PUT /bkt?acl", "", "x-amz-grant-read", "id="+bob.id)
	alice.fails("InvalidBucketAclWithObjectOwnership", "PUT /bkt?ownershipControls", ownershipOf("BucketOwnerEnforced"))
	alice.can("PUT /bkt?acl", "", "x-amz-acl", "private")
	alice.can("PUT /bkt?ownershipControls", ownershipOf("BucketOwnerEnforced"))
	require.Equal(t, "alice", owner("kept"))
	alice.can("GET /bkt/kept", "")
	bob.cannot("GET /bkt/kept", "")
}

// BPA-4.
func TestNewBucketsArePrivate(t *testing.T) {
	e := newEnv(t)
	alice, _, _ := e.cast()
	require.Equal(t, 4, strings.Count(alice.can("GET /bkt?publicAccessBlock", ""), "true"))
	alice.cannot("PUT /bkt?policy", policyOf(allow("*", "GetObject", "/*")))
	alice.fails("InvalidBucketAclWithObjectOwnership", "PUT /open", "", "x-amz-acl", "public-read")
	alice.cannot("PUT /open", "", "x-amz-acl", "public-read", "x-amz-object-ownership", "ObjectWriter")
	alice.fails("NoSuchBucket", "GET /open", "")
	alice.can("DELETE /bkt?publicAccessBlock", "")
	alice.fails("NoSuchPublicAccessBlockConfiguration", "GET /bkt?publicAccessBlock", "")
}

// S3-06, BPA-1, BPA-2, BPA-3, BPA-5: each flag does its part and no other's, of the bucket as of
// the account.
func TestBlockPublicAccess(t *testing.T) {
	e := newEnv(t, classicBuckets)
	alice, bob, nobody := e.cast()
	isPublic := func() string { return element(alice.can("GET /bkt?policyStatus", ""), "IsPublic") }
	require.Equal(t, "false", isPublic())
	public := policyOf(allow("*", "GetObject", "/by-policy"), allow("bob", "ListBucket", ""))
	alice.can("PUT /bkt?policy", public)
	require.Equal(t, "true", isPublic())
	alice.can("PUT /bkt/by-policy", "x")
	alice.can("PUT /bkt/by-acl", "x", "x-amz-acl", "public-read")

	account := []string{accountHeader, e.account(alice.key)}
	for target, headers := range map[string][]string{"/bkt?publicAccessBlock": nil, controlPrefix + "configuration/publicAccessBlock": account} {
		for _, flag := range []string{"BlockPublicAcls", "IgnorePublicAcls", "BlockPublicPolicy", "RestrictPublicBuckets"} {
			alice.can("PUT "+target, blockOf(flag), headers...)
			stored := alice.can("GET "+target, "", headers...)
			require.Equal(t, "true", element(stored, flag))
			require.Equal(t, 1, strings.Count(stored, "true"))
			expect := func(blocker string, a actor, request, body string, headers ...string) {
				t.Helper()
				if flag == blocker {
					a.cannot(request, body, headers...)
				} else {
					a.can(request, body, headers...)
				}
			}
			expect("BlockPublicAcls", alice, "PUT /bkt/new", "x", "x-amz-acl", "authenticated-read")
			expect("BlockPublicAcls", alice, "PUT /bkt/by-acl?acl", "", "x-amz-acl", "public-read")
			expect("IgnorePublicAcls", nobody, "GET /bkt/by-acl", "")
			require.Equal(t, flag != "IgnorePublicAcls", strings.Contains(alice.can("GET /bkt/by-acl?acl", ""), "AllUsers"))
			expect("BlockPublicPolicy", alice, "PUT /bkt?policy", public)
			expect("RestrictPublicBuckets", nobody, "GET /bkt/by-policy", "")
			expect("RestrictPublicBuckets", bob, "GET /bkt", "")
		}
		alice.can("DELETE "+target, "", headers...)
		alice.fails("NoSuchPublicAccessBlockConfiguration", "GET "+target, "", headers...)
	}
}
