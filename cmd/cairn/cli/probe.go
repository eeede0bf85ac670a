package cli

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/client"
)

const (
	// probeSize is too large for an object to be stored with its metadata.
	probeSize    = 4 << 20
	probeTimeout = time.Minute
)

func newProbeCommand(g *global) *cobra.Command {
	return &cobra.Command{
		Use:   "probe",
		Short: "Write an object, read it back and delete it",
		Long: `Write 4 MiB of random data to a new bucket of the root account, read it back and
compare it. The object and the bucket are deleted afterwards. The requests reach S3
through the admin API. "helm test" runs this command.`,
		Example: "  cairn ready --wait 2m && cairn probe",
		Args:    cobra.NoArgs,
		RunE: g.connected(func(c *cobra.Command, api *cluster, _ []string) error {
			if err := probeObject(c.Context(), api.Client); err != nil {
				return err
			}
			return writeEither(g, map[string]int{"bytes": probeSize}, "wrote an object of 4 MiB and read it back intact\n")
		}),
	}
}

func probeObject(ctx context.Context, api *client.Client) (err error) {
	bucket := "cairn-probe-" + strings.ToLower(rand.Text())
	object := "/" + bucket + "/probe"
	if err := api.CreateBucket(ctx, client.CreateBucketRequest{Name: bucket}); err != nil {
		return err
	}
	defer func() {
		ctx := context.WithoutCancel(ctx)
		_, failed := sendProbe(ctx, api, http.MethodDelete, object, nil)
		failed = errors.Join(failed, api.DeleteBucket(ctx, bucket))
		if failed != nil {
			err = errors.Join(err, fmt.Errorf("%w; delete the bucket %s yourself", failed, bucket))
		}
	}()
	written := make([]byte, probeSize)
	rand.Read(written)
	if _, err := sendProbe(ctx, api, http.MethodPut, object, written); err != nil {
		return err
	}
	read, err := sendProbe(ctx, api, http.MethodGet, object, nil)
	if err == nil && !bytes.Equal(read, written) {
		err = fmt.Errorf("%s differs from what was written; run `cairn doctor`", object)
	}
	return err
}

// sendProbe returns the body of a successful S3 request.
func sendProbe(ctx context.Context, api *client.Client, method, target string, body []byte) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	resp, err := api.SendS3(ctx, client.S3Request{Method: method, Target: target, Body: bytes.NewReader(body), Size: int64(len(body))})
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	body, err = io.ReadAll(resp.Body)
	if err == nil && resp.StatusCode >= http.StatusMultipleChoices {
		err = fmt.Errorf("%s %s: %s: %s; see `cairn status`", method, target, resp.Status, body)
	}
	return body, err
}
