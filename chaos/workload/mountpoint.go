package workload

import (
	"context"
	"fmt"
	"sync"
)

// MountPoint is a directory with a mount on it. It keeps clients away while the mount is
// replaced, so that none takes the bare directory for the filesystem.
type MountPoint struct {
	Dir string

	mu   sync.RWMutex
	gone bool
}

// Replace waits for the calls in progress, and blocks new ones while remount runs. If that
// fails, all later calls fail.
func (m *MountPoint) Replace(remount func() error) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	err := remount()
	m.gone = err != nil
	return err
}

// use runs f on a thread while the directory is mounted.
func (m *MountPoint) use(t thread, f func(dir string) error) error {
	m.mu.RLock()
	defer m.mu.RUnlock()
	if m.gone {
		return fmt.Errorf("%s is not mounted", m.Dir)
	}
	return t.do(func() error { return f(m.Dir) })
}

// abandonable waits for f until ctx ends. A system call on a mount cannot be cancelled, so
// f may go on; it ends with the mount at the latest.
func abandonable(ctx context.Context, f func() error) error {
	done := make(chan error, 1)
	go func() { done <- f() }()
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		return fmt.Errorf("the call hangs: %w", ctx.Err())
	}
}
