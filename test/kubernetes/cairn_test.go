package kubernetes

import (
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/chaos/testproc"
	"github.com/cairn-storage/cairn/client"
)

// cairnCluster is a Cairn cluster outside Kubernetes, with one node in each of the zones a, b and c.
type cairnCluster struct {
	*testproc.Cluster
	t      *testing.T
	binary string
}

// startCairn gives every node an address of its own, which a guest can reach too.
func startCairn(t *testing.T, logs string) *cairnCluster {
	t.Helper()
	binary, err := testproc.Build(t.Context(), t.TempDir())
	require.NoError(t, err)
	c, err := testproc.Start(t.Context(), testproc.Options{
		Binary: binary, Dir: t.TempDir(), Zones: 3, Nodes: 1, Network: true, Settings: []string{"nbd_tls: {auto: true}"},
	})
	require.NoError(t, err)
	t.Cleanup(func() {
		c.Close()
		// The kernel would remove the links only later, and the next cluster needs their names.
		links, err := net.Interfaces()
		require.NoError(t, err)
		for _, link := range links {
			if strings.HasPrefix(link.Name, "to-") {
				_ = exec.Command("ip", "link", "delete", link.Name).Run() // it may be gone already
			}
		}
		if t.Failed() {
			require.NoError(t, c.SaveLogs(filepath.Join(logs, "cairn")))
		}
	})
	return &cairnCluster{Cluster: c, t: t, binary: binary}
}

// admin returns a client with all rights, at a node that runs.
func (c *cairnCluster) admin() *client.Client {
	c.t.Helper()
	for _, n := range c.Nodes() {
		if n.Running() {
			api, err := n.AdminClient()
			require.NoError(c.t, err)
			return api
		}
	}
	c.t.Fatal("no Cairn node runs")
	return nil
}

// adminURL returns the address of the first node's admin API.
func (c *cairnCluster) adminURL() string {
	c.t.Helper()
	info, err := client.ReadServerInfo(c.Nodes()[0].Dir)
	require.NoError(c.t, err)
	return strings.Replace(info.URL, "http://", "https://", 1)
}

// asRoot runs an AWS client with the root user's key and without the settings of the user.
func (c *cairnCluster) asRoot(program string, args ...string) string {
	c.t.Helper()
	cmd := exec.Command(program, args...)
	cmd.Env = []string{
		"PATH=" + os.Getenv("PATH"), "AWS_SHARED_CREDENTIALS_FILE=" + c.CredentialsFile(), "AWS_CONFIG_FILE=" + os.DevNull,
		"AWS_DEFAULT_REGION=us-east-1", "AWS_EC2_METADATA_DISABLED=true",
	}
	out, err := output(cmd)
	require.NoError(c.t, err)
	return out
}

// addUser creates an IAM user that has only one built-in policy, and returns its access key.
func (c *cairnCluster) addUser(name, policy string) testproc.Keys {
	c.t.Helper()
	iam := func(args ...string) string {
		return c.asRoot("aws", append([]string{"--endpoint-url", c.Nodes()[0].S3, "--output=text", "iam"}, args...)...)
	}
	iam("create-user", "--user-name", name)
	iam("attach-user-policy", "--user-name", name, "--policy-arn", "arn:aws:iam::aws:policy/"+policy)
	id, secret, _ := strings.Cut(iam("create-access-key", "--user-name", name, "--query", "AccessKey.[AccessKeyId,SecretAccessKey]"), "\t")
	return testproc.Keys{AccessKey: id, Secret: secret}
}
