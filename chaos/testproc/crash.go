package testproc

import "errors"

// Crash kills nodes as [Node.Kill] does, and returns what starts them again.
//
// Their next processes are made before the kill, and wait. A caller with files open on a
// [Mount] could not make them afterwards: a child closes the files that it inherits, closing
// flushes, and a flush would wait for the quorum that this child is to bring back.
func Crash(nodes ...*Node) (restart func() error, err error) {
	next := make([]*process, len(nodes))
	for i, n := range nodes {
		if next[i], err = n.successor(); err != nil {
			return nil, n.failed("prepare the restart of", err)
		}
	}
	for _, n := range nodes {
		n.Kill()
	}
	return func() (err error) {
		for i, n := range nodes {
			n.proc = next[i]
			err = errors.Join(err, n.Resume())
		}
		return err
	}, nil
}

// successor returns a stopped process that becomes the node's server when it is resumed.
func (n *Node) successor() (*process, error) {
	bin, args := n.commandLine("server")
	p, err := run("sh", n.Log, append([]string{"-c", `kill -STOP $$ && exec "$0" "$@"`, bin}, args...), environ())
	if err != nil {
		return nil, err
	}
	return p, p.waitStopped()
}
