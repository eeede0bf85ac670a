package ec2

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/datadriven"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/control"
	"github.com/cairn-storage/cairn/blockapi/nbd"
)

// keyIDs are random.
var keyIDs = regexp.MustCompile(`[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}`)

// TestTranscripts sends the requests of testdata and compares the answers. The
// requests are those that the aws command line sends; it has accepted the answers.
// With -rewrite, the answers are written anew.
func TestTranscripts(t *testing.T) {
	for _, name := range []string{"volumes", "snapshots", "recycle", "encryption", "errors"} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				time.Sleep(time.Until(time.Date(2026, 11, 24, 23, 0, 0, 0, time.UTC)))
				e := newEnv(t)
				datadriven.RunTest(t, "testdata/"+name, func(t *testing.T, d *datadriven.TestData) string {
					switch d.Cmd {
					case "wait":
						time.Sleep(time.Hour)
						return ""
					case "connect": // a client over NBD, which leaves at the end
						var id string
						d.ScanArgs(t, "id", &id)
						client, err := e.host.Exports().Attach(ctx, nbd.Peer{Remote: "10.0.0.5:40000"}, id)
						require.NoError(t, err)
						t.Cleanup(client.Detach)
						return ""
					case "bin": // as `cairn volume delete --keep 7` does
						var id string
						d.ScanArgs(t, "id", &id)
						if s, err := catalog.ParseSnapshotID(id); err == nil {
							require.NoError(t, e.control.DeleteSnapshot(ctx, control.Operator, s, 7))
						} else {
							v, err := catalog.ParseVolumeID(id)
							require.NoError(t, err)
							require.NoError(t, e.control.Delete(ctx, control.Operator, v, 7, false))
						}
						return ""
					}
					status, doc := e.do(d.Cmd, strings.Join(strings.Fields(d.Input), ""))
					return fmt.Sprintf("%d %s", status, keyIDs.ReplaceAllString(e.users.Replace(outline(t, doc)), "KEY"))
				})
			})
		})
	}
}
