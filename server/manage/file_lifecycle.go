package manage

import (
	"context"
	"fmt"
	"strconv"
	"strings"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/server/gateway"
	"github.com/cairn-storage/cairn/store"
)

// lifecycleOf returns the rules of a filesystem, nil if there never were any.
func lifecycleOf(ctx context.Context, c *gateway.Files, f *catalog.Filesystem) (*client.FilesystemLifecycle, error) {
	l, err := c.Lifecycle(ctx, f)
	if err != nil || l.Since == 0 {
		return nil, err
	}
	x := &client.FilesystemLifecycle{
		IADays: l.IA, ArchiveDays: l.Archive, BackOnAccess: l.Back, IABytes: l.Held[machine.TierIA], ArchiveBytes: l.Held[machine.TierArchive],
		Moving: l.Next != 0, RetryError: l.Trouble,
	}
	if l.Ended != 0 {
		at := l.Ended.Std()
		x.Counted = &at
	}
	return x, nil
}

// wantedRules reads rules: "none", or some of "ia=DAYS", "archive=DAYS" and "back", with commas.
func wantedRules(text string) (r machine.Rules, err error) {
	wrong := &store.Error{
		Op: "set lifecycle", Kind: store.KindInvalid, Resource: fmt.Sprintf("%.60q", text),
		Hint: fmt.Sprintf("use none, or a comma-separated list of ia=DAYS, archive=DAYS (more than ia) and back; up to %d days", machine.MaxIdle),
	}
	if text == "none" {
		return r, nil
	}
	for part := range strings.SplitSeq(text, ",") {
		name, value, given := strings.Cut(part, "=")
		days, err := strconv.ParseUint(value, 10, 32)
		valid := err == nil && days > 0 && days <= machine.MaxIdle
		switch {
		case name == "back" && !given:
			r.Back = true
		case name == "ia" && valid:
			r.IA = uint32(days)
		case name == "archive" && valid:
			r.Archive = uint32(days)
		default:
			return r, wrong
		}
	}
	if r.Archive > 0 && r.Archive <= r.IA {
		return r, wrong
	}
	return r, nil
}
