package cli

import (
	"context"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"cairn/blockapi/transfer"
	"cairn/internal/offsite"
)

// archiveFlags say where exported snapshots are, beside their URL.
type archiveFlags struct {
	endpoint, keyFile string
	key               *offsite.Key
}

func (f *archiveFlags) add(c *cobra.Command) {
	c.Flags().StringVar(&f.endpoint, "endpoint", "", "URL of the S3 store (default AWS_ENDPOINT_URL, then AWS)")
	c.Flags().StringVar(&f.keyFile, "key-file", "", "file with the key that seals what is exported: 64 hex digits")
}

// open takes s3://BUCKET/PREFIX/SNAPSHOT apart; the snapshot is empty if there is none.
func (f *archiveFlags) open(ctx context.Context, url string) (a *transfer.Archive, snapshot string, err error) {
	rest, ok := strings.CutPrefix(url, "s3://")
	bucket, prefix, _ := strings.Cut(rest, "/")
	if !ok || bucket == "" {
		return nil, "", usagef("%q is not s3://BUCKET/PREFIX", url)
	}
	prefix = strings.Trim(prefix, "/")
	if i := strings.LastIndex(prefix, "/") + 1; strings.HasPrefix(prefix[i:], "snap-") {
		prefix, snapshot = prefix[:i], prefix[i:]
	}
	if f.keyFile != "" {
		if f.key, err = offsite.ReadKey(f.keyFile); err != nil {
			return nil, "", err
		}
	}
	client, err := offsite.NewClient(ctx, f.endpoint)
	if err != nil {
		return nil, "", err
	}
	return transfer.Open(client, bucket, prefix, f.key), snapshot, nil
}

// follow tells how far a transfer is: on a terminal in one line that changes, else in a
// line a minute. The function that it returns ends that.
func follow(w io.Writer, what string, gib uint32, p *transfer.Progress) (stop func()) {
	every, before, after := time.Minute, "", "\n"
	if isTerminal(w) {
		every, before, after = time.Second, "\r", "\x1b[K"
	}
	show := func() {
		fmt.Fprintf(w, "%s%s: %d of %d GiB, %s read, %s sent%s", before, what, p.Done.Load()>>30, gib, size(uint64(p.Read.Load())), size(uint64(p.Sent.Load())), after)
	}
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
