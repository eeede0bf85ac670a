package mount

// Writes are buffered, so the one that is dropped has already returned. close(2) and fsync(2) report
// the loss, but a program that only writes would never learn that the cluster is full. As on NFS,
// its next write therefore fails, and later ones wait for their commit until one succeeds.

// failing reports whether the last commit of the file's data failed.
func (n *inode) failing() bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.mu.failing
}

// writeError returns the error of dropped bytes that no call on this open file has returned
// yet. Flush and Sync still report it afterwards: the bytes of earlier writes are
// missing even if the program repeats this one.
func (h *handle) writeError() error {
	h.mu.Lock()
	defer h.mu.Unlock()
	errs, err := h.n.failed()
	if errs == h.errs || errs == h.writeErrs && errs > 0 {
		return nil
	}
	h.writeErrs = errs
	return err
}

// writeThrough commits the write that was just buffered, and returns its outcome. A signal does not
// end the wait, because the bytes already have their place in the file.
func (h *handle) writeThrough() error {
	h.mu.Lock()
	errs, _ := h.n.failed()
	earlierLoss := errs != h.errs
	h.mu.Unlock()
	if !earlierLoss {
		return h.Sync(h.fs.ctx) // a failure is this write's own, and is not reported again
	}
	if err := h.n.flush(h.fs.ctx, false); err != nil {
		return err
	}
	return h.writeError()
}
