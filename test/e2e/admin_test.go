package e2e

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/chaos/testproc"
	"github.com/cairn-storage/cairn/client"
)

// operator is the command line on a host that has no node.
type operator struct {
	*tool
	cluster     *testproc.Cluster
	fingerprint string
}

func (o operator) url(t *testing.T, node string) string {
	info, err := client.ReadServerInfo(o.cluster.Node(node).Dir)
	require.NoError(t, err)
	return strings.Replace(info.URL, "http:", "https:", 1)
}

// as returns the command line of another user, on another host.
func (o operator) as(t *testing.T, key aws.Credentials) *tool {
	return o.with("HOME="+t.TempDir(), "AWS_ACCESS_KEY_ID="+key.AccessKeyID, "AWS_SECRET_ACCESS_KEY="+key.SecretAccessKey, "AWS_SESSION_TOKEN="+key.SessionToken)
}

func requireExit(t *testing.T, c *tool, code int, message string, args ...string) {
	t.Helper()
	out, errw, err := c.try(t, args...)
	var exit *exec.ExitError
	require.ErrorAs(t, err, &exit, "%v", args)
	require.Equal(t, code, exit.ExitCode(), "%v: %s", args, errw)
	require.Contains(t, out+errw, message)
}

// scrape returns the status and the body of a request with a bearer token, as curl makes it.
func (o operator) scrape(t *testing.T, caFile, token, url string) string {
	return newTool(t, o.cluster, "curl").run(t, "-sS", "--cacert", caFile, "-H", "Authorization: Bearer "+token, "-w", "status %{http_code}", url)
}

func TestAdminFromAnywhere(t *testing.T) {
	c := startCluster(t, testproc.Options{Zones: 3, Nodes: 1})
	var ca client.CA
	cairnJSON(t, c.Node("a1"), &ca, "ca", "show")
	o := operator{newTool(t, c, cairnBinary), c, ca.Fingerprint}
	caFile := filepath.Join(t.TempDir(), "ca.pem")
	require.NoError(t, os.WriteFile(caFile, []byte(ca.PEM), 0o600))

	requireExit(t, o.tool, 6, ca.Fingerprint, "login", o.url(t, "b1"))
	requireExit(t, o.tool, 6, "does not belong to the cluster", "login", o.url(t, "b1"), "--fingerprint", strings.Repeat("0", 64))
	requireExit(t, o.with("AWS_SECRET_ACCESS_KEY=wrong"), 6, "check the access key", "login", o.url(t, "b1"), "--ca", caFile)
	o.run(t, "login", o.url(t, "c1"), "--ca", caFile, "--name", "other")
	o.run(t, "login", o.url(t, "b1"), "--fingerprint", ca.Fingerprint)
	saved := o.with("AWS_ACCESS_KEY_ID=", "AWS_SECRET_ACCESS_KEY=")
	require.Contains(t, saved.run(t, "status", "--json"), `"from": "b1"`)
	require.Contains(t, saved.run(t, "status", "--json", "--admin", "other"), `"from": "c1"`)
	saved.run(t, "fs", "create", "home")
	saved.run(t, "fs", "snapshot", "home", "--name", "50% + a b")
	saved.run(t, "fs", "delete", "home@50% + a b")
	requireExit(t, saved, 4, "not found", "fs", "du", "home:/a b+c")

	t.Run("Policies", o.testPolicies)
	token := strings.TrimSpace(saved.run(t, "metrics", "token"))
	require.Contains(t, o.scrape(t, caFile, token, o.url(t, "c1")+"/metrics"), `cairn_certificate_expiry_timestamp_seconds{certificate="node",node="a1"}`)
	require.Contains(t, o.scrape(t, caFile, token, o.url(t, "c1")+"/v1/status"), "status 403")
	old, token := token, strings.TrimSpace(saved.run(t, "metrics", "token", "--rotate"))
	require.Contains(t, o.scrape(t, caFile, old, o.url(t, "b1")+"/metrics"), "status 403")

	t.Run("RotateCA", func(t *testing.T) {
		o.testRotation(t, saved)
		require.Contains(t, o.scrape(t, caFile, token, o.url(t, "a1")+"/metrics"), "status 200", "the former CA's file still works")
		require.Contains(t, o.scrape(t, filepath.Join(c.Node("c1").Dir, "ca.pem"), token, o.url(t, "a1")+"/metrics"), "status 200")
	})

	c.Node("a1").Kill()
	c.Node("c1").Kill()
	require.Contains(t, o.scrape(t, caFile, token, o.url(t, "b1")+"/metrics"), "status 200", "without a quorum")
	require.Contains(t, saved.run(t, "status", "--json"), `"from": "b1"`)
	saved.run(t, "logout")
	requireExit(t, saved, 3, "no server is running", "status")
}

