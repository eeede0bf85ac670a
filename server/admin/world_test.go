package admin_test

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"html"
	"io"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/node/config"
	"github.com/cairn-storage/cairn/server"
)

// world is a node that is called through the AWS APIs, the admin API and the console.
type world struct {
	*client.ServerInfo
	api     *client.Client // with the node's token
	root    *principal
	account string // the number of the root account
	names   int
	point   string // the newest off-site point
}

// withOffsite gives a node an off-site backup.
func withOffsite(t *testing.T) func(*server.Config) {
	target := t.TempDir()
	return func(c *server.Config) {
		c.Settings.Offsite = config.Default().Offsite
		c.Settings.Offsite.Target = target
	}
}

func newWorld(t *testing.T, changes ...func(*server.Config)) *world {
	w := &world{ServerInfo: startNode(t, changes...)}
	w.api = must(client.New(client.Config{Address: w.URL, Token: w.Token}))(t)
	w.root = w.rootOf(t, "root")
	w.account = must(w.api.ListAccounts(t.Context()))(t)[0].AccountID
	return w
}

func (w *world) rootOf(t *testing.T, account string) *principal {
	key := must(w.api.CreateAccessKey(t.Context(), account))(t)
	return &principal{world: w, keys: aws.Credentials{AccessKeyID: key.ID, SecretAccessKey: key.Secret}}
}

// newName returns a name that fits every type of resource.
func (w *world) newName() string {
	w.names++
	return fmt.Sprint("name-", w.names)
}

type object = map[string]any

func toJSON(v any) string {
	b, _ := json.Marshal(v)
	return string(b)
}

func document(statements ...object) string {
	return toJSON(object{"Version": "2012-10-17", "Statement": statements})
}

func allow(actions ...string) object {
	return object{"Effect": "Allow", "Action": actions, "Resource": "*"}
}

func allowAllBut(actions ...string) object {
	return object{"Effect": "Allow", "NotAction": actions, "Resource": "*"}
}

func deny(resource string, actions ...string) object {
	return object{"Effect": "Deny", "Action": actions, "Resource": resource}
}

// principal is a user, a session or an account's root.
type principal struct {
	*world
	name    string
	keys    aws.Credentials
	browser *http.Client
}

func (p *principal) newUser(t *testing.T, statements ...object) *principal {
	u := &principal{world: p.world, name: p.newName()}
	p.query(t, "iam", "CreateUser", "UserName", u.name).ok(t)
	u.keys = p.query(t, "iam", "CreateAccessKey", "UserName", u.name).ok(t).keys()
	if len(statements) > 0 {
		p.query(t, "iam", "PutUserPolicy", "UserName", u.name, "PolicyName", "p", "PolicyDocument", document(statements...)).ok(t)
	}
	return u
}

func (p *principal) setPolicy(t *testing.T, statements ...object) {
	p.root.query(t, "iam", "PutUserPolicy", "UserName", p.name, "PolicyName", "p", "PolicyDocument", document(statements...)).ok(t)
}

func (w *world) userWith(t *testing.T, builtIn string) *principal {
	u := w.root.newUser(t)
	w.root.query(t, "iam", "AttachUserPolicy", "UserName", u.name, "PolicyArn", "arn:aws:iam::aws:policy/"+builtIn).ok(t)
	return u
}

// newPolicy returns the ARN of a new managed policy.
func (w *world) newPolicy(t *testing.T, statements ...object) string {
	return w.root.query(t, "iam", "CreatePolicy", "PolicyName", w.newName(), "PolicyDocument", document(statements...)).ok(t).element("Arn")
}

type reply struct {
	status int
	body   string
}

func (r reply) ok(t *testing.T) reply {
	t.Helper()
	require.Less(t, r.status, 400, r.body)
	return r
}

// denied fails the test for any other failure than a denial.
func (r reply) denied(t *testing.T) bool {
	t.Helper()
	if r.status == http.StatusForbidden || r.status == http.StatusBadRequest && strings.Contains(r.body, "AccessDeniedException") {
		return true
	}
	r.ok(t)
	return false
}

