package mountd

import (
	"bytes"
	"context"
	"errors"
	"fmt"

	"github.com/cairn-storage/cairn/fileapi/fusefs"
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/fileapi/mount"
	"github.com/cairn-storage/cairn/internal/handover"
	"github.com/cairn-storage/cairn/remote"
	"github.com/cairn-storage/cairn/store"
)

// notReconnected is the error of a mount that stays with its process.
func notReconnected(dir string, err error, hint string) error {
	return &store.Error{Op: "reconnect mount", Kind: store.KindConflict, Resource: dir, Err: err, Hint: hint}
}

const mountAgain = "the existing mount is unchanged; to change it, run `cairn umount` and mount it again"

// reconnect takes the place of the process that answers for a directory. If there is none,
// m.server stays nil.
func (m *mounted) reconnect(ctx context.Context, f *Daemon, cfg remote.ClientConfig, path, dir string) error {
	found, err := fusefs.Find(dir)
	if store.Is(err, store.KindNotFound) {
		return nil
	}
	if err != nil {
		return err
	}
	defer found.Close()
	if found.Dead() {
		return nil
	}
	c, err := handover.Dial(doorOf(found.PID), found.PID)
	if err != nil {
		return notReconnected(found.Dir, err, "only the user who mounted it can reconnect, and its process must support reconnecting; "+mountAgain)
	}
	defer c.Close()
	var offer mountOffer
	if err := c.Receive(&offer); err != nil {
		return notReconnected(found.Dir, err, "try again")
	}
	if offer.Version != mountVersion {
		return notReconnected(found.Dir, fmt.Errorf("the running process uses handover version %d, but this one uses %d", offer.Version, mountVersion), mountAgain)
	}
	cfg.Secret = offer.Secret
	if m.cluster, err = remote.Open(ctx, cfg); err != nil {
		return err
	}
	if m.terms, err = termsOf(ctx, m.cluster, cfg.CA, f, path); err == nil {
		err = m.succeed(ctx, c, &offer, found.Dir)
	}
	if err != nil {
		m.disconnect()
		return err
	}
	return nil
}

// succeed takes the place of the process at the other end. After an error that one goes on.
func (m *mounted) succeed(ctx context.Context, c *handover.Conn, offer *mountOffer, dir string) error {
	if was := offer.Terms.Cluster; !bytes.Equal(was, m.terms.Cluster) && m.cluster.VerifiesUnder(ctx, was) {
		offer.Terms.Cluster = m.terms.Cluster // the same cluster, whose CA has been rotated
	}
	if why := m.terms.differ(&offer.Terms); why != "" {
		return notReconnected(dir, errors.New(why), mountAgain)
	}
	offer.Terms.Caching = m.terms.Caching.over(offer.Terms.Caching)
	m.terms = offer.Terms
	engine, err := m.engine()
	if err != nil {
		return err
	}
	_, err = machine.NewClient(m.cluster, m.cluster.NS()).Notices(ctx, offer.Session)
	if store.Is(err, store.KindPrecondition) { // the node has refused the mount's release, and names the step
		return notReconnected(dir, err, "")
	}
	if err != nil {
		return notReconnected(dir, err, "use the access key that it was mounted with, and try again")
	}
	if err := c.Send(true); err != nil {
		return notReconnected(dir, err, "try again")
	}
	var st mountState
	device, err := c.Take(&st)
	if err != nil {
		return notReconnected(dir, err, "try again")
	}
	fs, files := mount.Continue(engine, st.Engine)
	s, err := fusefs.Adopt(dir, fs, m.options(), st.Kernel, files, device)
	if err != nil {
		fs.Leave()
		return err
	}
	if err := c.Confirm(); err != nil {
		s.Leave()
		fs.Leave()
		return notReconnected(dir, err, "try again")
	}
	m.cluster.Continue(st.Beyond)
	m.fs, m.server = fs, s
	m.resume()
	return nil
}
