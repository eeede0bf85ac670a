package raftlog

import (
	"fmt"
	"slices"
)

// Shrink gives the files that the log keeps for reuse back to the file system, after all earlier changes.
func (l *Log) Shrink() *Write {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.closed {
		return refused(errClosed)
	}
	f := l.frameLocked(0)
	f.shrink = true
	return l.wantLocked(f)
}

// shrink runs on the writer's goroutine. It begins a segment, because a file may be removed only when a
// durable header says that it is out of use. That pays if two files or more are free.
func (l *Log) shrink() error {
	segments, _ := l.countFiles()
	for range (segments + 1) / 2 {
		l.reclaim()
	}
	_, free := l.countFiles()
	if free < 2 || l.failed != nil {
		return l.failed
	}
	err := l.rotate()
	if err != nil {
		return l.fail(err)
	}
	for _, s := range l.takeIdle() {
		err = l.remove(s)
		if err != nil {
			return l.fail(err)
		}
	}
	return nil
}

func (l *Log) countFiles() (inUse, free int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(l.segs), len(l.free)
}

// takeIdle takes all files that may be removed off the free list.
func (l *Log) takeIdle() (idle []*segment) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.free = slices.DeleteFunc(l.free, func(s *segment) bool {
		if l.idleLocked(s) {
			idle = append(idle, s)
		}
		return l.idleLocked(s)
	})
	return idle
}

// fail ends all writing, and returns why.
func (l *Log) fail(cause error) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.failed = fmt.Errorf("write raft log: %w", cause)
	return l.failed
}