func (o operator) testPolicies(t *testing.T) {
	root, url := rootCaller(t, o.cluster), o.url(t, "a1")
	login := []string{"login", url, "--fingerprint", o.fingerprint}
	user := func(name, policy string) *tool {
		key := root.newUser(name)
		root.query("iam", "AttachUserPolicy", "UserName", name, "PolicyArn", "arn:aws:iam::aws:policy/"+policy).ok()
		return o.as(t, key)
	}
	for _, policy := range []string{"CairnReadOnlyAccess", "PowerUserAccess"} {
		reader := user(policy, policy)
		reader.run(t, login...)
		reader.run(t, "plan", "--without", "a")
		requireExit(t, reader, 6, "cairn:Administer", "node", "token")
		requireExit(t, reader, 6, "cairn:Administer", "volume", "create", "db", "--size", "1GiB")
	}
	// A policy that was written before the narrow actions existed does not gain their routes.
	older := root.newUser("older")
	root.query("iam", "PutUserPolicy", "UserName", "older", "PolicyName", "p", "PolicyDocument", document(t,
		object{"Effect": "Allow", "Action": "cairn:*", "Resource": "*"}, object{"Effect": "Deny", "Action": "cairn:Administer", "Resource": "*"})).ok()
	requireExit(t, o.as(t, older).with("CAIRN_ADMIN="+url, "CAIRN_ADMIN_FINGERPRINT="+o.fingerprint), 6, "cairn:Administer", "volume", "create", "db", "--size", "1GiB")
	admin := user("ada", "CairnAdministratorAccess")
	admin.run(t, login...)
	admin.run(t, "account", "add", "acme")
	require.Contains(t, admin.run(t, "audit", "--user", "ada"), "POST /v1/iam/accounts")
	requireExit(t, user("sam", "AmazonS3FullAccess"), 6, "cairn:Read", login...)

	var key client.AccessKey
	require.NoError(t, json.Unmarshal([]byte(admin.run(t, "iam", "key", "add", "acme", "--json")), &key))
	requireExit(t, o.as(t, aws.Credentials{AccessKeyID: key.ID, SecretAccessKey: key.Secret}), 6, "not in the root account", login...)

	session := o.as(t, root.query("sts", "GetSessionToken").session())
	session.run(t, login...)
	requireExit(t, session, 6, "temporary credential", "iam", "key", "add", "root")

	// The SDK's signer, with the body's hash.
	root.url = strings.Replace(url, "https:", "http:", 1)
	root.send("cairn", "POST", "/v1/iam/accounts", `{"name":"signed"}`).ok()
	root.send("s3", "GET", "/v1/status", "").refused("")
}

// testRotation shows that clients which know only the former CA go on, also over new connections.
func (o operator) testRotation(t *testing.T, saved *tool) {
	needFUSE(t)
	dir := t.TempDir()
	saved.run(t, "mount", "home", dir) // with the context's key
	defer saved.run(t, "umount", dir)
	var next client.CA
	require.NoError(t, json.Unmarshal([]byte(saved.run(t, "ca", "rotate", "--json")), &next))
	require.NotEqual(t, o.fingerprint, next.Fingerprint)
	require.False(t, next.Rotating)
	require.Contains(t, saved.run(t, "fs", "show", "home"), next.Fingerprint)
	for _, n := range o.cluster.Nodes() {
		saved.run(t, "node", "ok-to-stop", n.Name, "--wait")
		require.NoError(t, n.Stop())
		require.NoError(t, n.Start())
		require.NoError(t, n.WaitReady(t.Context()))
		require.NoError(t, os.WriteFile(filepath.Join(dir, n.Name), nil, 0o600))
	}
	saved.run(t, "mount", "home", dir, "--reconnect") // with the new fingerprint
	require.FileExists(t, filepath.Join(dir, "a1"))
	saved.run(t, "status", "--admin", "other")
}
