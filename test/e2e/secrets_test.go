package e2e

import (
	"bytes"
	"crypto/md5"
	"crypto/rand"
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/chaos/testproc"
	"github.com/cairn-storage/cairn/internal/offsite"
	"github.com/cairn-storage/cairn/node"
	"github.com/cairn-storage/cairn/node/backup"
	"github.com/cairn-storage/cairn/node/pki"
)

// recorder keeps the bodies of the errors that a client gets.
type recorder struct {
	http.Client
	errors bytes.Buffer
}

func (r *recorder) Do(req *http.Request) (*http.Response, error) {
	resp, err := r.Client.Do(req)
	if err != nil || resp.StatusCode < 400 {
		return resp, err
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	r.errors.Write(body)
	resp.Body = io.NopCloser(bytes.NewReader(body))
	return resp, err
}

// TestPlantedSecrets has a node use secrets of every kind, rightly and wrongly, while its root key
// is replaced. Then it looks for them in all that the node has left: answers, logs, the audit, disks,
// Raft logs, and the rows of every group, which are what a snapshot and a backup consist of.
func TestPlantedSecrets(t *testing.T) {
	secrets := map[string][]byte{}
	plant := func(name string) []byte {
		secrets[name] = make([]byte, 32)
		rand.Read(secrets[name])
		return secrets[name]
	}
	keyFile := filepath.Join(t.TempDir(), "root.key")
	oldRoot, newRoot := plant("the old root key"), plant("the new root key")
	require.NoError(t, os.WriteFile(keyFile, fmt.Appendf(nil, "%x\n", oldRoot), 0o600))
	c := startCluster(t, testproc.Options{Zones: 1, Nodes: 1, Settings: []string{
		"log_level: debug", "encryption: {key_file: " + keyFile + "}", "egress_allow: [127.0.0.1]",
	}})
	n, ctx := c.Node("a1"), t.Context()
	var said bytes.Buffer
	cairn := func(args ...string) string {
		out, err := n.Cairn(ctx, args...)
		require.NoError(t, err)
		said.Write(out)
		return strings.TrimSpace(string(out))
	}
	restart := func(rootKeys string) {
		require.NoError(t, n.Stop())
		require.NoError(t, os.WriteFile(keyFile, []byte(rootKeys), 0o600))
		require.NoError(t, c.StartAll(ctx))
	}
	keys, err := c.Keys()
	require.NoError(t, err)
	secrets["the secret access key"] = []byte(keys.Secret)
	answers := &recorder{}
	defer answers.CloseIdleConnections()
	client := newSDK(t, c, "a1", func(o *s3.Options) { o.HTTPClient = answers })
	forger := newSDK(t, c, "a1", func(o *s3.Options) {
		o.HTTPClient, o.Credentials = answers, credentials.NewStaticCredentialsProvider(keys.AccessKey, "wrong", "")
	})
	text, marker := plant("an object's bytes"), rand.Text() // that one is no secret, and must be found
	client.createBucket(t, "secrets")
	writeSecrets(t, client, forger, text, plant("a client's key"), marker)
	root := caller{t: t, url: n.S3, http: answers, keys: aws.Credentials{AccessKeyID: keys.AccessKey, SecretAccessKey: keys.Secret}}
	maps.Copy(secrets, useIdentitySecrets(t, root))
	maps.Copy(secrets, useKeySecrets(t, root))

	restart(fmt.Sprintf("%x\n%x\n", newRoot, oldRoot))
	cairn("bucket", "key", "rewrap")
	restart(fmt.Sprintf("%x\n", newRoot))
	require.Equal(t, text, client.get(t, "secrets", "AES256-1"))
	cairn("bucket", "key", "list")
	for _, name := range []string{"CreateAccessKey", "CreateVirtualMFADevice", "GetSessionToken", "AssumeRoleWithWebIdentity", "Encrypt", "Decrypt", "GenerateDataKey"} {
		root.awaitEvent(name, "", "")
	}
	history := root.events()
	rows := rowsOfBackup(t, n, cairn("backup", t.TempDir()))
	require.NoError(t, n.Stop())

	log, err := os.ReadFile(n.Log)
	require.NoError(t, err)
	require.Contains(t, string(log), "SignatureDoesNotMatch")
	require.Contains(t, answers.errors.String(), "CanonicalRequest")
	places := map[string][]byte{
		"the log": log, "an error": answers.errors.Bytes(), "a command's output": said.Bytes(), "a row": rows, "the audit": []byte(strings.Join(history, "")),
	}
	marked := 0
	require.NoError(t, filepath.WalkDir(n.Dir, func(path string, d fs.DirEntry, err error) error {
		if err == nil && d.Type().IsRegular() && path != c.CredentialsFile() {
			places[path], err = os.ReadFile(path)
			marked += bytes.Count(places[path], []byte(marker))
		}
		return err
	}))
	require.Positive(t, marked, "the files cannot be searched this way")
	require.True(t, bytes.Contains(rows, []byte(marker)))
	for name, secret := range secrets {
		for _, form := range []string{string(secret), hex.EncodeToString(secret), base64.StdEncoding.EncodeToString(secret)} {
			for place, content := range places {
				assert.False(t, bytes.Contains(content, []byte(form[:16])), "%s is in %s", name, place)
			}
		}
	}
}

// writeSecrets stores text in every mode, in rows and in blobs, and has requests with the
// client's key fail.
func writeSecrets(t *testing.T, client, forger sdk, text, key []byte, marker string) {
	sum := md5.Sum(key)
	withKey := func(in s3.PutObjectInput) *s3.PutObjectInput {
		in.SSECustomerAlgorithm = aws.String("AES256")
		in.SSECustomerKey, in.SSECustomerKeyMD5 = aws.String(base64.StdEncoding.EncodeToString(key)), aws.String(base64.StdEncoding.EncodeToString(sum[:]))
		return &in
	}
	bucket := aws.String("secrets")
	for _, times := range []int{1, 1000, 20_000} {
		for mode, in := range map[string]*s3.PutObjectInput{"AES256": {}, "kms": {ServerSideEncryption: "aws:kms"}, "customer": withKey(s3.PutObjectInput{})} {
			in.Bucket, in.Key, in.Metadata = bucket, aws.String(fmt.Sprint(mode, "-", times)), map[string]string{"marker": marker}
			in.Body = bytes.NewReader(bytes.Repeat(text, times))
			_, err := client.PutObject(t.Context(), in)
			require.NoError(t, err)
		}
	}
	in := withKey(s3.PutObjectInput{Bucket: bucket, Key: aws.String("refused")})
	_, err := forger.PutObject(t.Context(), in)
	require.ErrorContains(t, err, "SignatureDoesNotMatch")
	in.SSECustomerKeyMD5 = aws.String("AAAAAAAAAAAAAAAAAAAAAA==")
	_, err = client.PutObject(t.Context(), in)
	require.ErrorContains(t, err, "InvalidArgument")
}

// rowsOfBackup opens a backup with the cluster's key and returns all rows, one behind the other.
func rowsOfBackup(t *testing.T, n *testproc.Node, dir string) (rows []byte) {
	id, err := node.LoadIdentity(n.Dir)
	require.NoError(t, err)
	b, err := backup.Open(t.Context(), offsite.Dir(filepath.Dir(dir)), filepath.Base(dir), pki.ClusterKey(id.ClusterKey))
	require.NoError(t, err)
	for _, g := range b.Groups {
		require.NoError(t, b.Scan(t.Context(), g, func(key, value []byte) error {
			rows = append(append(rows, key...), value...)
			return nil
		}))
	}
	return rows
}
