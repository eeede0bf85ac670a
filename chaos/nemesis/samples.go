package nemesis

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"path/filepath"

	"github.com/cairn-storage/cairn/blockapi/nbd"
	"github.com/cairn-storage/cairn/chaos/workload"
	"github.com/cairn-storage/cairn/internal/parallel"
)

// sample is an object, a file or a volume that a nemesis writes before a fault, in order to
// read and delete it during the fault. Each function makes one attempt.
type sample struct {
	kind                string
	write, read, remove func(context.Context) error
}

// sampleName returns a name that no earlier fault has used.
func (f *Fault) sampleName() string { return fmt.Sprintf("sample-%016x", f.Rand.Uint64()) }

func (f *Fault) objectSample() sample {
	p, key := f.Clients.Probe, f.sampleName()
	return sample{
		kind:   "an object",
		write:  func(ctx context.Context) error { return p.PutObject(ctx, Resource, key) },
		read:   func(ctx context.Context) error { return p.GetObject(ctx, Resource, key) },
		remove: func(ctx context.Context) error { return p.DeleteObject(ctx, Resource, key, "") },
	}
}

// fileSample is written on the first mount, and read and removed on the given one.
func (f *Fault) fileSample(mount string) sample {
	p, name := f.Clients.Probe, f.sampleName()
	return sample{
		kind:   "a file",
		write:  func(ctx context.Context) error { return p.WriteFile(ctx, filepath.Join(f.Clients.Mounts[0].Dir, name)) },
		read:   func(ctx context.Context) error { return p.ReadFile(ctx, filepath.Join(mount, name)) },
		remove: func(ctx context.Context) error { return p.RemoveFile(ctx, filepath.Join(mount, name)) },
	}
}

// volumeSampleSize is so large that a few writes use up what a journal has allocated in advance.
const volumeSampleSize = 4 << 20

// volumeSample creates a volume. Every attempt opens it anew; remove trims it first. A full
// cluster accepts overwrites, so each write that follows a successful one goes to new pages.
func (f *Fault) volumeSample(ctx context.Context) (sample, error) {
	name, trimmed := f.sampleName(), false
	var written int64
	return sample{
		kind: "a volume",
		write: func(ctx context.Context) error {
			return workload.WithVolume(ctx, f.witness(), name, func(c *nbd.Client) error {
				err := c.Write(bytes.Repeat(workload.Sample(), volumeSampleSize/workload.SampleSize), written, true)
				if err == nil {
					written += volumeSampleSize
				}
				return err
			})
		},
		read: func(ctx context.Context) error {
			return workload.WithVolume(ctx, f.witness(), name, func(c *nbd.Client) error {
				b := make([]byte, workload.SampleSize)
				if err := c.Read(b, 0); err != nil {
					return err
				}
				return workload.CheckSample(b)
			})
		},
		remove: func(ctx context.Context) error {
			if !trimmed {
				err := workload.WithVolume(ctx, f.witness(), name, func(c *nbd.Client) error { return errors.Join(c.Trim(0, volumeSampleSize), c.Flush()) })
				if err != nil {
					return fmt.Errorf("trim: %w", err)
				}
				trimmed = true
			}
			_, err := f.witness().Cairn(ctx, "volume", "delete", name, "--force")
			return err
		},
	}, f.cairn(ctx, "volume", "create", name, "--size", "64GiB")
}

// samples are of different kinds, and are used concurrently.
type samples []sample

func (ss samples) write(ctx context.Context, when string) error {
	return parallel.All(ss, func(s sample) error { return eventually(ctx, "write "+s.kind+" "+when, s.write) })
}

func (ss samples) reject(ctx context.Context, when string, expected func(error) bool) error {
	return parallel.All(ss, func(s sample) error {
		return rejected(ctx, "a write of "+s.kind+" must be rejected "+when, expected, s.write)
	})
}

func (ss samples) readAndRemove(ctx context.Context, when string) error {
	return parallel.All(ss, func(s sample) error {
		if err := eventually(ctx, "read "+s.kind+" "+when, s.read); err != nil {
			return err
		}
		return eventually(ctx, "delete "+s.kind+" "+when, s.remove)
	})
}

// roundTrip shows that writes work, and leaves nothing behind.
func (ss samples) roundTrip(ctx context.Context, when string) error {
	if err := ss.write(ctx, when); err != nil {
		return err
	}
	return ss.readAndRemove(ctx, when)
}

// newSamples returns an object, and a file if there are mounts. The file is read on the last one.
func (f *Fault) newSamples() samples {
	ss := samples{f.objectSample()}
	if mounts := f.Clients.Mounts; len(mounts) > 0 {
		ss = append(ss, f.fileSample(mounts[len(mounts)-1].Dir))
	}
	return ss
}
