package s3api

import (
	"crypto/md5"
	"fmt"
	"net/http"
	"strings"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/iam"
)

func classicBuckets(c *Config) { c.ClassicBuckets = true }

// actor sends requests as a user, as a service, or as nobody.
type actor struct {
	e       *env
	key     iam.Key
	id      string // canonical
	service *iam.Identity

	arn, token string // of a user or a session
	presigns   bool
}

func (e *env) actor(key iam.Key) actor {
	who, err := e.iam.Authenticate(e.t.Context(), key.ID)
	require.NoError(e.t, err)
	return actor{e: e, key: key, id: who.CanonicalID}
}

// cast returns the owner of a new bucket named "bkt", another user, and the anonymous.
func (e *env) cast() (alice, bob, nobody actor) {
	e.bucket("bkt")
	return e.actor(e.key), e.actor(e.user("bob")), actor{e: e}
}

// do sends a request such as "GET /bkt/key".
func (a actor) do(request, body string, headers ...string) (*http.Response, string) {
	method, target, _ := strings.Cut(request, " ")
	req := a.e.rawRequest(method, target, strings.NewReader(body), headers...)
	if body != "" {
		sum := md5.Sum([]byte(body))
		req.Header.Set("Content-MD5", b64(sum[:]))
	}
	if a.service != nil {
		resp, err := a.e.gateway.Transport(a.service).RoundTrip(req)
		require.NoError(a.e.t, err)
		return resp, fmt.Sprint(resp.Body.Close())
	}
	if a.key.ID != "" {
		a.sign(req)
	}
	return a.e.send(req)
}

// can requires that a request succeeds, and returns the answer's body.
func (a actor) can(request, body string, headers ...string) string {
	a.e.t.Helper()
	resp, answer := a.do(request, body, headers...)
	require.Less(a.e.t, resp.StatusCode, 300, "%s %v: %s", request, headers, answer)
	return answer
}

// cannot requires that a request is denied.
func (a actor) cannot(request, body string, headers ...string) {
	a.e.t.Helper()
	resp, answer := a.do(request, body, headers...)
	require.Equal(a.e.t, http.StatusForbidden, resp.StatusCode, "%s %v: %s", request, headers, answer)
}

// fails requires the code of a request's error.
func (a actor) fails(want, request, body string, headers ...string) {
	a.e.t.Helper()
	_, answer := a.do(request, body, headers...)
	require.Equal(a.e.t, want, element(answer, "Code"), "%s %v: %s", request, headers, answer)
}

// setPolicy gives "bkt" a policy of the statements.
func (a actor) setPolicy(statements ...string) {
	a.e.t.Helper()
	a.can("PUT /bkt?policy", policyOf(statements...))
}

func policyOf(statements ...string) string {
	return `{"Version":"2012-10-17","Statement":[` + strings.Join(statements, ",") + `]}`
}

// policyStatement returns a statement for "*" or the user of a name. Actions are parted by
// spaces; the resource is what follows the ARN of "bkt".
func policyStatement(effect, user, actions, resource string, conditions ...string) string {
	if user != "*" {
		user = iam.RootARN(user)
	}
	return fmt.Sprintf(`{"Effect":%q,"Principal":{"AWS":%q},"Action":["s3:%s"],"Resource":"arn:aws:s3:::bkt%s","Condition":{%s}}`,
		effect, user, strings.ReplaceAll(actions, " ", `","s3:`), resource, strings.Join(conditions, ","))
}

func allow(user, actions, resource string, conditions ...string) string {
	return policyStatement("Allow", user, actions, resource, conditions...)
}

func deny(user, actions, resource string, conditions ...string) string {
	return policyStatement("Deny", user, actions, resource, conditions...)
}

func oneTag(name, value string) string {
	return "<Tagging><TagSet><Tag><Key>" + name + "</Key><Value>" + value + "</Value></Tag></TagSet></Tagging>"
}

func blockOf(flag string) string {
	return "<PublicAccessBlockConfiguration><" + flag + ">true</" + flag + "></PublicAccessBlockConfiguration>"
}

func ownershipOf(kind string) string {
	return "<OwnershipControls><Rule><ObjectOwnership>" + kind + "</ObjectOwnership></Rule></OwnershipControls>"
}

// uploadInParts makes an object in "bkt" of one part.
func (a actor) uploadInParts(key string, headers ...string) {
	a.e.t.Helper()
	target := "/bkt/" + key + "?uploadId=" + element(a.can("POST /bkt/"+key+"?uploads", "", headers...), "UploadId")
	resp, body := a.do("PUT "+target+"&partNumber=1", "part")
	require.Equal(a.e.t, http.StatusOK, resp.StatusCode, body)
	a.can("POST "+target, "<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>"+resp.Header.Get("ETag")+"</ETag></Part></CompleteMultipartUpload>")
}
