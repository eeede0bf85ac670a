package compat

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/chaos/testproc"
	"github.com/cairn-storage/cairn/internal/version"
)

// upgrade is a cluster of server processes that a release has filled.
type upgrade struct {
	t          *testing.T
	nodes      *testproc.Cluster
	inv        *inventory
	oldClients *cluster
	newClients *cluster
}

// upgradeProcesses covers what a recording cannot: node certificates, addresses, large encrypted
// data, and the release's own nodes, CLI and mounts.
func upgradeProcesses(t *testing.T, r release, released string) {
	server := released
	if r == releases[0] { // which has no NFS, and calls --bootstrap by another name
		server = filepath.Join(t.TempDir(), "cairn")
		script := fmt.Sprintf("#!/bin/bash\nunset CAIRN_NFS\nexec %q \"${@/#--bootstrap/--found}\"\n", released)
		require.NoError(t, os.WriteFile(server, []byte(script), 0o700))
	}
	nodes, err := testproc.Start(t.Context(), testproc.Options{
		Binary: today, Previous: &testproc.Previous{Binary: server}, Dir: t.TempDir(),
		Settings: []string{"one_zone: a", "restore_time: 1ms", "encryption: {default: none}"},
	})
	require.NoError(t, err)
	t.Cleanup(func() {
		nodes.Close()
		if t.Failed() {
			logs, _ := os.MkdirTemp("", "cairn-compat-logs-")
			t.Logf("saving the logs of the nodes in %s: %v", logs, nodes.SaveLogs(logs))
		}
	})
	u := &upgrade{
		t: t, nodes: nodes,
		oldClients: connect(t, released, nodes.Node("a1").Dir, nodes.Node("b1").S3, nodes.Node("c1").NBD),
		newClients: connect(t, today, nodes.Node("a1").Dir, nodes.Node("c1").S3, nodes.Node("a1").NBD),
	}
	u.inv = create(t, u.oldClients, 1<<30)
	u.inv.write(t, u.oldClients)
	u.inv.writeExports(t, u.oldClients)
	u.restartWith(true)
	if r != previous {
		u.tryToRoll()
	}
	u.inv.write(t, u.oldClients)
	u.inv.writeToJournals(t, u.oldClients)
	for _, n := range nodes.Nodes() {
		n.Kill()
	}
	if r == previous {
		u.thereAndBack()
	} else {
		u.withoutOneNode()
	}
	u.inv.verifyExports(t, u.newClients)
	requireIntact(t, u.newClients)
}

// restartWith stops the nodes that run, and starts all with the release or with today's binary.
func (u *upgrade) restartWith(released bool) {
	require.NoError(u.t, u.nodes.Stop())
	for _, n := range u.nodes.Nodes() {
		u.nodes.Install(n, released)
	}
	ctx, cancel := context.WithTimeout(u.t.Context(), timeout)
	defer cancel()
	require.NoError(u.t, u.nodes.StartAll(ctx))
}

// thereAndBack has the previous release read what today's version wrote before the upgrade is finalized.
func (u *upgrade) thereAndBack() {
	t, inv := u.t, u.inv
	u.restartWith(false)
	inv.verify(t, u.newClients, "after the upgrade")
	inv.write(t, u.newClients)
	u.restartWith(true)
	inv.verify(t, u.oldClients, "after the rollback")
	requireIntact(t, u.oldClients)
	u.restartWith(false)
	inv.write(t, u.oldClients)
	inv.verify(t, u.newClients, "with new clients")
	u.newClients.finalize(t)
	inv.write(t, u.oldClients)
	inv.verify(t, u.oldClients, "finalized, with old clients")
}

// tryToRoll upgrades one node of a running old cluster, which must name the right way and harm nothing.
func (u *upgrade) tryToRoll() {
	n := u.nodes.Node("b2")
	require.NoError(u.t, n.Stop())
	u.nodes.Install(n, false)
	require.NoError(u.t, n.Start())
	reason, err := n.WaitRejected(u.t.Context())
	require.NoError(u.t, err)
	require.Contains(u.t, reason, "stop all nodes, install cairn "+version.Release)
	if u.oldClients.version(u.t) > 1 { // a node of the first release cannot go back
		u.nodes.Install(n, true)
		require.NoError(u.t, errors.Join(n.Start(), n.WaitReady(u.t.Context())))
	}
}

// withoutOneNode upgrades an old cluster while a node is down. That node then returns with its release.
func (u *upgrade) withoutOneNode() {
	t, late := u.t, u.nodes.Node("c2")
	for _, n := range u.nodes.Nodes() {
		if n != late {
			u.nodes.Install(n, false)
			require.NoError(t, n.Start())
		}
	}
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	defer cancel()
	for _, n := range u.nodes.Nodes() {
		if n != late {
			require.NoError(t, n.WaitReady(ctx))
		}
	}
	require.Equal(t, version.Max, u.newClients.version(t))
	u.inv.verify(t, u.newClients, "after the upgrade")

	require.NoError(t, late.Start())
	u.awaitLog(late.Log, "install cairn "+version.Release)
	u.inv.write(t, u.newClients)
	late.Kill()
	u.nodes.Install(late, false)
	require.NoError(t, late.Start())
	require.NoError(t, late.WaitReady(t.Context()))
	u.inv.verify(t, u.newClients, "with all nodes")

	if canMount() {
		u.tryOldMount()
	}
}

// tryOldMount requires that a mount of the old release is told the step, and does not work. A mount
// names its release only after it has opened its session, so it may be attached by then.
func (u *upgrade) tryOldMount() {
	t, dir := u.t, mountPoint(u.t)
	log, err := os.Create(filepath.Join(t.TempDir(), "mount.log"))
	require.NoError(t, err)
	defer log.Close()
	mount := &daemon{cmd: u.oldClients.command(t.Context(), "mount", "--foreground", plain, dir)}
	mount.cmd.Stderr = log
	require.NoError(t, mount.cmd.Start())
	defer mount.kill()
	u.awaitLog(log.Name(), version.Previous+" or later")
	_, err = os.ReadFile(filepath.Join(dir, "large"))
	require.Error(t, err)
}

func (u *upgrade) awaitLog(file, text string) {
	eventually(u.t, func() error {
		log, err := os.ReadFile(file)
		if err == nil && !strings.Contains(string(log), text) {
			err = fmt.Errorf("%s lacks %q:\n%s", file, text, log[max(0, len(log)-2000):])
		}
		return err
	})
}
