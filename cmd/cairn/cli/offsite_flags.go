package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/node/offsite/archive"
	"github.com/cairn-storage/cairn/node/offsite/restore"
)

// pointFlags choose an off-site point, and say how to reach it without a cluster.
type pointFlags struct {
	client.OffsiteSelection
	kit, target, endpoint string
	skipUnreadable        bool
}

func (f *pointFlags) addKit(c *cobra.Command) {
	c.Flags().StringVar(&f.kit, "kit", "", "file with the output of 'cairn offsite kit' (default none)")
	c.Flags().StringVar(&f.target, "target", "", "directory or s3://BUCKET/PREFIX that has the backup now (default the kit's)")
	c.Flags().StringVar(&f.endpoint, "endpoint", "", "URL of the S3 store (default the kit's)")
}

func (f *pointFlags) addPoint(c *cobra.Command) {
	c.Flags().StringVar(&f.Point, "point", "", "ID from 'cairn offsite list' (default the newest complete point)")
	f.addAsOf(c)
}

func (f *pointFlags) addAsOf(c *cobra.Command) {
	c.Flags().Func("as-of", "read a versioned bucket as it was at a `time` given as YYYY-MM-DDThh:mm:ssZ (default now)", func(text string) (err error) {
		f.AsOf, err = time.Parse(time.RFC3339, text)
		if err != nil {
			return errors.New("give a time such as 2027-01-31T08:00:00Z")
		}
		return nil
	})
}

// direct reports whether the command reads the target itself.
func (f *pointFlags) direct() bool { return f.kit != "" || f.target != "" || f.endpoint != "" }

func (f *pointFlags) order() (*restore.Order, error) {
	const want = "--kit must name a file with the output of `cairn offsite kit`"
	if f.kit == "" && !f.AsOf.IsZero() {
		return nil, usagef("with --as-of this command reads the target itself, so " + want)
	}
	if f.kit == "" {
		return nil, usagef(want)
	}
	order := &restore.Order{OffsiteSelection: f.OffsiteSelection, SkipUnreadable: f.skipUnreadable}
	text, err := os.ReadFile(f.kit)
	if err == nil {
		err = json.Unmarshal(text, &order.Kit)
	}
	if err != nil {
		return nil, usagef(want+": %w", err)
	}
	if f.target != "" || f.endpoint != "" {
		order.Kit.TargetRegion = ""
	}
	order.Kit.Endpoint = cmp.Or(f.endpoint, order.Kit.Endpoint)
	order.Kit.Target = cmp.Or(f.target, order.Kit.Target)
	if f.target != "" && !strings.Contains(f.target, "://") {
		order.Kit.Target, err = filepath.Abs(f.target)
	}
	return order, err
}

func (f *pointFlags) find(ctx context.Context) (*restore.Order, *archive.Point, error) {
	order, err := f.order()
	if err != nil {
		return nil, nil, err
	}
	point, err := order.Find(ctx)
	return order, point, err
}
