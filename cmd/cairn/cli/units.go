package cli

import (
	"math"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/cairn-storage/cairn/internal/cmderr"
	"github.com/cairn-storage/cairn/internal/units"
)

// durationValue makes one of pflag's durations accept what [units.ParseDuration] does.
type durationValue struct{ pflag.Value }

func (v durationValue) Set(s string) error {
	d, err := units.ParseDuration(s)
	if err != nil {
		return err
	}
	return v.Value.Set(d.String())
}

// wrapDurations gives all duration flags of a command tree the same parser.
func wrapDurations(c *cobra.Command) {
	c.Flags().VisitAll(func(f *pflag.Flag) {
		if _, setting := f.Value.(*settingFlag); setting || f.Value.Type() != "duration" {
			return
		}
		f.Value = durationValue{f.Value}
		if f.DefValue == "0s" {
			f.DefValue = "0" // which pflag leaves out of the help
		}
	})
	for _, sub := range c.Commands() {
		wrapDurations(sub)
	}
}

// bareGiBLimit is the least number without a unit that [parseBytes] takes for bytes.
const bareGiBLimit = 1 << 22

// parseBytes reads the size of a volume, a filesystem's quota or a cache. In these flags a small
// number without a unit means GiB, as it does in EC2.
func parseBytes(s string) (int64, error) {
	n, err := units.ParseSize(s)
	if err != nil {
		return 0, cmderr.Usage(err)
	}
	if _, err := strconv.ParseUint(strings.TrimSpace(s), 10, 64); err == nil && n < bareGiBLimit {
		n <<= 30
	}
	return n, nil
}

// parseSize reads the size of a volume, and rounds it up to whole GiB. An empty one is 0.
func parseSize(s string) (uint32, error) {
	if s == "" {
		return 0, nil
	}
	n, err := parseBytes(s)
	if err != nil {
		return 0, err
	}
	if n == 0 || n > math.MaxUint32<<30 {
		return 0, usagef("%q is not a size for a volume; write one such as 10GiB", s)
	}
	return uint32((n-1)>>30 + 1), nil
}

// parseAmount reads a limit of a quota: a size, or a count.
func parseAmount(s string, bytes bool) (int64, error) {
	parse := units.ParseCount
	if bytes {
		parse = units.ParseSize
	}
	n, err := parse(s)
	if err != nil {
		return 0, usagef("%w; 0 means no limit", err)
	}
	return n, nil
}
