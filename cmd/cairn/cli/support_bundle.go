package cli

import (
	"archive/tar"
	"bufio"
	"compress/gzip"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/url"
	"os"
	"runtime"
	"slices"
	"sync"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/sync/errgroup"

	"github.com/cairn-storage/cairn/internal/redact"
	"github.com/cairn-storage/cairn/internal/version"
	"github.com/cairn-storage/cairn/store"
)

const (
	// bundleCallTime bounds each call, because some wait for a quorum.
	bundleCallTime = 20 * time.Second
	bundleCalls    = 8 // at a time
)

// bundleManifest is manifest.json in a bundle, and the JSON of `cairn support-bundle`.
type bundleManifest struct {
	Path    string          `json:"path,omitempty"` // not in the bundle
	Created time.Time       `json:"created"`
	Client  string          `json:"client"` // the version of the command
	Files   []string        `json:"files"`
	Missing []bundleMissing `json:"missing"`
}

type bundleMissing struct {
	Item  string `json:"item"`
	Error string `json:"error"`
}

func newSupportBundleCommand(g *global) *cobra.Command {
	return &cobra.Command{
		Use:   "support-bundle [FILE]",
		Short: "Collect what a bug report needs, without secrets",
		Long: `Write one tar.gz file with the cluster's versions, status, checks, plan and metrics, and
with each node's settings, metrics, stacks and recent log. It works without a quorum and
while nodes are down, and lists what it could not get. Only administrators get the nodes'
own files. Nothing is uploaded.

The bundle has no keys, tokens, passwords, object names or stored data. It does have the
names and addresses of nodes, buckets, volumes and filesystems, and clients' addresses.

FILE must not exist. It defaults to cairn-support-TIME.tar.gz, and - is standard output.`,
		Example: "  cairn support-bundle\n  cairn support-bundle - | tar -tz",
		Args:    cobra.MaximumNArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			path := "cairn-support-" + time.Now().UTC().Format("20060102-150405") + ".tar.gz"
			if len(args) > 0 {
				path = args[0]
			}
			return runSupportBundle(c.Context(), g, path)
		},
	}
}

func runSupportBundle(ctx context.Context, g *global, path string) error {
	if path == "-" && (g.json || isTerminal(g.out)) {
		return usagef("- writes the archive to standard output, which must be a pipe or a file, without --json")
	}
	api, err := g.client()
	if err != nil {
		return err
	}
	var m *bundleManifest
	if path == "-" {
		m, err = writeBundle(ctx, api, g.out)
	} else {
		m, err = saveBundle(ctx, api, path)
	}
	if err != nil {
		return err
	}
	var text textBuffer
	for _, missing := range m.Missing {
		fmt.Fprintf(&text, "missing %s: %s\n", missing.Item, plain(missing.Error))
	}
	if path == "-" {
		_, err := io.WriteString(g.err, text.String())
		return err
	}
	m.Path = path
	fmt.Fprintf(&text, "Wrote %s (%d files). It names your hosts and buckets: read it before you publish it.\n", path, len(m.Files))
	return writeEither(g, m, text.String())
}

// saveBundle leaves no file if it fails.
func saveBundle(ctx context.Context, api *cluster, path string) (*bundleManifest, error) {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if errors.Is(err, os.ErrExist) {
		return nil, &store.Error{Op: "write", Kind: store.KindExists, Resource: path, Hint: "choose another name, or remove the file"}
	} else if err != nil {
		return nil, err
	}
	m, err := writeBundle(ctx, api, f)
	if err = errors.Join(err, f.Close()); err != nil {
		return nil, errors.Join(err, os.Remove(path))
	}
	return m, nil
}

