package iamapi

import (
	"context"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"html"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/url"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/api/access"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/iamtest"
	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/memstore"
)

const (
	trustAll = `{"Version":"2012-10-17","Statement":{"Effect":"Allow","Action":"sts:AssumeRole","Principal":{"AWS":"*"}}}`
	readS3   = "arn:aws:iam::aws:policy/AmazonS3ReadOnlyAccess"
)

// allKinds are those of the rows that IAM has.
var allKinds = []store.NameKind{
	store.NameAccount, store.NameAccessKey, store.NameDevice, store.NameUser, store.NameGroup, store.NameRole, store.NamePolicy,
	store.NameInstanceProfile, store.NameProvider, store.NameAccountAlias, store.NameLedger, store.NameKeyUse,
}

// client calls one gateway as one caller.
type client struct {
	iamtest.World
	api     *API
	caller  iamtest.Caller
	presign bool
}

// newClient returns the root of the account acme in a new cluster.
func newClient(t *testing.T) client {
	c := client{World: iamtest.World{T: t}}.gateway(memstore.New())
	return c.as(c.Root("acme"))
}

// gateway returns the client at a new gateway over a registry.
func (c client) gateway(names store.Names) client {
	c.Names, c.IAM = names, iam.New(names, [32]byte{1})
	api, err := New(access.Config{IAM: c.IAM, Region: "us-east-1", Logger: slog.New(slog.DiscardHandler)}, names, nil)
	require.NoError(c.T, err)
	c.T.Cleanup(api.Close)
	c.api = api
	return c
}

// fork returns the client in a cluster that has what its own has now.
func (c client) fork(t *testing.T) client {
	names := memstore.New()
	for _, kind := range allKinds {
		rows, err := c.Names.ListNames(t.Context(), kind, "", "", 100)
		require.NoError(t, err)
		for _, n := range rows {
			_, err := names.CreateName(t.Context(), n)
			require.NoError(t, err)
		}
	}
	c.T = t
	return c.gateway(names)
}

func (c client) as(who iamtest.Caller) client {
	c.caller = who
	return c
}

// allowed returns the client as a new user of acme with a policy of these statements.
func (c client) allowed(statements ...string) client {
	return c.as(c.User("acme", iamtest.Inline(`{"Version":"2012-10-17","Statement":[`+strings.Join(statements, ",")+`]}`)))
}

// arn returns that of a resource in the caller's account.
func (c client) arn(resource string) string {
	account, _, _, _ := iam.SplitARN(c.caller.ARN)
	return "arn:aws:iam::" + account + ":" + resource
}

// answer is the XML of one.
type answer string

// all returns the texts of the elements of a name.
func (a answer) all(name string) (texts []string) {
	for _, m := range regexp.MustCompile("<"+name+">([^<]*)</").FindAllStringSubmatch(string(a), -1) {
		texts = append(texts, html.UnescapeString(m[1]))
	}
	return texts
}

// get returns the first of them, or "".
func (a answer) get(name string) string { return append(a.all(name), "")[0] }

// code returns that of an error, or "".
func (a answer) code() string {
	_, rest, _ := strings.Cut(string(a), "<Code>")
	code, _, _ := strings.Cut(rest, "<")
	return code
}

// try calls an operation; parameters are NAME=VALUE.
func (c client) try(operation string, parameters ...string) answer {
	form := url.Values{"Action": {operation}, "Version": {"2010-05-08"}}
	for _, p := range parameters {
		name, value, _ := strings.Cut(p, "=")
		form.Set(name, value)
	}
	w := httptest.NewRecorder()
	c.api.ServeHTTP(w, c.sign(form))
	return answer(w.Body.String())
}

func (c client) sign(form url.Values) *http.Request {
	const host = "http://cairn.test"
	ctx, signer := context.Background(), v4.NewSigner()
	credentials := aws.Credentials{AccessKeyID: c.caller.AccessKey, SecretAccessKey: c.caller.Secret, SessionToken: c.caller.Token}
	hash := func(body string) string { sum := sha256.Sum256([]byte(body)); return hex.EncodeToString(sum[:]) }
	if c.presign {
		form.Set("X-Amz-Expires", "60")
		r := httptest.NewRequest(http.MethodGet, host+"/?"+form.Encode(), nil)
		signed, _, _ := signer.PresignHTTP(ctx, credentials, r, hash(""), Service, "us-east-1", time.Now())
		r = httptest.NewRequest(http.MethodGet, signed, nil)
		r.RequestURI = strings.TrimPrefix(signed, host)
		return r
	}
	body := form.Encode()
	r := httptest.NewRequest(http.MethodPost, host+"/", strings.NewReader(body))
	r.RequestURI = "/"
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	_ = signer.SignHTTP(ctx, credentials, r, hash(body), Service, "us-east-1", time.Now()) // else it is refused as unsigned
	return r
}

// do calls an operation that must succeed.
func (c client) do(operation string, parameters ...string) answer {
	c.T.Helper()
	return c.fails("", operation, parameters...)
}

// fails calls an operation that must end with an error of a code.
func (c client) fails(code, operation string, parameters ...string) answer {
	c.T.Helper()
	a := c.try(operation, parameters...)
	require.Equal(c.T, code, a.code(), "%s %.300q: %s", operation, parameters, a)
	return a
}

// pages returns the texts of the elements of a name from all pages of a list, each of one item.
func (c client) pages(name, operation string, parameters ...string) (texts []string) {
	c.T.Helper()
	for marker := []string{"MaxItems=1"}; ; {
		a := c.do(operation, append(marker, parameters...)...)
		if texts = append(texts, a.all(name)...); a.get("IsTruncated") == "false" {
			return texts
		}
		require.Less(c.T, len(texts), 100, "the list does not end")
		marker = []string{"MaxItems=1", "Marker=" + a.get("Marker")}
	}
}

// login gives a user a key and returns the client as that user.
func (c client) login(user string) client {
	a := c.do("CreateAccessKey", "UserName="+user)
	return c.as(iamtest.Caller{AccessKey: a.get("AccessKeyId"), Secret: a.get("SecretAccessKey"), ARN: c.arn("user/" + user)})
}

// may reports whether the caller is allowed an action now, as any service would ask.
func (c client) may(action string) bool {
	return c.Identity(c.caller).Decide(&iam.Request{Action: action, Resource: "arn:aws:s3:::b/k"}).Allowed()
}

func (c client) policy(name, document string) string {
	return c.do("CreatePolicy", "PolicyName="+name, "PolicyDocument="+document).get("Arn")
}

func (c client) device(name string) iam.Device {
	a := c.do("CreateVirtualMFADevice", "VirtualMFADeviceName="+name)
	seed, err := base64.StdEncoding.DecodeString(a.get("Base32StringSeed"))
	require.NoError(c.T, err)
	return iam.Device{Serial: a.get("SerialNumber"), Seed: string(seed)}
}

// codes returns the parameters that give a user's device with the code that it shows at a time,
// and the one before.
func (c client) codes(user string, d iam.Device, at time.Time) []string {
	return []string{
		"UserName=" + user, "SerialNumber=" + d.Serial,
		"AuthenticationCode1=" + c.code(d, at.Add(-30*time.Second)), "AuthenticationCode2=" + c.code(d, at),
	}
}

func (c client) code(d iam.Device, at time.Time) string {
	code, err := d.Code(at)
	require.NoError(c.T, err)
	return code
}

func allow(action string) string { return iamtest.Policy("Allow", action, "*") }
