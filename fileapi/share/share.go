// Package share creates and deletes shares. A share is a top-level directory of a filesystem with
// a quota and an access point, and exists when that access point does.
//
// Either operation can stop at any step and be repeated, also while an earlier attempt still runs
// in another process. So neither works on the share's own directory. A new one is built under a
// name of that attempt and then renamed, and an old one is renamed before it is emptied. Every
// attempt removes what earlier ones have left.
package share

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"fmt"
	"log/slog"
	"regexp"
	"slices"

	"github.com/cairn-storage/cairn/account/kms"
	"github.com/cairn-storage/cairn/fileapi/backup"
	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/fileapi/mount"
	"github.com/cairn-storage/cairn/store"
)

// originTag marks the access point of a share, and holds its origin.
const originTag = "cairn:share"

const maxOrigin = 256

var validName = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$`)

// Service manages shares. Its methods may be called concurrently, in any number of processes.
type Service struct {
	Files  *catalog.Catalog
	Store  store.Store
	Keys   *kms.Service
	Logger *slog.Logger
}

// Share is a share.
type Share struct {
	Name, AccessPoint, Origin string
}

// Spec describes a new share.
type Spec struct {
	Name     string
	MaxBytes uint64
	Origin   string

	From           *catalog.Filesystem // nil: the share starts empty
	Snapshot, Path string              // in From
}

func shareOf(p catalog.AccessPoint) (Share, bool) {
	origin, ok := catalog.TagMap(p.Tags)[originTag]
	return Share{Name: p.Token, AccessPoint: p.ID, Origin: origin}, ok && p.Path == "/"+p.Token
}

// List returns the shares of a filesystem.
func List(f *catalog.Filesystem) (all []Share, err error) {
	settings, err := f.Settings()
	if err != nil {
		return nil, err
	}
	for _, p := range settings.AccessPoints {
		if x, ok := shareOf(p); ok {
			all = append(all, x)
		}
	}
	return all, nil
}

func find(f *catalog.Filesystem, name string) (x Share, found bool, err error) {
	if !validName.MatchString(name) {
		return x, false, &store.Error{
			Op: "name share", Kind: store.KindInvalid, Resource: fmt.Sprintf("%.80q", name),
			Hint: `use up to 64 letters, digits and "._-", starting with a letter or a digit`,
		}
	}
	all, err := List(f)
	if i := slices.IndexFunc(all, func(x Share) bool { return x.Name == name }); i >= 0 {
		return all[i], true, nil
	}
	return x, false, err
}

// Create creates a share, or returns the one that has the name. A directory of that name that
// exists already becomes the share, with its content.
func (s *Service) Create(ctx context.Context, f *catalog.Filesystem, spec Spec) (Share, error) {
	x, found, err := find(f, spec.Name)
	if err != nil || found {
		return x, err
	}
	if len(spec.Origin) > maxOrigin {
		return x, store.Errorf(store.KindInvalid, "create share", "the origin is longer than %d bytes", maxOrigin)
	}
	if err := s.session(ctx, f, func(fs *mount.FS) error { return s.build(ctx, f, fs, spec) }); err != nil {
		return x, err
	}
	if err := s.Files.Limit(ctx, f, "/"+spec.Name, func(l *machine.Usage) { l.Bytes = spec.MaxBytes }); err != nil {
		return x, err
	}
	var id [9]byte
	_, _ = rand.Read(id[:]) // never fails
	err = s.Files.Change(ctx, f, func(settings *catalog.Settings) error {
		if !slices.ContainsFunc(settings.AccessPoints, func(p catalog.AccessPoint) bool { return p.Token == spec.Name }) {
			settings.AccessPoints = append(settings.AccessPoints, catalog.AccessPoint{
				ID: "fsap-" + hex.EncodeToString(id[:])[:17], Token: spec.Name, Path: "/" + spec.Name, Tags: []catalog.Tag{{Key: originTag, Value: spec.Origin}},
			})
		}
		return nil
	})
	if err == nil {
		x, found, err = find(f, spec.Name)
	}
	if err == nil && !found {
		err = &store.Error{Op: "create share", Kind: store.KindExists, Resource: spec.Name, Hint: "another access point has this client token; choose another name"}
	}
	return x, err
}

// build makes the directory of a share, unless it exists.
func (s *Service) build(ctx context.Context, f *catalog.Filesystem, fs *mount.FS, spec Spec) error {
	if err := sweep(ctx, fs, spec.Name); err != nil {
		return err
	}
	if _, err := fs.Lookup(ctx, &machine.Caller{}, machine.Root, spec.Name); !store.Is(err, store.KindNotFound) {
		return err
	}
	if spec.From == nil {
		_, err := fs.Make(ctx, &machine.Make{Dir: machine.Root, Name: spec.Name, Type: machine.TypeDir, Mode: 0o755})
		return unlessMade(err)
	}
	var err error
	var copied backup.Progress
	scratch := scratchName(spec.Name)
	copyFrom := func(from *mount.FS) error {
		return backup.Copy(ctx, from, spec.Snapshot, spec.Path, fs, scratch, &copied)
	}
	if spec.From.ID() == f.ID() {
		err = copyFrom(fs)
	} else {
		err = s.session(ctx, spec.From, copyFrom)
	}
	if err == nil {
		_, err = fs.Rename(ctx, &machine.Rename{Dir: machine.Root, Name: scratch, ToDir: machine.Root, ToName: spec.Name, NoReplace: true})
		err = unlessMade(err)
	}
	if store.Is(err, store.KindNotFound) && copied.Inodes.Load() > 0 {
		err = disturbed(err)
	}
	if swept := sweep(ctx, fs, spec.Name); err == nil {
		return swept
	}
	return err
}

// unlessMade ignores that another attempt has made the directory first.
func unlessMade(err error) error {
	if store.Is(err, store.KindExists) {
		return nil
	}
	return err
}

// disturbed is the error of an attempt that another one got in the way of.
func disturbed(err error) error {
	return &store.Error{Op: "change share", Kind: store.KindUnavailable, Err: err, Hint: "another request was working on it; try again"}
}

// Delete deletes a share and its files. It leaves a directory that is not a share.
func (s *Service) Delete(ctx context.Context, f *catalog.Filesystem, name string) error {
	x, found, err := find(f, name)
	if err != nil {
		return err
	}
	return s.session(ctx, f, func(fs *mount.FS) error {
		if found {
			_, err := retire(ctx, fs, name, name)
			if err != nil && !store.Is(err, store.KindNotFound) {
				return err
			}
			err = s.Files.Change(ctx, f, func(settings *catalog.Settings) error {
				settings.AccessPoints = slices.DeleteFunc(settings.AccessPoints, func(p catalog.AccessPoint) bool { return p.ID == x.AccessPoint })
				return nil
			})
			if err != nil {
				return err
			}
		}
		return sweep(ctx, fs, name)
	})
}
