package e2e

import (
	"archive/tar"
	"compress/gzip"
	"crypto/rand"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"io"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/chaos/testproc"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/node"
)

// takeBundle returns the files of a support bundle, and the items that it lacks.
func takeBundle(t *testing.T, cli *tool) (files map[string]string, missing []string) {
	path := filepath.Join(t.TempDir(), "bundle.tar.gz")
	var result struct {
		Files   []string
		Missing []struct{ Item, Error string }
	}
	require.NoError(t, json.Unmarshal([]byte(cli.run(t, "support-bundle", path, "--json")), &result))
	requireExit(t, cli, 5, "choose another name", "support-bundle", path)
	info, err := os.Stat(path)
	require.NoError(t, err)
	require.EqualValues(t, 0o600, info.Mode())

	zip, err := gzip.NewReader(strings.NewReader(textOf(t, path)))
	require.NoError(t, err)
	files = map[string]string{}
	for archive := tar.NewReader(zip); ; {
		h, err := archive.Next()
		if err == io.EOF {
			break
		}
		require.NoError(t, err)
		content, err := io.ReadAll(archive)
		require.NoError(t, err)
		require.True(t, json.Valid(content) || !strings.HasSuffix(h.Name, ".json"), h.Name)
		require.Contains(t, result.Files, strings.TrimPrefix(h.Name, "cairn-support/"))
		files[strings.TrimPrefix(h.Name, "cairn-support/")] = string(content)
	}
	require.Len(t, files, len(result.Files))
	for _, m := range result.Missing {
		t.Logf("missing %s: %s", m.Item, m.Error)
		require.Contains(t, files["manifest.json"], m.Item)
		missing = append(missing, m.Item)
	}
	return files, missing
}

