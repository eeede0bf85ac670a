package e2e

import (
	"crypto/tls"
	"errors"
	"flag"
	"fmt"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/blockapi/nbd"
)

var revocations = flag.Int("revocations", 0, "take each permission away this many times, and hold every gateway to 2 s; needs a quiet machine")

// patience is what a change of permissions gets on a machine that is busy. It is less than the
// minutes after which a mount signs in again anyway.
const patience = 30 * time.Second

// errRefused is what a probe makes of the refusal that its protocol has.
var errRefused = errors.New("refused")

// probe uses a permission once.
type probe struct {
	kind string
	use  func() error
}

// testRevocation takes permissions away at one gateway after the other, and measures how long they
// can still be used at any: from before the change is sent until a refusal has come back.
func (a *tenant) testRevocation(t *testing.T) {
	user := a.root(t, "a1").newUser("ann")
	a.root(t, "a1").query("iam", "PutUserPolicy", "UserName", "ann", "PolicyName", "work", "PolicyDocument", a.policy).ok()
	setKey := func(status string) []string {
		return []string{"UpdateAccessKey", "UserName", "ann", "AccessKeyId", user.AccessKeyID, "Status", status}
	}
	t.Run("Key", func(t *testing.T) {
		machine := a.machine(t, "AWS_ACCESS_KEY_ID="+user.AccessKeyID, "AWS_SECRET_ACCESS_KEY="+user.SecretAccessKey)
		a.revoke(t, user, machine, setKey("Inactive"), setKey("Active"))
	})
	t.Run("Policy", func(t *testing.T) {
		a.revoke(t, a.session(t, "a1").keys, a.pod(t),
			[]string{"DeleteRolePolicy", "RoleName", "reports", "PolicyName", "work"},
			[]string{"PutRolePolicy", "RoleName", "reports", "PolicyName", "work", "PolicyDocument", a.policy})
	})
}

// revoke measures for one principal. take and give are actions of IAM with their parameters.
func (a *tenant) revoke(t *testing.T, keys aws.Credentials, machine *tool, take, give []string) {
	a.awaitAllowed(t, keys)
	_, secure := certificate(t, machine)
	lasting := a.objectProbes(t, keys)
	if canMount() {
		dir, err := a.mount(t, machine, a.filesystems[0], "--accesspoint", a.accessPoints[0])
		require.NoError(t, err)
		lasting = append(lasting, mountProbe(dir))
	}
	bound, worst, nodes := patience, map[string]time.Duration{}, a.cluster.Nodes()
	if *revocations > 0 {
		bound = 2 * time.Second
	}
	for round := range max(1, *revocations) {
		// A connection that is new has the longest time until it is asked about again.
		probes, root := append(a.volumeProbes(t, secure), lasting...), a.root(t, nodes[round%len(nodes)].Name)
		await(t, probes, nil)
		began := time.Now()
		root.query("iam", take[0], take[1:]...).ok()
		for i, at := range await(t, probes, errRefused) {
			worst[probes[i].kind] = max(worst[probes[i].kind], at.Sub(began))
		}
		root.query("iam", give[0], give[1:]...).ok()
		await(t, lasting, nil)
	}
	for _, kind := range slices.Sorted(maps.Keys(worst)) {
		t.Logf("%s is in force for %s after at most %v", take[0], kind, worst[kind].Round(time.Millisecond))
		assert.Less(t, worst[kind], bound, kind)
	}
}

// awaitAllowed waits until all gateways know of a principal's policy.
func (a *tenant) awaitAllowed(t *testing.T, keys aws.Credentials) {
	await(t, a.objectProbes(t, keys), nil)
}

// await uses all probes side by side until each has the outcome, and returns when that was.
func await(t *testing.T, probes []probe, want error) []time.Time {
	t.Helper()
	times, errs, end := make([]time.Time, len(probes)), make([]error, len(probes)), time.Now().Add(patience)
	var wg sync.WaitGroup
	for i, p := range probes {
		wg.Go(func() {
			for errs[i] = p.use(); !errors.Is(errs[i], want) && time.Now().Before(end); errs[i] = p.use() {
				time.Sleep(20 * time.Millisecond)
			}
			times[i] = time.Now()
		})
	}
	wg.Wait()
	for i, err := range errs {
		require.ErrorIs(t, err, want, probes[i].kind)
	}
	return times
}

func (a *tenant) objectProbes(t *testing.T, keys aws.Credentials) (probes []probe) {
	for _, n := range a.cluster.Nodes() {
		c := a.root(t, n.Name).as(keys)
		probes = append(probes, probe{"S3", func() error {
			switch r := c.s3(http.MethodGet, "/data/reports/may", ""); r.status {
			case http.StatusOK:
				return nil
			case http.StatusForbidden:
				return errRefused
			default:
				return fmt.Errorf("%s answers %d: %s", n.Name, r.status, r.body)
			}
		}})
	}
	return probes
}

// volumeProbes read through a new connection to each node.
func (a *tenant) volumeProbes(t *testing.T, secure *tls.Config) (probes []probe) {
	for _, n := range a.cluster.Nodes() {
		disk, err := connect(t, n, a.volumes[0], secure)
		require.NoError(t, err)
		probes = append(probes, probe{"an open NBD connection", func() error {
			return refusal(disk.Read(make([]byte, 4096), 0), nbd.ErrConnection)
		}})
	}
	return probes
}

// mountProbe writes durably, which no cache of the mount can answer.
func mountProbe(dir string) probe {
	return probe{"a live mount", func() error {
		f, err := os.OpenFile(filepath.Join(dir, "probe"), os.O_CREATE|os.O_WRONLY, 0o644)
		if err == nil {
			_, err = f.WriteString("figures")
			err = errors.Join(err, f.Sync(), f.Close())
		}
		return refusal(err, syscall.EACCES)
	}}
}

func refusal(err, sign error) error {
	if errors.Is(err, sign) {
		return errRefused
	}
	return err
}