func (r reply) element(name string) string {
	return append(regexp.MustCompile("<"+name+">([^<]*)<").FindStringSubmatch(r.body), "", "")[1]
}

func (r reply) keys() aws.Credentials {
	return aws.Credentials{AccessKeyID: r.element("AccessKeyId"), SecretAccessKey: r.element("SecretAccessKey"), SessionToken: r.element("SessionToken")}
}

func receive(t *testing.T, c *http.Client, r *http.Request) reply {
	resp := must(c.Do(r))(t)
	defer resp.Body.Close()
	return reply{resp.StatusCode, html.UnescapeString(string(must(io.ReadAll(resp.Body))(t)))}
}

// send signs a request, whose route is "METHOD PATH", for a service. header has pairs of name and value.
func (p *principal) send(t *testing.T, service, route, body string, header ...string) reply {
	method, path, _ := strings.Cut(route, " ")
	base := p.S3
	if service == "cairn" {
		base = p.URL
	}
	r := must(http.NewRequestWithContext(t.Context(), method, base+path, strings.NewReader(body)))(t)
	for pair := range slices.Chunk(header, 2) {
		r.Header.Set(pair[0], pair[1])
	}
	sum := sha256.Sum256([]byte(body))
	r.Header.Set("X-Amz-Content-Sha256", hex.EncodeToString(sum[:]))
	require.NoError(t, v4.NewSigner().SignHTTP(t.Context(), p.keys, r, hex.EncodeToString(sum[:]), service, "us-east-1", time.Now()))
	return receive(t, http.DefaultClient, r)
}

func (p *principal) admin(t *testing.T, route string, body ...object) reply {
	if len(body) == 0 {
		return p.send(t, "cairn", route, "")
	}
	return p.send(t, "cairn", route, toJSON(body[0]))
}

func form(pairs ...string) string {
	values := url.Values{}
	for pair := range slices.Chunk(pairs, 2) {
		values.Set(pair[0], pair[1])
	}
	return values.Encode()
}

func (p *principal) query(t *testing.T, service, action string, pairs ...string) reply {
	version := map[string]string{"iam": "2010-05-08", "sts": "2011-06-15", "ec2": "2016-11-15"}[service]
	return p.send(t, service, "POST /", form(append(pairs, "Action", action, "Version", version)...), "Content-Type", "application/x-www-form-urlencoded")
}

func (p *principal) kms(t *testing.T, operation string, input object) reply {
	return p.send(t, "kms", "POST /", toJSON(input), "Content-Type", "application/x-amz-json-1.1", "X-Amz-Target", "TrentService."+operation)
}

func (p *principal) efs(t *testing.T, method, path string, input ...object) reply {
	body := ""
	if len(input) > 0 {
		body = toJSON(input[0])
	}
	return p.send(t, "elasticfilesystem", method+" /2015-02-01/"+path, body)
}

// console gets a page, or with pairs of name and value submits its form.
func (p *principal) console(t *testing.T, path string, pairs ...string) reply {
	if p.browser == nil {
		p.browser = &http.Client{Jar: must(cookiejar.New(nil))(t), CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
		p.console(t, "/login", "key", p.keys.AccessKeyID, "secret", p.keys.SecretAccessKey).ok(t)
	}
	method := http.MethodGet
	if len(pairs) > 0 {
		method = http.MethodPost
	}
	r := must(http.NewRequestWithContext(t.Context(), method, p.URL+path, strings.NewReader(form(pairs...))))(t)
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	return receive(t, p.browser, r)
}

// explain returns the verdict of the console's page "Why denied?" about the principal itself.
func (p *principal) explain(t *testing.T, action, resource string, pairs ...string) (denied bool, page string) {
	page = p.console(t, "/explain?"+form(append(pairs, "action", action, "resource", resource)...)).ok(t).body
	denied = strings.Contains(page, "is not authorized to perform")
	require.NotEqual(t, denied, strings.Contains(page, "is authorized to perform"), page)
	return denied, page
}