// The cluster uses secrets of every kind, rightly and wrongly. None of them is in a bundle, neither
// while the cluster is healthy nor when requests fail for lack of a quorum.
func testSupportBundle(t *testing.T, c *testproc.Cluster, secrets map[string][]byte, brokenURL string) {
	plant := func(name string) string {
		secrets[name] = []byte(rand.Text())
		return string(secrets[name])
	}
	a1, ctx, root := c.Node("a1"), t.Context(), rootCaller(t, c)
	secrets["the access key ID"], secrets["the secret key"] = []byte(root.keys.AccessKeyID), []byte(root.keys.SecretAccessKey)
	for _, n := range c.Nodes() {
		info, err := client.ReadServerInfo(n.Dir)
		require.NoError(t, err)
		id, err := node.LoadIdentity(n.Dir)
		require.NoError(t, err)
		secrets["the admin token of "+n.Name], secrets["the cluster key"] = []byte(info.Token), id.ClusterKey
		secrets["the private key of "+n.Name] = []byte(strings.Split(id.Key, "\n")[2])
		if n == a1 {
			require.NotEmpty(t, id.CAKey)
			secrets["the CA's key"] = []byte(strings.Split(id.CAKey, "\n")[2])
		}
	}
	var invitation struct{ Token string }
	cairnJSON(t, a1, &invitation, "node", "token")
	secrets["a join token"] = []byte(invitation.Token[len(invitation.Token)-20:])
	admin, key := loginAs(t, c, "a1", "CairnAdministratorAccess")
	secrets["the context's access key ID"], secrets["the context's secret key"] = []byte(key.AccessKeyID), []byte(key.SecretAccessKey)
	metricsToken := strings.TrimSpace(admin.run(t, "metrics", "token"))
	secrets["the metrics token"] = []byte(strings.TrimPrefix(metricsToken, "cairn-metrics-"))
	requireExit(t, admin.with("CAIRN_ADMIN_TOKEN="+metricsToken), 6, "opens only /metrics", "support-bundle", "-")
	requireExit(t, admin.with("CAIRN_ADMIN_TOKEN="+metricsToken), 6, "opens only /metrics", "top")

	gateway := newSDK(t, c, "a1", func(o *s3.Options) { o.RetryMaxAttempts = 1 })
	forger := newSDK(t, c, "a1", func(o *s3.Options) {
		o.Credentials = credentials.NewStaticCredentialsProvider(root.keys.AccessKeyID, "wrong", "")
	})
	gateway.createBucket(t, "secrets")
	secrets["a client's key"] = random(3, 32)
	writeSecrets(t, gateway, forger, []byte(plant("an object's bytes")), secrets["a client's key"], plant("an object's metadata"))
	maps.Copy(secrets, useIdentitySecrets(t, root))
	maps.Copy(secrets, useKeySecrets(t, root))
	cairnJSON(t, a1, &object{}, "target", "add", "hook", "webhook", brokenURL+"/"+plant("a webhook's path"))
	_, err := gateway.PutBucketNotificationConfiguration(ctx, &s3.PutBucketNotificationConfigurationInput{
		Bucket: aws.String("secrets"), SkipDestinationValidation: aws.Bool(true),
		NotificationConfiguration: &types.NotificationConfiguration{QueueConfigurations: []types.QueueConfiguration{
			{QueueArn: aws.String("arn:aws:sqs:::hook"), Events: []types.Event{"s3:ObjectCreated:*"}},
		}},
	})
	require.NoError(t, err)
	name := "dir/" + plant("an object's name")
	gateway.put(t, "secrets", name, secrets["an object's bytes"])
	link, err := s3.NewPresignClient(gateway.Client).PresignGetObject(ctx, &s3.GetObjectInput{Bucket: aws.String("secrets"), Key: &name})
	require.NoError(t, err)
	_, signature, _ := strings.Cut(link.URL, "X-Amz-Signature=")
	secrets["a presigned URL"] = []byte(signature)
	require.Eventually(t, func() bool {
		return strings.Contains(textOf(t, filepath.Join(filepath.Dir(a1.Log), "*.log")), "cannot deliver events")
	}, 2*time.Minute, 200*time.Millisecond)

	whole, missing := takeBundle(t, newTool(t, c, cairnBinary).with("CAIRN_ADMIN="+c.Node("b1").Dir))
	require.Empty(t, missing)
	logs := ""
	for _, n := range c.Nodes() {
		dir := "nodes/" + n.Name + "/"
		assert.Contains(t, whole[dir+"settings.json"], `"name": "`+n.Name+`"`)
		assert.Contains(t, whole[dir+"settings.json"], "http://[redacted]@127.0.0.1")
		assert.Contains(t, whole[dir+"process.json"], `"version"`)
		assert.Contains(t, whole[dir+"metrics.txt"], "\ncairn_s3_requests_in_flight ")
		assert.Contains(t, whole[dir+"goroutines.txt"], "raftgroup")
		assert.Contains(t, whole[dir+"log.txt"], "node="+n.Name)
		logs += whole[dir+"log.txt"]
	}
	assert.Contains(t, logs, "cannot deliver events")

	c.Node("b1").Kill()
	assert.Equal(t, "silent", topStates(t, admin)[1])
	require.NoError(t, c.Node("c1").Pause())
	require.Equal(t, http.StatusServiceUnavailable, root.s3(http.MethodPut, "/secrets/"+name, "").status)
	root.as(aws.Credentials{}).s3(http.MethodGet, strings.TrimPrefix(link.URL, root.url), "")
	require.Contains(t, textOf(t, a1.Log), name, "the node's own log is complete")
	partial, missing := takeBundle(t, admin)
	assert.Subset(t, missing, []string{"nodes/b1", "nodes/c1"})
	assert.Contains(t, partial["status.json"], `"verdict": "unavailable"`)
	assert.Contains(t, partial["doctor.json"], "no-quorum")
	assert.Contains(t, partial["nodes/a1/log.txt"], "op=PutObject bucket=secrets key=[redacted] status=503")

	for what, secret := range secrets {
		for _, form := range []string{string(secret), hex.EncodeToString(secret), base64.StdEncoding.EncodeToString(secret)} {
			for _, files := range []map[string]string{whole, partial} {
				for file, content := range files {
					assert.False(t, strings.Contains(content, form[:16]), "%s is in %s", what, file)
				}
			}
		}
	}
}
