package cli

import (
	"context"
	"encoding/json"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/account/iam/keysource"
	"github.com/cairn-storage/cairn/fileapi/fusefs"
	"github.com/cairn-storage/cairn/fileapi/mountd"
)

// mountFlags are the flags of `cairn mount`. All of them can be options of mount(8).
type mountFlags struct {
	mountd.Daemon
	fingerprint string
	cacheDir    string
	cacheSize   string
	fsGroup     string
	strict      bool
	writeBehind bool
	foreground  bool
	quiet       bool
	remount     bool
	options     []string
}

func newMountCommand(g *global) *cobra.Command {
	var f mountFlags
	c := &cobra.Command{
		Use: "mount {FILESYSTEM[:/PATH] | s3://BUCKET[/PREFIX]} DIR", Short: "Mount a shared filesystem or a bucket",
		Long: `Mount a shared filesystem or a bucket, or a directory in either, on an empty
directory. The command returns when the mount is ready. A background process serves
it until you run "cairn umount". If that process crashes, its supervisor starts
another, and applications keep their open files and locks.

Node addresses come from the admin API, or from --server and --fingerprint, which
"cairn fs show" prints. With these flags and an access key, a host needs no admin
access. Specify nearby nodes: the mount discovers the others, but uses them only
while the specified ones are unreachable.

Credentials are taken from the first of: --profile, AWS_ACCESS_KEY_ID and
AWS_SECRET_ACCESS_KEY, AWS_PROFILE, the cluster's directory, the default profile.
Temporary credentials work too. They are renewed automatically if they come from
AWS_ROLE_ARN and AWS_WEB_IDENTITY_TOKEN_FILE, or from role_arn or credential_process
in the profile. Roles are assumed at AWS_ENDPOINT_URL.

As on NFS, close, fsync and directory operations return after the cluster has
committed them. With --write-behind, only fsync waits. See
docs/files/consistency.md.

Mounting a bucket requires only an S3 endpoint and an access key. The endpoint comes
from --server, AWS_ENDPOINT_URL, the profile or the cluster, in that order. A file's
data is in the bucket once the file is closed. See docs/files/s3-access.md for the
limitations.

To upgrade the process of a filesystem mount, repeat the command with --reconnect.
The new process takes over the open files, locks and requests in flight. If nothing
is mounted there, the command mounts normally.

mount(8) and /etc/fstab work if /sbin/mount.fuse.cairn is a link to this program.
Every flag can be used as a mount option, and "cairn fs show" prints a complete line:

  projects:/ /srv/projects fuse.cairn _netdev,nofail,server=10.0.0.1:9002,fingerprint=…,profile=files 0 0`,
		Example: "  cairn mount projects /srv/projects\n  cairn mount projects:/web /srv/web --read-only --profile alice\n  cairn mount projects /srv/app --accesspoint fsap-0123456789abcdef0\n  cairn mount s3://photos/2026 /srv/photos\n  cairn mount projects /srv/projects --reconnect", Args: cobra.ExactArgs(2),
		RunE: func(c *cobra.Command, args []string) error {
			if err := f.takeOptions(c); err != nil {
				return err
			}
			if f.strict && f.writeBehind {
				return usagef("--strict and --write-behind are mutually exclusive")
			}
			if f.Wait <= 0 {
				return usagef("--wait must be positive")
			}
			if f.remount {
				return fusefs.Remount(args[1], fusefs.Options{ReadOnly: f.ReadOnly, Flags: f.Kernel})
			}
			return g.mount(c.Context(), &f, args[0], args[1])
		},
	}
	c.Flags().StringSliceVar(&f.Servers, "server", nil, "node as HOST:PORT, repeatable; for a bucket, the S3 URL (default from the admin API)")
	c.Flags().StringSliceVar(&f.Standbys, "standby", nil, "further address of a filesystem's nodes, such as a load balancer, for when the nodes have moved (default none)")
	c.Flags().StringVar(&f.fingerprint, "fingerprint", "", "fingerprint of the cluster's CA (required with --server for a filesystem)")
	c.Flags().StringVar(&f.AccessPoint, "accesspoint", "", "ID of an access point to mount through (default none)")
	c.Flags().StringVar(&f.Profile, "profile", "", "AWS profile (default the environment, the cluster's directory, then the default profile)")
	c.Flags().StringVar(&f.Region, "region", "", "region of the cluster, with --server (default $AWS_REGION, then "+devRegion+")")
	c.Flags().StringVar(&f.cacheDir, "cache-dir", "", "local directory for a persistent read cache (default no disk cache)")
	c.Flags().StringVar(&f.cacheSize, "cache-size", "", "maximum size of the disk cache (default "+defaultCacheSize+")")
	c.Flags().StringVar(&f.fsGroup, "fs-group", "", "group ID that may read and write all files of a bucket, without changing any object (default none)")
	c.Flags().BoolVar(&f.strict, "strict", false, "make every write durable before it returns; slower")
	c.Flags().BoolVar(&f.writeBehind, "write-behind", false, "return from close and directory operations before they commit; a crash or partition can lose them")
	c.Flags().BoolVar(&f.ReadOnly, "read-only", false, "mount read-only")
	c.Flags().BoolVar(&f.Nonempty, "nonempty", false, "allow mounting over a non-empty directory")
	c.Flags().BoolVar(&f.Reconnect, "reconnect", false, "take over an existing mount without interrupting applications")
	c.Flags().BoolVar(&f.foreground, "foreground", false, "run in the foreground and log to standard error; Ctrl-C unmounts")
	c.Flags().DurationVar(&f.Wait, "wait", keysource.SignInTime, "how long to wait for the nodes of a filesystem to respond")
	c.Flags().StringSliceVarP(&f.options, "options", "o", nil, "mount(8) options and any of these flags, such as ro,noexec,profile=alice (default none)")
	return c
}

func (g *global) mount(ctx context.Context, f *mountFlags, source, dir string) error {
	if err := f.checkSource(source); err != nil {
		return err
	}
	f.OnlyAdmin = g.wantsID()
	if f.OnlyAdmin && len(f.Servers) > 0 {
		return g.rejectID("--server")
	}
	f.Source, f.Dir, f.Args = source, dir, g.args
	f.Stdin, f.Stdout, f.Stderr = g.in, g.out, g.err
	f.FindFilesystem = func(ctx context.Context, name string) (*mountd.Target, error) { return g.mountTarget(ctx, f, name) }
	f.FindS3 = g.findS3
	f.Mounted = g.sayMounted
	if f.foreground {
		err := f.Run(ctx)
		g.err = f.Stderr // the error goes to the mount's log too
		return err
	}
	m, err := f.Background(ctx)
	if err != nil || f.quiet {
		return err
	}
	return g.sayMounted(m)
}

func (g *global) sayMounted(m *mountd.Result) error {
	if g.json && m.Event != "" {
		return json.NewEncoder(g.out).Encode(m)
	}
	text := fmt.Sprintf("mounted %s on %s; unmount it with `cairn umount %s`", m.Filesystem, m.Dir, m.Dir)
	if m.Log != "" {
		text += "; log: " + m.Log
	}
	return g.result(m, text)
}
