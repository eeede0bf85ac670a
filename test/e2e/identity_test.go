package e2e

import (
	"crypto/tls"
	"crypto/x509"
	"net/http"
	"os"
	"path/filepath"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/iam/oidc/oidctest"
	"github.com/cairn-storage/cairn/blockapi/nbd"
	"github.com/cairn-storage/cairn/chaos/testproc"
	"github.com/cairn-storage/cairn/client"
)

// tenant is an account with two of everything, and a role that may use the first of each.
type tenant struct {
	cluster *testproc.Cluster
	keys    aws.Credentials // of its root
	account string

	volumes, accessPoints [2]string
	filesystems           [2]string // both access points are of the first
	files                 client.Filesystem

	issuer       *oidctest.Issuer
	role, policy string
}

const subject = "system:serviceaccount:prod:reports"

// TestWebIdentity has a role that is assumed by web identity read one prefix of one bucket, attach one
// volume and mount one access point, and nothing else; and then takes that from it.
func TestWebIdentity(t *testing.T) {
	t.Parallel()
	a := newTenant(t, startCluster(t, testproc.Options{Zones: 3, Nodes: 1, Settings: []string{"egress_allow: [127.0.0.1]", "nbd_tls: {auto: true}"}}))
	t.Run("Login", a.testLogin)
	t.Run("Objects", a.testObjects)
	t.Run("Volume", a.testVolume)
	t.Run("Files", a.testFiles)
	t.Run("Revocation", a.testRevocation)
}

func newTenant(t *testing.T, c *testproc.Cluster) *tenant {
	var account struct {
		ID string `json:"account_id"`
	}
	var key client.AccessKey
	cairnJSON(t, c.Node("a1"), &account, "account", "add", "acme")
	cairnJSON(t, c.Node("a1"), &key, "iam", "key", "add", "acme")
	a := &tenant{cluster: c, account: account.ID, keys: aws.Credentials{AccessKeyID: key.ID, SecretAccessKey: key.Secret}, issuer: oidctest.New(t)}
	root := a.root(t, "a1")
	for _, path := range []string{"/data", "/other"} {
		root.s3(http.MethodPut, path, "").ok()
		root.s3(http.MethodPut, path+"/reports/may", "figures").ok()
		root.s3(http.MethodPut, path+"/salaries/may", "figures").ok()
	}
	for i, name := range []string{"reports", "salaries"} {
		a.volumes[i] = root.query("ec2", "CreateVolume", "AvailabilityZone", "a", "Size", "1").field("volumeId")
		a.filesystems[i] = root.efs(http.MethodPost, "file-systems", object{"CreationToken": name}).field("FileSystemId")
		a.accessPoints[i] = root.efs(http.MethodPost, "access-points", object{
			"ClientToken": name, "FileSystemId": a.filesystems[0], "PosixUser": object{"Uid": 1000, "Gid": 100},
			"RootDirectory": object{"Path": "/" + name, "CreationInfo": object{"OwnerUid": 1000, "OwnerGid": 100, "Permissions": "750"}},
		}).field("AccessPointId")
	}
	cairnJSON(t, c.Node("a1"), &a.files, "fs", "show", a.filesystems[0])
	a.role = root.newWebRole("reports", a.issuer, subject)
	a.policy = document(t,
		object{"Effect": "Allow", "Action": "s3:GetObject", "Resource": "arn:aws:s3:::data/reports/*"},
		object{
			"Effect": "Allow", "Action": "s3:ListBucket", "Resource": "arn:aws:s3:::data",
			"Condition": object{"StringLike": object{"s3:prefix": "reports/*"}},
		},
		object{"Effect": "Allow", "Action": "ec2:CreateClientCertificate", "Resource": "*"},
		object{
			"Effect": "Allow", "Action": []string{"ec2:AttachVolume", "ec2:ClientRead", "ec2:ClientWrite"},
			"Resource": []string{a.arn("ec2", "volume/"+a.volumes[0]), a.arn("ec2", "instance/*")},
		},
		object{
			"Effect": "Allow", "Action": []string{"elasticfilesystem:ClientMount", "elasticfilesystem:ClientWrite"},
			"Resource":  a.arn("elasticfilesystem", "file-system/"+a.filesystems[0]),
			"Condition": object{"StringEquals": object{"elasticfilesystem:AccessPointArn": a.arn("elasticfilesystem", "access-point/"+a.accessPoints[0])}},
		})
	root.query("iam", "PutRolePolicy", "RoleName", "reports", "PolicyName", "work", "PolicyDocument", a.policy).ok()
	a.awaitAllowed(t, a.session(t, "a1").keys)
	return a
}

func (a *tenant) arn(service, resource string) string {
	return "arn:aws:" + service + ":" + region + ":" + a.account + ":" + resource
}

func (a *tenant) root(t *testing.T, node string) caller {
	return caller{t: t, url: a.cluster.Node(node).S3, http: httpClient(t, a.cluster), keys: a.keys}
}

// session logs in at a node, and calls it as the role.
func (a *tenant) session(t *testing.T, node string) caller {
	c := a.root(t, node)
	return c.as(c.logIn(a.role, a.issuer.Token(subject, nil)).session())
}

// machine is the command line where there is no admin token, and no credentials but those in env.
func (a *tenant) machine(t *testing.T, env ...string) *tool {
	return &tool{path: cairnBinary, env: append(env,
		"PATH="+os.Getenv("PATH"), "HOME="+t.TempDir(), "AWS_ENDPOINT_URL="+a.cluster.Node("b1").S3, "AWS_EC2_METADATA_DISABLED=true")}
}

// pod is a machine with a web identity, as Kubernetes makes one.
func (a *tenant) pod(t *testing.T) *tool {
	file := filepath.Join(t.TempDir(), "token")
	require.NoError(t, os.WriteFile(file, []byte(a.issuer.Token(subject, nil)+"\n"), 0o600))
	return a.machine(t, "AWS_ROLE_ARN="+a.role, "AWS_WEB_IDENTITY_TOKEN_FILE="+file)
}

// certificate has a machine get one for NBD, and returns where it is and what a client makes of it.
func certificate(t *testing.T, machine *tool) (dir string, secure *tls.Config) {
	dir = t.TempDir()
	machine.run(t, "volume", "certificate", dir)
	pair, err := tls.LoadX509KeyPair(filepath.Join(dir, "client-cert.pem"), filepath.Join(dir, "client-key.pem"))
	require.NoError(t, err)
	authority, err := os.ReadFile(filepath.Join(dir, "ca-cert.pem"))
	require.NoError(t, err)
	secure = &tls.Config{Certificates: []tls.Certificate{pair}, RootCAs: x509.NewCertPool(), ServerName: "127.0.0.1"}
	require.True(t, secure.RootCAs.AppendCertsFromPEM(authority))
	return dir, secure
}

func connect(t *testing.T, n *testproc.Node, volume string, secure *tls.Config) (*nbd.Client, error) {
	disk, err := nbd.ConnectTLS(t.Context(), "tcp", n.NBD, volume, secure)
	if err == nil {
		t.Cleanup(func() { disk.Close() })
	}
	return disk, err
}

// mount returns the directory on which a machine has mounted a filesystem.
func (a *tenant) mount(t *testing.T, machine *tool, filesystem string, flags ...string) (string, error) {
	flags = append(flags, "--server", a.files.Addresses[0], "--fingerprint", a.files.Fingerprint)
	m, err := a.cluster.MountAs(t.Context(), machine.env, filesystem, t.TempDir(), flags...)
	if err != nil {
		return "", err
	}
	t.Cleanup(m.Unmount)
	return m.Dir, nil
}
