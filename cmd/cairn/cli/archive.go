package cli

import (
	"context"
	"fmt"
	"io"
	"path"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/blockapi/transfer"
	"github.com/cairn-storage/cairn/internal/offsite"
)

// archiveFlags say where exported snapshots are, beside their URL.
type archiveFlags struct {
	endpoint, keyFile string
	key               *offsite.Key
}

func (f *archiveFlags) add(c *cobra.Command) {
	c.Flags().StringVar(&f.endpoint, "endpoint", "", "URL of the S3 store (default $AWS_ENDPOINT_URL, then AWS)")
	c.Flags().StringVar(&f.keyFile, "key-file", "", "file with the export's encryption key, 64 hex digits (default no encryption)")
}

// open takes s3://BUCKET/PREFIX/SNAPSHOT apart; the snapshot is empty if there is none.
func (f *archiveFlags) open(ctx context.Context, url string) (a *transfer.Archive, snapshot string, err error) {
	at, err := f.locate(ctx, url, func(name string) bool { return strings.HasPrefix(name, "snap-") })
	if err != nil {
		return nil, "", err
	}
	return transfer.Open(at.client, at.bucket, at.prefix, f.key), at.name, nil
}

// archivePlace is s3://BUCKET/PREFIX/NAME.
type archivePlace struct {
	client               *s3.Client
	bucket, prefix, name string
}

// locate reads the key and takes a URL apart. Its last part is of the prefix unless isName knows it.
func (f *archiveFlags) locate(ctx context.Context, url string, isName func(string) bool) (at archivePlace, err error) {
	rest, ok := strings.CutPrefix(url, "s3://")
	at.bucket, at.prefix, _ = strings.Cut(rest, "/")
	if !ok || at.bucket == "" {
		return at, usagef("%q is not s3://BUCKET/PREFIX", url)
	}
	at.prefix = strings.Trim(at.prefix, "/")
	if prefix, name := path.Split(at.prefix); isName(name) {
		at.prefix, at.name = prefix, name
	}
	if f.keyFile != "" {
		if f.key, err = offsite.ReadKey(f.keyFile); err != nil {
			return at, err
		}
	}
	at.client, err = offsite.NewClient(ctx, f.endpoint)
	return at, err
}

// follow tells how far the transfer of a volume is, until the result is called.
func follow(w io.Writer, what string, gib uint32, p *transfer.Progress) (stop func()) {
	return showProgress(w, func() string {
		return fmt.Sprintf("%s: %d of %d GiB, %s read, %s sent", what, p.Done.Load()>>30, gib, size(uint64(p.Read.Load())), size(uint64(p.Sent.Load())))
	})
}

// showProgress tells how far something is: on a terminal in one line that changes, else in a
// line a minute. The function that it returns ends that.
func showProgress(w io.Writer, line func() string) (stop func()) {
	every, before, after := time.Minute, "", "\n"
	if isTerminal(w) {
		every, before, after = time.Second, "\r", "\x1b[K"
	}
	show := func() { fmt.Fprint(w, before, line(), after) }
	quit, ended := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(ended)
		for tick := time.Tick(every); ; {
			select {
			case <-tick:
				show()
			case <-quit:
				return
			}
		}
	}()
	return func() {
		close(quit)
		<-ended
		if show(); before != "" {
			fmt.Fprintln(w)
		}
	}
}
