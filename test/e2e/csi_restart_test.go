package e2e

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// crashing kills a plugin ever later during a call, and repeats the call until it gets through.
// A request of the killed plugin may still run in the cluster, so one error that asks for a retry is allowed.
func crashing(t *testing.T, p *plugin, call func() error) {
	t.Helper()
	for delay := time.Millisecond; ; delay += delay/2 + time.Millisecond {
		done := make(chan error, 1)
		go func() { done <- call() }()
		select {
		case err := <-done:
			if code := status.Code(err); code == codes.Aborted || code == codes.Unavailable {
				time.Sleep(time.Second)
				err = call()
			}
			require.NoError(t, err)
			return
		case <-time.After(delay):
			p.kill()
			<-done
			p.start(t)
		}
	}
}

func TestCSICrashes(t *testing.T) {
	c := startCSI(t)
	node, ctx := c.startNode(t, "worker"), t.Context()
	for _, parameters := range [][]string{{"kind", "block"}, {"kind", "filesystem"}, {"kind", "access-point", "filesystem", "shared"}} {
		t.Run(parameters[1], func(t *testing.T) {
			x := newClaim("ext4", readWriteOnce, parameters...)
			crashing(t, c.controller, func() error { return x.create(ctx, c.controller) })
			u := x.on(t, node)
			crashing(t, node, func() error { return u.beginOnce(ctx) })

			// The pod's I/O does not depend on the driver.
			text := string(bytes.Repeat([]byte("data"), 1<<18))
			node.kill()
			require.NoError(t, u.write("data", text))
			node.start(t)

			clone := newClaim("ext4", readWriteOnce, parameters...).cloneOf(x)
			crashing(t, c.controller, func() error { return clone.create(ctx, c.controller) })
			crashing(t, node, func() error { return u.end(ctx) })
			crashing(t, c.controller, func() error { return x.deleteWhenUnmounted(ctx, c.controller) })
			require.Empty(t, u.mapping(t).Device)
			v := clone.on(t, node).started(t)
			v.requireFile(t, "data", text)
			require.NoError(t, v.end(ctx))
			require.NoError(t, clone.deleteWhenUnmounted(ctx, c.controller))
			c.requireNothingLeft(t, filepath.Dir(filepath.Dir(u.path)))
		})
	}
}

func TestCSIRestarts(t *testing.T) {
	c := startCSI(t)
	node, ctx := c.startNode(t, "worker"), t.Context()
	node.kill()
	require.NoError(t, syscall.Mount("tmpfs", node.dir, "tmpfs", 0, ""))
	t.Cleanup(func() { _ = syscall.Unmount(node.dir, syscall.MNT_DETACH) })
	node.start(t)
	uses := []*use{
		c.provision(t, newClaim("ext4", readWriteOnce, "encrypted", "true")).on(t, node).started(t),
		c.provision(t, newClaim("", readWriteMany, "kind", "filesystem", "encrypted", "true")).on(t, node).started(t),
	}

	t.Run("NewKey", func(t *testing.T) {
		root := rootCaller(t, c.Cluster)
		key := root.query("iam", "CreateAccessKey", "UserName", "CairnCSINodeAccess")
		node.kill()
		node.env = append(node.env, "AWS_ACCESS_KEY_ID="+key.field("AccessKeyId"), "AWS_SECRET_ACCESS_KEY="+key.field("SecretAccessKey"))
		node.start(t)
		time.Sleep(12 * time.Second) // mounts reread their key every 10 s
		for _, u := range uses {
			require.NoError(t, u.write("data", "before"))
		}
		root.query("iam", "DeleteAccessKey", "UserName", "CairnCSINodeAccess", "AccessKeyId", c.nodeKey.AccessKeyID).ok()
		for end := time.Now().Add(5 * time.Second); time.Now().Before(end); time.Sleep(100 * time.Millisecond) {
			for _, u := range uses {
				require.NoError(t, u.write("data", "after"))
			}
		}
	})

	t.Run("FullDisk", func(t *testing.T) {
		node.kill()
		binary, err := os.Stat(cairnBinary)
		require.NoError(t, err)
		require.NoError(t, syscall.Mount("", node.dir, "", syscall.MS_REMOUNT, fmt.Sprint("size=", 3*binary.Size())))
		require.ErrorIs(t, os.WriteFile(node.dir+"/filler", make([]byte, 3*binary.Size()), 0o600), syscall.ENOSPC)
		node.start(t)
		for _, u := range uses {
			require.NoError(t, u.end(ctx))
		}
	})
}
