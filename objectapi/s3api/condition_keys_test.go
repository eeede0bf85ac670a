package s3api

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAWriteOncePolicyHolds(t *testing.T) {
	e := newEnv(t)
	alice, bob, _ := e.cast()
	alice.can("PUT /bkt/k", "data")
	alice.can("PUT /bkt/source", "other")
	alice.setPolicy(allow("bob", "*", "/*"),
		deny("*", "PutObject", "/*", `"Null":{"s3:if-none-match":"true"},"Bool":{"s3:ObjectCreationOperation":"true"}`))
	upload := "/bkt/k?uploadId=" + element(bob.can("POST /bkt/k?uploads", ""), "UploadId")
	part, _ := bob.do("PUT "+upload+"&partNumber=1", "part")
	for _, c := range [][]string{ // request, body, headers
		{"PUT /bkt/k", "other"},
		{"PUT /bkt/k", "more", offsetHeader, "4"},
		{"PUT /bkt/k", "", "X-Amz-Copy-Source", "bkt/source"},
		{"PUT /bkt/k?renameObject", "", "X-Amz-Rename-Source", "source"},
		{"POST " + upload, "<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>" + part.Header.Get("ETag") + "</ETag></Part></CompleteMultipartUpload>"},
	} {
		bob.cannot(c[0], c[1], c[2:]...)
		bob.cannot(c[0], c[1], append(c[2:], "If-None-Match", `"anything"`)...)
		bob.fails("PreconditionFailed", c[0], c[1], append(c[2:], "If-None-Match", "*")...)
	}
	f := e.signedForm([]byte("other"), `{"key": "k"}, {"If-None-Match": "*"}`, "key", "k", "If-None-Match", "*")
	_, answer := e.sendForm("bkt", f)
	require.Equal(t, "AccessDenied", element(answer, "Code"))
	e.requireCode("NotImplemented", e.rawRequest(post, "/bkt", bytes.NewReader(f.body), "Content-Type", f.contentType, "If-None-Match", "*"))
	require.Equal(t, "data", alice.can("GET /bkt/k", ""))
	bob.can("PUT /bkt/new", "x", "If-None-Match", "*")
}

func TestIfMatchIsOfTheObjectThatIsDecided(t *testing.T) {
	e := newEnv(t)
	alice, bob, _ := e.cast()
	for _, key := range []string{"a", "b", "c"} {
		alice.can("PUT /bkt/"+key, "data")
	}
	alice.setPolicy(allow("bob", "*", "/*"), deny("bob", "PutObject DeleteObject", "/*", `"Null":{"s3:if-match":"true"}`))
	bob.cannot("PUT /bkt/a", "other", "If-Match", "*")
	bob.can("PUT /bkt/a", "data", "If-Match", dataETag)

	bob.fails("AccessDenied", "POST /bkt?delete", "<Delete><Object><Key>a</Key></Object></Delete>")
	bob.fails("NotImplemented", "POST /bkt?delete", "<Delete><Object><Key>a</Key></Object></Delete>", "If-Match", "*")
	require.Contains(t, bob.can("POST /bkt?delete", "<Delete><Object><Key>a</Key><ETag>"+dataETag+"</ETag></Object></Delete>"), "<Deleted>")

	rename := []string{"X-Amz-Rename-Source", "b", "If-Match", dataETag}
	bob.cannot("PUT /bkt/c?renameObject", "", rename...)
	bob.can("PUT /bkt/c?renameObject", "", append(rename, "X-Amz-Rename-Source-If-Match", dataETag)...)
}

