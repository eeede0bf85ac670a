package cli

import (
	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/fileapi/fusefs"
)

// mountFlags are the flags of `cairn mount`. All of them can be options of mount(8).
type mountFlags struct {
	servers     []string
	fingerprint string
	accessPoint string
	profile     string
	region      string
	cacheDir    string
	cacheSize   string
	strict      bool
	writeBehind bool
	readOnly    bool
	nonempty    bool
	foreground  bool
	reconnect   bool
	quiet       bool
	remount     bool
	options     []string
	kernel      []string // options that are the kernel's
}

func newMountCommand(g *global) *cobra.Command {
	var f mountFlags
	c := &cobra.Command{
		Use: "mount {FILESYSTEM[:/PATH] | s3://BUCKET[/PREFIX]} DIR", Short: "Mount a shared filesystem or a bucket on a directory",
		Long: `Mount a shared filesystem or a bucket, or a directory in it, on an empty directory. The
command returns when the files are there; a process in the background answers for them
until "cairn umount".

Addresses of nodes come from the admin API, or from --server and --fingerprint, as
"cairn fs show" tells them: a machine with these and an access key needs nothing else.
Name near nodes: the mount learns of others, and uses them only while these are away.
The key is that of --profile in ~/.aws/credentials, or else AWS_ACCESS_KEY_ID and
AWS_SECRET_ACCESS_KEY, that of AWS_PROFILE, the one in the cluster's directory, or that of
the default profile. Temporary credentials do, too. Those of a role are renewed for as long
as the mount lasts: with AWS_ROLE_ARN and AWS_WEB_IDENTITY_TOKEN_FILE, or role_arn or
credential_process in the profile. Roles are assumed at AWS_ENDPOINT_URL.

close, fsync and every change of a name return when the cluster has committed them, as on
NFS. With --write-behind only fsync does: see docs/files/mount.md.

A bucket needs only S3 and an access key. Its address is that of --server, as in
https://s3.example.com, of AWS_ENDPOINT_URL, of the profile, or else of the cluster. What is
written is in the bucket when the file is closed; what a bucket is not able to do as a
filesystem is in docs/files/mount.md.

To upgrade the mount of a filesystem, run the same command with --reconnect: a new process
takes the place of the old one, and open files, locks and running reads and writes go on. If
nothing is mounted there, it mounts.

mount(8) and /etc/fstab work when /sbin/mount.fuse.cairn is a link to this program. Every
flag can be an option there:

  projects /srv/projects fuse.cairn _netdev,server=10.0.0.1:9002,fingerprint=…,profile=files 0 0`,
		Example: "  cairn mount projects /srv/projects\n  cairn mount projects:/web /srv/web --read-only --profile alice\n  cairn mount projects /srv/app --accesspoint fsap-0123456789abcdef0\n  cairn mount s3://photos/2026 /srv/photos\n  cairn mount projects /srv/projects --reconnect", Args: cobra.ExactArgs(2),
		RunE: func(c *cobra.Command, args []string) error {
			if err := f.takeOptions(c); err != nil {
				return err
			}
			if f.strict && f.writeBehind {
				return usagef("--strict and --write-behind exclude each other: give one of them, or neither")
			}
			if f.remount {
				return fusefs.Remount(args[1], fusefs.Options{ReadOnly: f.readOnly, Flags: f.kernel})
			}
			if f.foreground {
				return g.mount(c.Context(), &f, args[0], args[1])
			}
			return g.mountBehind(c.Context(), args[1], f.quiet)
		},
	}
	c.Flags().StringSliceVar(&f.servers, "server", nil, "address of a node, HOST:PORT, instead of the admin API, and may be given again; for a bucket, the URL of S3")
	c.Flags().StringVar(&f.fingerprint, "fingerprint", "", "the cluster's, with --server")
	c.Flags().StringVar(&f.accessPoint, "accesspoint", "", "mount what an access point of the filesystem shows, fsap-…, as its user")
	c.Flags().StringVar(&f.profile, "profile", "", "whose credentials in ~/.aws to use")
	c.Flags().StringVar(&f.region, "region", "", "the cluster's region, with --server (default $AWS_REGION, then "+devRegion+")")
	c.Flags().StringVar(&f.cacheDir, "cache-dir", "", "keep what is read in this directory of a local disk, also for later mounts")
	c.Flags().StringVar(&f.cacheSize, "cache-size", "", "how much --cache-dir may take (default "+defaultCacheSize+")")
	c.Flags().BoolVar(&f.strict, "strict", false, "make every write durable before it returns, not only at close; slower")
	c.Flags().BoolVar(&f.writeBehind, "write-behind", false, "let close, rename and the like return before they are committed; faster, but a crash or a partition can lose them")
	c.Flags().BoolVar(&f.readOnly, "read-only", false, "allow no changes")
	c.Flags().BoolVar(&f.nonempty, "nonempty", false, "mount also on a directory that has something in it, which cannot be seen then")
	c.Flags().BoolVar(&f.reconnect, "reconnect", false, "if the filesystem is mounted there, take the place of its process: programs notice nothing")
	c.Flags().BoolVar(&f.foreground, "foreground", false, "stay, and log to standard error; end with Ctrl-C")
	c.Flags().StringSliceVarP(&f.options, "options", "o", nil, "options of mount(8), and these flags, as in ro,noexec,profile=alice")
	return c
}
