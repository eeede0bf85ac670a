package e2e

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"
)

// inodes are what a few names of a directory lead to; 0 is nothing. It is the model of a
// directory: each change of names happens at one moment, for all mounts.
type inodes [4]uint64

// nameOp is an operation on one name. A moved file gets the name behind it.
type nameOp struct {
	kind nameKind
	name int
}

type nameKind int

const (
	nameLook nameKind = iota
	nameOpen
	nameCreate // O_EXCL
	nameRemove
	nameMove
	nameKinds
)

// nameResult is what was found or made. A refusal says that the name was there, or was not.
type nameResult struct {
	inode   uint64
	refused bool
}

var directory = porcupine.Model{
	Init: func() any { return inodes{} },
	Step: func(state, input, output any) (bool, any) {
		return state.(inodes).step(input.(nameOp), output.(nameResult))
	},
}

func (has inodes) step(op nameOp, r nameResult) (legal bool, next inodes) {
	there := has[op.name]
	if r.refused {
		return (there != 0) == (op.kind == nameCreate), has
	}
	switch op.kind {
	case nameCreate:
		legal = there == 0
		has[op.name] = r.inode
	case nameLook, nameOpen:
		legal = there == r.inode
	default:
		legal = there != 0
		has[op.name] = 0
		if op.kind == nameMove {
			has[(op.name+1)%len(has)] = there
		}
	}
	return legal, has
}

// nameHistory is what all mounts did to the names of some directories.
type nameHistory struct {
	began time.Time
	mu    sync.Mutex
	count int
	ops   [][]porcupine.Operation // by directory
}

// opsPerDirectory bounds the work of the checker.
const opsPerDirectory = 400

// changeNames has all mounts create, find, move and remove the same few names. Only one mount
// moves a name: when two of them do the same, Linux finds one file under both names, does
// nothing, and calls that a success.
func (l *fileLoad) changeNames(seed uint64) {
	h := &nameHistory{began: time.Now()}
	for i, dir := range l.dirs {
		rng := rand.New(rand.NewPCG(seed, uint64(i)))
		l.add(fmt.Sprintf("names %d", i), func() error {
			op := nameOp{nameKind(rng.IntN(int(nameKinds))), rng.IntN(len(inodes{}))}
			if op.kind == nameMove {
				op.name = i
			}
			return h.do(dir, i, op)
		})
	}
	l.checks = append(l.checks, func(string) error { return h.check() })
}

// do runs an operation and takes it down.
func (h *nameHistory) do(dir string, mount int, op nameOp) error {
	h.mu.Lock()
	in := h.count / opsPerDirectory
	h.count++
	if in == len(h.ops) {
		h.ops = append(h.ops, nil)
	}
	h.mu.Unlock()
	dir = filepath.Join(dir, fmt.Sprintf("names-%d", in))
	if err := os.Mkdir(dir, 0o755); err != nil && !os.IsExist(err) {
		return err
	}
	call := time.Since(h.began)
	r, err := op.run(dir)
	if err != nil {
		return fmt.Errorf("%+v in %s: %w", op, dir, err)
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	h.ops[in] = append(h.ops[in], porcupine.Operation{
		ClientId: mount, Input: op, Output: r, Call: call.Nanoseconds(), Return: time.Since(h.began).Nanoseconds(),
	})
	return nil
}

func (op nameOp) run(dir string) (r nameResult, err error) {
	path := func(name int) string { return filepath.Join(dir, fmt.Sprint(name)) }
	name, refusal := path(op.name), unix.ENOENT
	var s unix.Stat_t
	switch op.kind {
	case nameLook:
		err = unix.Lstat(name, &s)
	case nameOpen:
		err = statOpen(name, 0, &s)
	case nameCreate:
		err, refusal = statOpen(name, unix.O_CREAT|unix.O_EXCL, &s), unix.EEXIST
	case nameRemove:
		err = unix.Unlink(name)
	case nameMove:
		err = unix.Rename(name, path((op.name+1)%len(inodes{})))
	}
	if err == refusal {
		return nameResult{refused: true}, nil
	}
	return nameResult{inode: s.Ino}, err
}

// statOpen opens a file and tells which it was.
func statOpen(name string, flags int, s *unix.Stat_t) error {
	f, err := unix.Open(name, flags|unix.O_CLOEXEC, 0o644)
	if err != nil {
		return err
	}
	defer unix.Close(f)
	return unix.Fstat(f, s)
}

// check looks for an order of the operations that explains what all mounts saw.
func (h *nameHistory) check() error {
	for i, ops := range h.ops {
		if r := porcupine.CheckOperationsTimeout(directory, ops, 20*time.Second); r != porcupine.Ok {
			text := ""
			for _, op := range ops {
				text += fmt.Sprintf("%12d %12d mount %d %+v → %+v\n", op.Call, op.Return, op.ClientId, op.Input, op.Output)
			}
			return fmt.Errorf("no order explains the history of names-%d (%s):\n%s", i, r, text)
		}
	}
	return nil
}

// The checker refuses two winners of a name, a file under two names or none while it is
// moved, and a name that is seen after it was removed.
func TestDirectoryRefusesWhatIsNotAtomic(t *testing.T) {
	op := func(call, ret int64, kind nameKind, name int, r nameResult) porcupine.Operation {
		return porcupine.Operation{Input: nameOp{kind, name}, Output: r, Call: call, Return: ret}
	}
	one, two, refused := nameResult{inode: 1}, nameResult{inode: 2}, nameResult{refused: true}
	made, moved := op(0, 1, nameCreate, 0, one), op(2, 9, nameMove, 0, nameResult{})
	for name, h := range map[string][]porcupine.Operation{
		"two winners":   {op(0, 5, nameCreate, 0, one), op(0, 5, nameCreate, 0, two)},
		"two names":     {made, moved, op(3, 4, nameLook, 1, one), op(5, 6, nameLook, 0, one)},
		"no name":       {made, moved, op(3, 4, nameLook, 0, refused), op(5, 6, nameLook, 1, refused)},
		"seen too long": {made, op(2, 3, nameRemove, 0, nameResult{}), op(4, 5, nameOpen, 0, one)},
	} {
		require.Equal(t, porcupine.Illegal, porcupine.CheckOperationsTimeout(directory, h, time.Second), name)
	}
	h := []porcupine.Operation{made, moved, op(3, 4, nameLook, 0, one), op(5, 6, nameLook, 1, one)}
	require.Equal(t, porcupine.Ok, porcupine.CheckOperationsTimeout(directory, h, time.Second))
}
