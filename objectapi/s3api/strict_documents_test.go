package s3api

import (
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/objectapi/checksum"
)

func expiring(filter string) string {
	return "<LifecycleConfiguration><Rule>" + filter + "<Status>Enabled</Status><Expiration><Days>1</Days></Expiration></Rule></LifecycleConfiguration>"
}

// Each document is accepted as it is, and refused with a stray element, attribute or text in any of its elements.
func TestDocumentsRefuseStrayInput(t *testing.T) {
	e := newEnv(t, classicBuckets)
	alice, _, _ := e.cast()
	alice.can("PUT /locked", "", "X-Amz-Bucket-Object-Lock-Enabled", "true")
	alice.can("PUT /locked/k", "data")
	upload := "/bkt/big?uploadId=" + element(alice.can("POST /bkt/big?uploads", ""), "UploadId")
	part, _ := alice.do("PUT "+upload+"&partNumber=1", "part")
	const tag = "<Tag><Key>a</Key><Value>1</Value></Tag>"
	documents := map[string]string{
		"PUT /bkt?lifecycle":         expiring("<Filter><And><Prefix>tmp/</Prefix>" + tag + "</And></Filter>"),
		"PUT /bkt?tagging":           oneTag("a", "1"),
		"PUT /locked/k?tagging":      oneTag("a", "1"),
		"PUT /bkt?publicAccessBlock": blockOf("BlockPublicPolicy"),
		"PUT /bkt?ownershipControls": ownershipOf("ObjectWriter"),
		"PUT /bkt?requestPayment":    "<RequestPaymentConfiguration><Payer>BucketOwner</Payer></RequestPaymentConfiguration>",
		"PUT /bkt?abac":              "<AbacStatus><Status>Disabled</Status></AbacStatus>",
		"PUT /locked?versioning":     "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>",
		"PUT /locked/k?legal-hold":   "<LegalHold><Status>OFF</Status></LegalHold>",
		"PUT /bkt?website":           "<WebsiteConfiguration>" + indexDocument + "</WebsiteConfiguration>",
		"PUT /bkt?metrics&id=m":      "<MetricsConfiguration><Id>m</Id><Filter>" + tag + "</Filter></MetricsConfiguration>",
		"PUT /bkt?cors":              "<CORSConfiguration><CORSRule><AllowedOrigin>*</AllowedOrigin><AllowedMethod>GET</AllowedMethod></CORSRule></CORSConfiguration>",
		"PUT /new":                   "<CreateBucketConfiguration><Tags>" + tag + "</Tags></CreateBucketConfiguration>",
		"POST /bkt?delete":           "<Delete><Quiet>true</Quiet><Object><Key>k</Key><Size>1</Size></Object></Delete>",
		"POST " + upload:             "<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>" + part.Header.Get("ETag") + "</ETag></Part></CompleteMultipartUpload>",
		"PUT /bkt?acl": "<AccessControlPolicy><AccessControlList><Grant><Grantee><ID>" + alice.id +
			"</ID></Grantee><Permission>FULL_CONTROL</Permission></Grant></AccessControlList></AccessControlPolicy>",
	}
	for request, doc := range documents {
		for _, at := range regexp.MustCompile(`<\w+>`).FindAllStringIndex(doc, -1) {
			before, after := doc[:at[1]-1], doc[at[1]:]
			strays := []string{"><stray/>", ` stray="x">`}
			if strings.HasPrefix(after, "<") {
				strays = append(strays, ">stray")
			}
			for _, stray := range strays {
				resp, answer := alice.do(request, before+stray+after)
				require.Equal(t, 400, resp.StatusCode, "%s %s", request, before+stray+after)
				require.Contains(t, element(answer, "Message"), "stray")
			}
		}
		alice.can(request, doc)
	}
}

func TestDocumentsRefuseAmbiguity(t *testing.T) {
	e := newEnv(t, classicBuckets)
	alice, _, _ := e.cast()
	alice.can("PUT /bkt/k", "data")
	for _, doc := range []string{
		expiring("<Filter><And/></Filter>"),
		expiring("<Filter><ObjectSizeGreaterThan/></Filter>"),
		strings.Replace(expiring("<Filter/>"), "<Rule>", "<TransitionDefaultMinimumObjectSize>varies_by_storage_class</TransitionDefaultMinimumObjectSize><Rule>", 1),
	} {
		alice.fails("MalformedXML", "PUT /bkt?lifecycle", doc)
	}
	for _, more := range []string{"<VersionID>null</VersionID>", "<Key>other</Key>", "<Size/>", "<LastModifiedTime/>"} {
		alice.fails("MalformedXML", "POST /bkt?delete", "<Delete><Object><Key>k</Key>"+more+"</Object></Delete>")
	}
	for _, etag := range []string{"", `""`} {
		alice.fails("InvalidArgument", "POST /bkt?delete", "<Delete><Object><Key>k</Key><ETag>"+etag+"</ETag></Object></Delete>")
	}
	require.Equal(t, "data", alice.can("GET /bkt/k", ""))

	grant := "<Grant><Grantee><ID>" + alice.id + "</ID><URI>http://acs.amazonaws.com/groups/global/AllUsers</URI></Grantee><Permission>READ</Permission></Grant>"
	alice.fails("MalformedACLError", "PUT /bkt?acl", "<AccessControlPolicy><AccessControlList>"+grant+"</AccessControlList></AccessControlPolicy>")
	alice.fails("MalformedXML", "PUT /bkt?logging",
		"<BucketLoggingStatus><LoggingEnabled><TargetBucket>bkt</TargetBucket><TargetGrants>"+grant+"</TargetGrants></LoggingEnabled></BucketLoggingStatus>")
}

func TestAStoredRuleWithAnEmptyAndLoads(t *testing.T) {
	c, err := lifecycleSetting.Parse([]byte(expiring("<Filter><And></And></Filter>")))
	require.NoError(t, err)
	require.Len(t, c.Rules, 1)
}

func TestACompletedPartCanHaveEachChecksum(t *testing.T) {
	for _, a := range checksum.All {
		sum := "<" + a.Element() + ">" + checksum.Encode(a.Sum(nil)) + "</" + a.Element() + ">"
		parts, err := parseComplete([]byte("<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>e</ETag>" + sum + "</Part></CompleteMultipartUpload>"))
		require.NoError(t, err)
		require.Equal(t, a, parts[0].Algorithm)
	}
}
