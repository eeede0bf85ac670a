package machine

import "github.com/cairn-storage/cairn/store"

// Assemble checks a Complete of an upload that is kept elsewhere, as the command does. have
// are all parts that there are, ascending. It returns the object that they make, but for its
// Modified and Version, and which of the parts are in it.
func (in *Complete) Assemble(key string, up *Upload, have []Part) (*Record, []Part, error) {
	c, err := in.command(key, UploadID{})
	if err == nil {
		err = c.check()
	}
	if err != nil {
		return nil, nil, err
	}
	rec := &uploadRec{Meta: up.Meta, alg: up.Algorithm, typ: up.Type}
	a, sums, used := &assembly{}, newSummer(rec), make([]Part, 0, len(c.parts))
	for _, p := range have {
		if len(used) == len(c.parts) || p.Number < c.parts[len(used)].number {
			continue
		}
		listed := &c.parts[len(used)]
		if p.Number > listed.number {
			break
		}
		if err := a.add(c, listed, &partRec{size: p.Size, md5: p.MD5, alg: p.Algorithm, sum: p.Sum}, MinPart, sums); err != nil {
			return nil, nil, err
		}
		used = append(used, p)
	}
	if len(used) < len(c.parts) {
		return nil, nil, c.invalid(ReasonPart)
	}
	a.checksum = sums.result()
	r := &Record{Meta: up.Meta, Size: a.size, MD5: c.etag(), Parts: len(used), Checksum: a.checksum}
	return r, used, c.checkWhole(a, rec)
}

// Makes returns the ETag of the object that the listed parts make, "" if they make none.
func (in *Complete) Makes(key string) string {
	c, err := in.command(key, UploadID{})
	if err != nil {
		return ""
	}
	return etag(c.etag(), len(c.parts), "")
}

// NoKey and NoUpload are the errors of what is not there.
func NoKey(key string) error {
	return fail("find object", []byte(key), store.KindNotFound, ReasonKey, "")
}

// NoUpload is the error of an upload that is not there.
func NoUpload(key string) error {
	return fail("find upload", []byte(key), store.KindNotFound, ReasonUpload, "")
}

// AsVersions returns a page of objects that are kept elsewhere as their null versions.
func (p *ListPage) AsVersions() *VersionsPage {
	out := &VersionsPage{Prefixes: p.Prefixes, More: p.More, Next: p.Next}
	if p.More {
		out.NextVersion = NullVersion
	}
	for _, x := range p.Entries {
		out.Entries = append(out.Entries, Version{Key: x.Key, Latest: true, Record: Record{
			Meta: Meta{Owner: x.Owner, StorageClass: x.StorageClass}, Size: x.Size, Modified: x.Modified,
			MD5: x.MD5, Parts: x.Parts, Override: x.Override, Checksum: Checksum{Algorithm: x.Algorithm, Type: x.Type},
		}})
	}
	return out
}
