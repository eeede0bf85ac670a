package mount

import (
	"context"
	"time"

	"github.com/cairn-storage/cairn/fileapi/machine"
)

// noSession is the number of a mount that has not opened a session yet. Such a mount caches
// nothing and reads like a gateway. Its first command waits for a session.
const noSession machine.SessionID = 0

// sessionTimeout is how long a new mount waits for a session before it tries to read without one.
const sessionTimeout = 2 * time.Second

// beginOrRead returns when the mount has a session, or when the filesystem can be read although
// its metadata group takes no commands. The session is then opened in the background.
func (s *session) beginOrRead(ctx context.Context) error {
	within := func(d time.Duration, step func(context.Context) error) (done bool, err error) {
		limited, cancel := context.WithTimeout(ctx, d)
		defer cancel()
		err = step(limited)
		return err == nil || limited.Err() == nil || ctx.Err() != nil, err
	}
	for limit := sessionTimeout; ; limit = min(2*limit, time.Minute) {
		if done, err := within(limit, s.begin); done {
			return err
		}
		if done, err := within(limit, s.readRoot); done {
			return err
		}
	}
}

func (s *session) readRoot(ctx context.Context) error {
	_, err := ask(ctx, func(ctx context.Context) (*machine.Attr, error) { return s.fs.rows.Attr(ctx, machine.Root) })
	if err == nil {
		s.fs.log.Warn("the filesystem accepts no changes now; reads work, and changes wait (see `cairn status`)")
		s.replaced <- struct{}{} // run begins with the session
	}
	return err
}
