package machine

import "cmp"

// Route returns the inode in whose range a part is applied.
func (p *Part) Route() Ino {
	switch x := p.Command.(type) {
	case *Make:
		return x.Dir
	case *Remove:
		return x.Dir
	case *Rename:
		return x.Dir
	case *SetAttr:
		return x.Ino
	case *Write:
		return x.Route()
	}
	return Root
}

// Route returns the inode under whose key the blobs were stored.
func (x *Write) Route() Ino { return cmp.Or(x.Home, x.Ino) }

// Route returns that of the first part.
func (x *Batch) Route() Ino {
	if len(x.Parts) == 0 {
		return Root
	}
	return x.Parts[0].Route()
}

// Region returns the one region that a part concerns, as far as its sender can tell, or 0.
func (p *Part) Region(l Layout) Ino {
	other := p.Route()
	switch x := p.Command.(type) {
	case *Make:
		other = cmp.Or(p.Ino, other)
	case *Rename:
		other = x.ToDir
	}
	if region := l.Region(p.Route()); region == l.Region(other) {
		return region
	}
	return 0
}
