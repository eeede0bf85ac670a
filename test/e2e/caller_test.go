package e2e

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/audit"
	"github.com/cairn-storage/cairn/account/iam/oidc/oidctest"
)

// caller speaks to all services of one gateway, with the SDK's signer. That spares the tests the
// start of the aws command line, and the compiler a client for each service.
type caller struct {
	t    *testing.T
	url  string
	http aws.HTTPClient
	keys aws.Credentials // zero: it does not sign
}

// object is one of JSON.
type object = map[string]any

// reply is what a caller was answered; status 0 and the error if nothing.
type reply struct {
	t      *testing.T
	status int
	body   string
}

func (c caller) as(keys aws.Credentials) caller {
	c.keys = keys
	return c
}

// send may be called by any goroutine. headers are names and values in turn.
func (c caller) send(service, method, path, body string, headers ...string) reply {
	r, err := http.NewRequestWithContext(c.t.Context(), method, c.url+path, strings.NewReader(body))
	if err != nil {
		return reply{c.t, 0, err.Error()}
	}
	for pair := range slices.Chunk(headers, 2) {
		r.Header.Set(pair[0], pair[1])
	}
	if c.keys.HasKeys() {
		sum := fmt.Sprintf("%x", sha256.Sum256([]byte(body)))
		r.Header.Set("X-Amz-Content-Sha256", sum)
		if err := v4.NewSigner().SignHTTP(r.Context(), c.keys, r, sum, service, region, time.Now()); err != nil {
			return reply{c.t, 0, err.Error()}
		}
	}
	resp, err := c.http.Do(r)
	if err != nil {
		return reply{c.t, 0, err.Error()}
	}
	defer resp.Body.Close()
	b, err := io.ReadAll(resp.Body)
	if err != nil {
		return reply{c.t, 0, err.Error()}
	}
	return reply{c.t, resp.StatusCode, string(b)}
}

func (c caller) s3(method, path, body string) reply { return c.send("s3", method, path, body) }

// query calls IAM, STS or EC2. parameters are names and values in turn.
func (c caller) query(service, action string, parameters ...string) reply {
	versions := map[string]string{"iam": "2010-05-08", "sts": "2011-06-15", "ec2": "2016-11-15"}
	form := url.Values{"Action": {action}, "Version": {versions[service]}}
	for pair := range slices.Chunk(parameters, 2) {
		form.Set(pair[0], pair[1])
	}
	return c.send(service, http.MethodPost, "/", form.Encode(), "Content-Type", "application/x-www-form-urlencoded")
}

// rpc calls KMS or CloudTrail.
func (c caller) rpc(service, operation string, in object) reply {
	targets := map[string]string{"kms": "TrentService.", "cloudtrail": "CloudTrail_20131101."}
	return c.send(service, http.MethodPost, "/", toJSON(c.t, in), "Content-Type", "application/x-amz-json-1.1", "X-Amz-Target", targets[service]+operation)
}

func (c caller) efs(method, path string, in object) reply {
	return c.send("elasticfilesystem", method, "/2015-02-01/"+path, toJSON(c.t, in), "Content-Type", "application/json")
}

func toJSON(t *testing.T, v any) string {
	b, err := json.Marshal(v)
	require.NoError(t, err)
	return string(b)
}

// document returns a policy.
func document(t *testing.T, statements ...object) string {
	return toJSON(t, object{"Version": "2012-10-17", "Statement": statements})
}

func (r reply) ok() reply {
	r.t.Helper()
	require.Equal(r.t, 2, r.status/100, r.body)
	return r
}

func (r reply) refused(code string) {
	r.t.Helper()
	require.Equal(r.t, 4, r.status/100, r.body)
	require.Contains(r.t, r.body, code)
}

// field returns the first text of a name in a success, be that XML or JSON.
func (r reply) field(name string) string {
	r.t.Helper()
	found := regexp.MustCompile(`(?:<` + name + `>|"` + name + `":\s*")([^<"]+)`).FindStringSubmatch(r.ok().body)
	require.NotNil(r.t, found, "no %s in %s", name, r.body)
	return found[1]
}

// session returns the credentials in an answer of STS.
func (r reply) session() aws.Credentials {
	r.t.Helper()
	return aws.Credentials{AccessKeyID: r.field("AccessKeyId"), SecretAccessKey: r.field("SecretAccessKey"), SessionToken: r.field("SessionToken")}
}

// newUser makes an IAM user and returns its access key.
func (c caller) newUser(name string) aws.Credentials {
	c.query("iam", "CreateUser", "UserName", name).ok()
	key := c.query("iam", "CreateAccessKey", "UserName", name)
	return aws.Credentials{AccessKeyID: key.field("AccessKeyId"), SecretAccessKey: key.field("SecretAccessKey")}
}

// newWebRole makes a role for one subject of an issuer, and returns its ARN.
func (c caller) newWebRole(name string, issuer *oidctest.Issuer, subject string) string {
	provider := c.query("iam", "CreateOpenIDConnectProvider", "Url", issuer.URL,
		"ClientIDList.member.1", oidctest.ClientID, "ThumbprintList.member.1", issuer.Thumbprint).field("OpenIDConnectProviderArn")
	return c.query("iam", "CreateRole", "RoleName", name, "AssumeRolePolicyDocument", document(c.t, object{
		"Effect": "Allow", "Action": "sts:AssumeRoleWithWebIdentity", "Principal": object{"Federated": provider},
		"Condition": object{"StringEquals": object{issuer.Name + ":sub": subject}},
	})).field("Arn")
}

func (c caller) logIn(role, token string) reply {
	return c.as(aws.Credentials{}).query("sts", "AssumeRoleWithWebIdentity", "RoleArn", role, "RoleSessionName", "pod", "WebIdentityToken", token)
}

// events returns the records in the history of the caller's account, newest first, as they are told.
func (c caller) events() (all []string) {
	for in := (object{}); ; {
		var page struct {
			Events    []struct{ CloudTrailEvent string }
			NextToken string
		}
		require.NoError(c.t, json.Unmarshal([]byte(c.rpc("cloudtrail", "LookupEvents", in).ok().body), &page))
		for _, e := range page.Events {
			all = append(all, e.CloudTrailEvent)
		}
		if in["NextToken"] = page.NextToken; page.NextToken == "" {
			return all
		}
	}
}

// awaitEvent returns the newest record of a name and an error code that has a text in it. Those of
// reads and refusals are written a moment after their answers.
func (c caller) awaitEvent(name, errorCode, part string) audit.Record {
	c.t.Helper()
	for end := time.Now().Add(toolTime() / 3); ; time.Sleep(100 * time.Millisecond) {
		events := c.events()
		for _, text := range events {
			var r audit.Record
			require.NoError(c.t, json.Unmarshal([]byte(text), &r))
			if r.Name == name && r.ErrorCode == errorCode && strings.Contains(text, part) {
				return r
			}
		}
		require.True(c.t, time.Now().Before(end), "no %s with the error %q and %q in %s", name, errorCode, part, events)
	}
}