func TestAnIgnoredHeaderMeetsNoCondition(t *testing.T) {
	e := newEnv(t, classicBuckets)
	alice, bob, _ := e.cast()
	alice.can("PUT /bkt/k", "data")
	arn, _ := e.kmsKey("mine")
	for _, c := range [][]string{ // key, value, request, body
		{"x-amz-acl", "private", "DELETE /bkt/k", ""},
		{"x-amz-storage-class", "STANDARD", "GET /bkt/k", ""},
		{"x-amz-server-side-encryption", "AES256", "PUT /bkt/k?tagging", oneTag("a", "1")},
		{"x-amz-server-side-encryption-customer-algorithm", "AES256", "DELETE /bkt/k", ""},
		{"x-amz-metadata-directive", "COPY", "PUT /bkt/k", "x"},
		{"x-amz-object-ownership", "BucketOwnerEnforced", "PUT /bkt?ownershipControls", ownershipOf("ObjectWriter")},
		{"x-amz-object-ownership", "BucketOwnerEnforced", "DELETE /bkt?ownershipControls", ""},
		{keyIDHeader, "approved", "PUT /bkt/k?encryption", "<ObjectEncryption><SSE-KMS><KMSKeyArn>" + arn + "</KMSKeyArn></SSE-KMS></ObjectEncryption>"},
		{"prefix", "home/", "GET /bkt?acl&prefix=home/", ""},
		{"max-keys", "1", "GET /bkt?uploads&max-keys=1", ""},
	} {
		alice.setPolicy(allow("bob", "*", "*", `"StringEquals":{"s3:`+c[0]+`":"`+c[1]+`"}`))
		bob.cannot(c[2], c[3], c[0], c[1])
	}
}

func TestKeysAreSetWithoutTheirHeader(t *testing.T) {
	e := newEnv(t, classicBuckets)
	alice, _, _ := e.cast()
	alice.can("PUT /bkt/k", "data")
	arn, _ := e.kmsKey("mine")
	alice.setPolicy(deny("*", "*", "*", `"StringEquals":{"s3:`+keyIDHeader+`":"`+arn+`"}`))
	alice.cannot("PUT /bkt/k?encryption", "<ObjectEncryption><SSE-KMS><KMSKeyArn>"+arn+"</KMSKeyArn></SSE-KMS></ObjectEncryption>")

	alice.setPolicy(deny("*", "*", "*", `"StringEquals":{"s3:x-amz-object-ownership":"ObjectWriter"}`))
	alice.cannot("PUT /bkt?ownershipControls", ownershipOf("ObjectWriter"))
	alice.can("PUT /bkt?ownershipControls", ownershipOf("BucketOwnerPreferred"))

	alice.setPolicy(deny("*", "*", "/*", `"StringEquals":{"s3:x-amz-content-sha256":"UNSIGNED-PAYLOAD"}`))
	alice.presigns = true
	alice.can("GET /bkt/k?x-id=GetObject", "")
	alice.cannot("PUT /bkt/k?x-id=PutObject", "other")
	_, answer := e.post("bkt", []byte("x"), `{"key": "k"}, {"x-amz-content-sha256": "x"}`, "key", "k", "x-amz-content-sha256", "x")
	require.Equal(t, "AccessDenied", element(answer, "Code"))
}

func TestAnAppendCannotClaimOtherAttributes(t *testing.T) {
	e := newEnv(t, classicBuckets)
	alice, _, _ := e.cast()
	e.kmsKey("mine")
	e.kmsKey("other")
	own := []string{"X-Amz-Tagging", "b=2&a=1", "X-Amz-Acl", "private", "X-Amz-Storage-Class", "STANDARD", sseHeader, "aws:kms", keyIDHeader, "alias/mine"}
	alice.can("PUT /bkt/log", "a", append(own, offsetHeader, "0")...)
	for name, value := range map[string]string{
		"X-Amz-Tagging": "a=2", "X-Amz-Acl": "public-read", "X-Amz-Storage-Class": "STANDARD_IA", keyIDHeader: "alias/other",
		"X-Amz-Website-Redirect-Location": "/x", "X-Amz-Object-Lock-Legal-Hold": "ON",
	} {
		alice.fails("InvalidRequest", "PUT /bkt/log", "b", offsetHeader, "1", name, value)
	}
	alice.can("PUT /bkt/log", "b", append(own, offsetHeader, "1")...)
	alice.can("PUT /bkt/log", "c", offsetHeader, "2")
	require.Equal(t, "abc", alice.can("GET /bkt/log", ""))
}