func writeBundle(ctx context.Context, api *cluster, w io.Writer) (*bundleManifest, error) {
	// Without this call there is nothing to collect.
	load, err := api.Load(ctx)
	if err != nil {
		return nil, err
	}
	buffered := bufio.NewWriter(w)
	zip := gzip.NewWriter(buffered)
	b := &bundle{tar: tar.NewWriter(zip), manifest: bundleManifest{
		Created: time.Now().UTC(), Client: fmt.Sprintf("%s (%s/%s)", version.Build, runtime.GOOS, runtime.GOARCH), Missing: []bundleMissing{},
	}}
	b.calls.SetLimit(bundleCalls)
	collectFile(ctx, b, "status.json", api.Status)
	collectFile(ctx, b, "doctor.json", api.Doctor)
	collectFile(ctx, b, "versions.json", api.UpgradeStatus)
	collectFile(ctx, b, "plan.json", api.PlanProgress)
	collectFile(ctx, b, "scrub.json", api.ListDiskScrubs)
	collectFile(ctx, b, "scrub-metadata.json", api.ListMetadataScrubs)
	collectFile(ctx, b, "usage.json", api.ResourceUsage)
	collectFile(ctx, b, "metrics.txt", api.Metrics)
	b.add("load.json", load)
	for _, n := range load.Nodes {
		b.collectNode(ctx, api, n.Name)
	}
	_ = b.calls.Wait() // failures are in the manifest
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	m := b.manifest
	m.Files = slices.Sorted(slices.Values(append(slices.Clone(m.Files), "manifest.json")))
	b.add("manifest.json", m)
	if b.err != nil {
		return nil, b.err
	}
	return &m, errors.Join(b.tar.Close(), zip.Close(), buffered.Flush())
}

// bundle is an archive that concurrent calls add to.
type bundle struct {
	calls errgroup.Group

	mu       sync.Mutex
	tar      *tar.Writer
	manifest bundleManifest
	err      error // the first failure to write
}

// fetch runs a call in the background, and notes its failure.
func (b *bundle) fetch(ctx context.Context, item string, call func(context.Context) error) {
	b.calls.Go(func() error {
		ctx, cancel := context.WithTimeout(ctx, bundleCallTime)
		defer cancel()
		if err := call(ctx); errors.Is(err, context.DeadlineExceeded) {
			b.miss(item, fmt.Sprintf("no response in %v", bundleCallTime))
		} else if err != nil {
			b.miss(item, err.Error())
		}
		return nil
	})
}

func collectFile[T any](ctx context.Context, b *bundle, name string, get func(context.Context) (T, error)) {
	b.fetch(ctx, name, func(ctx context.Context) error {
		v, err := get(ctx)
		if err == nil {
			b.add(name, v)
		}
		return err
	})
}

func (b *bundle) collectNode(ctx context.Context, api *cluster, name string) {
	dir := "nodes/" + url.PathEscape(name)
	b.fetch(ctx, dir, func(ctx context.Context) error {
		d, err := api.NodeDiagnostics(ctx, name)
		if err != nil {
			return err
		}
		b.add(dir+"/process.json", d.Process)
		b.add(dir+"/settings.json", d.Settings)
		b.add(dir+"/metrics.txt", []byte(d.Metrics))
		b.add(dir+"/goroutines.txt", []byte(d.Goroutines))
		b.add(dir+"/log.txt", []byte(d.Log))
		for _, problem := range d.Problems {
			b.miss(dir, problem)
		}
		return nil
	})
}

func (b *bundle) miss(item, why string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.manifest.Missing = append(b.manifest.Missing, bundleMissing{item, redact.Text(why)})
}

// add writes bytes as they are and anything else as JSON. It is the only way into the archive,
// and redacts everything.
func (b *bundle) add(name string, v any) {
	content, isText := v.([]byte)
	if !isText {
		var err error
		content, err = json.MarshalIndent(v, "", "  ")
		if err != nil {
			b.miss(name, err.Error())
			return
		}
		content = append(content, '\n')
	}
	text := redact.Text(string(content))
	b.mu.Lock()
	defer b.mu.Unlock()
	b.manifest.Files = append(b.manifest.Files, name)
	if b.err == nil {
		b.err = b.tar.WriteHeader(&tar.Header{Name: "cairn-support/" + name, Mode: 0o600, Size: int64(len(text)), ModTime: b.manifest.Created})
	}
	if b.err == nil {
		_, b.err = io.WriteString(b.tar, text)
	}
}
