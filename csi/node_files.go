package csi

import (
	"cmp"
	"context"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"time"

	spec "github.com/container-storage-interface/spec/lib/go/csi"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/cairn-storage/cairn/client"
)

// stageFiles mounts a filesystem or a bucket, in place of a mount that has died.
func (n *node) stageFiles(ctx context.Context, t *turn, h handle, dir string, c *spec.VolumeCapability, secrets map[string]string) error {
	m, err := mountAt(dir)
	if err != nil || m != nil && !isDead(dir) {
		return err
	}
	var args, env []string
	if h.prefix == bucketPrefix {
		args, env, err = n.bucketMount(ctx, h, dir, secrets)
	} else {
		args, env, err = n.filesystemMount(ctx, h)
	}
	if err == nil {
		err = t.unmount(ctx, dir, "-l")
	}
	if err == nil {
		err = os.MkdirAll(dir, 0o750)
	}
	if err != nil {
		return err
	}
	if group := c.GetMount().GetVolumeMountGroup(); group != "" && h.prefix == bucketPrefix {
		args = append(args, "--fs-group", group)
	}
	if flags := c.GetMount().GetMountFlags(); len(flags) > 0 {
		args = append(args, "-o", strings.Join(flags, ","))
	}
	_, err = t.run(ctx, env, "cairn", append(append([]string{"mount"}, args...), dir)...)
	return err
}

func (n *node) filesystemMount(ctx context.Context, h handle) (args, env []string, err error) {
	f, err := n.api.GetFilesystem(ctx, h.name)
	if err != nil {
		return nil, nil, err
	}
	if len(f.Addresses) == 0 {
		return nil, nil, status.Error(codes.FailedPrecondition, "no node of the cluster serves filesystems; see its setting files")
	}
	nodes, fallback, err := n.route(ctx, f.AddressesByZone, f.Addresses[0])
	if err != nil {
		return nil, nil, err
	}
	args = []string{f.Name, "--server", strings.Join(nodes, ","), "--standby", strings.Join(fallback, ","), "--fingerprint", f.Fingerprint, "--region", f.Region}
	if h.share != "" {
		share, err := findShare(ctx, n.api, h)
		if err != nil {
			return nil, nil, err
		}
		args = append(args, "--accesspoint", share.AccessPoint)
	}
	return args, []string{"AWS_SHARED_CREDENTIALS_FILE=" + n.keyFile()}, nil
}

// secretDir holds the Secret of the bucket that is staged on dir.
func (n *node) secretDir(dir string) string { return filepath.Join(n.host.dir, "bucket-"+digest(dir)) }

// bucketMount uses the key of the volume's own Secret: the driver's has no access to buckets.
func (n *node) bucketMount(ctx context.Context, h handle, dir string, secrets map[string]string) (args, env []string, err error) {
	key := client.Credentials{AccessKeyID: secrets["AWS_ACCESS_KEY_ID"], SecretAccessKey: secrets["AWS_SECRET_ACCESS_KEY"], SessionToken: secrets["AWS_SESSION_TOKEN"]}
	if key.AccessKeyID == "" || key.SecretAccessKey == "" {
		return nil, nil, invalid("to mount %s, give the PersistentVolume a nodeStageSecretRef with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY; "+
			"if it has one, the mount has died: delete the pods that use it on this node", h)
	}
	admin, err := url.Parse(n.api.URL())
	if err != nil {
		return nil, nil, err
	}
	endpoint := cmp.Or(strings.TrimSpace(secrets["AWS_ENDPOINT_URL"]), n.S3, "http://"+net.JoinHostPort(admin.Hostname(), "9000"))
	u, err := url.Parse(endpoint)
	if err != nil || u.Host == "" {
		return nil, nil, invalid("AWS_ENDPOINT_URL is %q; use a URL such as https://s3.example.com", endpoint)
	}
	address, err := addressOnNode(ctx, u.Hostname())
	if err != nil {
		return nil, nil, err
	}
	if address != u.Hostname() {
		u.Host = strings.TrimSuffix(net.JoinHostPort(address, u.Port()), ":")
	}
	files := n.secretDir(dir)
	env = []string{"AWS_SHARED_CREDENTIALS_FILE=" + filepath.Join(files, "credentials"), "AWS_REGION=" + cmp.Or(strings.TrimSpace(secrets["AWS_REGION"]), "us-east-1")}
	err = cmp.Or(os.MkdirAll(files, 0o700), writeKey(filepath.Join(files, "credentials"), key))
	if ca := secrets["ca.crt"]; ca != "" && err == nil {
		env = append(env, "AWS_CA_BUNDLE="+filepath.Join(files, "ca.crt"))
		err = replaceFile(filepath.Join(files, "ca.crt"), strings.NewReader(ca), 0o600)
	}
	return []string{h.String(), "--server", u.String()}, env, err
}

// unstageFiles returns when all writes are committed.
func (n *node) unstageFiles(ctx context.Context, t *turn, dir string) error {
	m, err := mountAt(dir)
	switch {
	case m != nil && isDead(dir):
		err = t.unmount(ctx, dir, "-l")
	case m != nil:
		err = t.commitAndUnmount(ctx, dir)
	}
	if err != nil {
		return err
	}
	return os.RemoveAll(n.secretDir(dir))
}

// commitAndUnmount waits for the mount's process to end, and so for its session, which would keep
// the claim from being deleted. The process lasts for as long as any container has a private copy of
// the mount, as monitoring agents do. Removing the directory takes those copies away.
func (t *turn) commitAndUnmount(ctx context.Context, dir string) error {
	const patience = 30 // seconds after the unmount; a container may have a file open
	done := make(chan error, 1)
	go func() {
		_, err := t.run(ctx, nil, "cairn", "umount", dir)
		done <- err
	}()
	for waited := 0; waited < patience; {
		select {
		case err := <-done:
			return err
		case <-time.After(time.Second):
		}
		if m, err := mountAt(dir); m != nil || err != nil {
			continue
		}
		waited++
		if os.Remove(dir) != nil {
			continue
		}
		if err := os.Mkdir(dir, 0o750); err != nil {
			return err
		}
	}
	return nil
}
