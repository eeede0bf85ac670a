package nfs

import (
	"cmp"
	"context"
	"errors"
	"math/rand/v2"

	"github.com/buildbarn/go-xdr/pkg/protocols/nfsv4"
	"github.com/cespare/xxhash/v2"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/fileapi/nfs/fattr"
	"github.com/cairn-storage/cairn/fileapi/nfs/nfserr"
	"github.com/cairn-storage/cairn/fileapi/nfs/xdr"
)

// maxReplaced is how often OPEN looks a name up whose file is replaced before it is opened.
const maxReplaced = 8

// openRequest has the arguments of OPEN.
type openRequest struct {
	machine.Opening
	name   string             // empty: the current file
	create *machine.NFSCreate // nil: the file must exist
	attrs  fattr.Mask         // that create sets
	wants  uint32             // the client's wish for a delegation
}

func shareAccess(share uint32) (access machine.Access) {
	if share&nfsv4.OPEN4_SHARE_ACCESS_READ != 0 {
		access |= machine.MayRead
	}
	if share&nfsv4.OPEN4_SHARE_ACCESS_WRITE != 0 {
		access |= machine.MayWrite
	}
	return access
}

func readOpenRequest(r *xdr.Reader, at *file) (*openRequest, error) {
	_, share, deny := r.Uint32(), r.Uint32(), r.Uint32() // sessions have replaced the seqid
	_, owner := r.Uint64(), r.Opaque()                   // and the client id
	opening, creates := xdr.Decode(r, nfsv4.ReadOpenflag4).(*nfsv4.Openflag4_OPEN4_CREATE)
	claim := nfsv4.OpenClaimType4(r.Uint32())
	q := &openRequest{wants: share & nfsv4.OPEN4_SHARE_ACCESS_WANT_DELEG_MASK, Opening: machine.Opening{
		Owner: xxhash.Sum64(owner), Access: shareAccess(share), Number: uint16(rand.Uint32()), Tiered: at.export.Resource.Decoded().Tiers,
	}}
	switch {
	case r.Bad:
		return nil, nfserr.BadXDR
	case q.Access == 0, claim == nfsv4.CLAIM_FH && creates:
		return nil, nfserr.Inval
	case claim == nfsv4.CLAIM_PREVIOUS:
		return nil, nfserr.NoGrace
	case deny != nfsv4.OPEN4_SHARE_DENY_NONE, claim != nfsv4.CLAIM_NULL && claim != nfsv4.CLAIM_FH:
		return nil, nfserr.NotSupp
	case claim == nfsv4.CLAIM_FH:
		return q, nil
	}
	var err error
	q.name, err = readName(r)
	if err != nil || !creates {
		return q, err
	}
	return q, q.setCreation(at.ino, opening.How)
}

func (q *openRequest) setCreation(dir machine.Ino, how nfsv4.Createhow4) (err error) {
	var attrs nfsv4.Fattr4
	switch how := how.(type) {
	case *nfsv4.Createhow4_UNCHECKED4:
		attrs = how.Createattrs
	case *nfsv4.Createhow4_GUARDED4:
		attrs = how.Createattrs
	case *nfsv4.Createhow4_EXCLUSIVE4:
		q.Verifier = xxhash.Sum64(how.Createverf[:]) ^ q.Owner
	case *nfsv4.Createhow4_EXCLUSIVE4_1:
		attrs = how.ChCreateboth.CvaAttrs
		q.Verifier = xxhash.Sum64(how.ChCreateboth.CvaVerf[:]) ^ q.Owner
	}
	q.attrs = fattr.FromWords(attrs.Attrmask)
	q.create, err = creation(dir, q.name, machine.TypeFile, &attrs)
	q.create.Exclusive = how.GetMode() != nfsv4.UNCHECKED4
	q.create.Open = q.Opening
	return err
}

// delegation declines one, with a reason if the client has said what it wants.
func (q *openRequest) delegation() nfsv4.OpenDelegation4 {
	switch q.wants {
	case nfsv4.OPEN4_SHARE_ACCESS_WANT_NO_PREFERENCE:
		return &nfsv4.OpenDelegation4_OPEN_DELEGATE_NONE{}
	case nfsv4.OPEN4_SHARE_ACCESS_WANT_NO_DELEG:
		return &nfsv4.OpenDelegation4_OPEN_DELEGATE_NONE_EXT{OdWhynone: &nfsv4.OpenNoneDelegation4_default{OndWhy: nfsv4.WND4_NOT_WANTED}}
	}
	return &nfsv4.OpenDelegation4_OPEN_DELEGATE_NONE_EXT{OdWhynone: &nfsv4.OpenNoneDelegation4_default{OndWhy: nfsv4.WND4_NOT_SUPP_FTYPE}}
}

func open(ctx context.Context, c *compound) error {
	q, err := readOpenRequest(c.args, c.current)
	if err != nil {
		return err
	}
	var out *machine.Outcome
	switch {
	case q.Access&machine.MayWrite != 0 && c.current.readOnly():
		out, err = refuseOpen(ctx, c, nfserr.ROFS)
	case q.create != nil:
		out, err = openOrCreate(ctx, c, q)
	case q.name != "":
		out, err = openByName(ctx, c, q)
	default:
		out, err = openFile(ctx, c, c.current, q)
	}
	if err != nil {
		return err
	}
	c.current = c.current.at(&out.Attr)
	c.out.Put(&nfsv4.Open4resok{
		Stateid: *setState(c.current, out.State), Cinfo: *changeInfo(out.Dir), Attrset: q.attrs.Words(), Delegation: q.delegation(),
		Rflags: nfsv4.OPEN4_RESULT_LOCKTYPE_POSIX | nfsv4.OPEN4_RESULT_PRESERVE_UNLINKED,
	})
	return nil
}

func openFile(ctx context.Context, c *compound, f *file, q *openRequest) (*machine.Outcome, error) {
	return apply(ctx, c, f, &machine.NFS{Op: &machine.NFSOpen{Ino: f.ino, Route: c.current.ino, Opening: q.Opening}})
}

// refuseOpen fails an OPEN before its command, unless an earlier copy of the request has opened a file.
// The client would never close that one.
func refuseOpen(ctx context.Context, c *compound, refusal error) (*machine.Outcome, error) {
	if !c.repeated || repeatable(refusal) {
		return nil, refusal
	}
	return applyUnless(ctx, c, c.current, &machine.NFS{Op: &machine.NFSOpen{Route: c.current.ino}}, refusal)
}

// openByName looks the name up first, so that searching a path for a file commits nothing.
func openByName(ctx context.Context, c *compound, q *openRequest) (out *machine.Outcome, err error) {
	var missing error
	for range maxReplaced {
		var f *file
		f, missing = child(ctx, c, q.name)
		if missing == nil {
			_, missing = f.expect(ctx, machine.TypeFile)
		}
		if missing == nil {
			out, err = openFile(ctx, c, f, q)
		} else {
			out, err = refuseOpen(ctx, c, missing)
		}
		if !errors.Is(err, nfserr.Stale) || missing != nil && !c.repeated {
			return out, err
		}
	}
	return nil, cmp.Or[error](missing, nfserr.Delay)
}

func openOrCreate(ctx context.Context, c *compound, q *openRequest) (out *machine.Outcome, err error) {
	err = nfserr.ROFS
	if !c.current.readOnly() {
		out, err = apply(ctx, c, c.current, &machine.NFS{Op: q.create})
	}
	if !q.create.Exclusive && (errors.Is(err, nfserr.NoSpc) || errors.Is(err, nfserr.ROFS) && !q.create.Truncates()) {
		out, err = openInsteadOfCreating(ctx, c, q, err)
	}
	if err != nil || !out.Existed || q.create.Exclusive {
		return out, err
	}
	q.attrs = fattr.Mask{}
	if !q.create.Truncates() {
		return out, nil
	}
	q.attrs = fattr.Of(nfsv4.FATTR4_SIZE)
	if out.Size == 0 { // as usual, the same command has done it
		return out, nil
	}
	f := c.current.at(&out.Attr)
	err = changeAttr(ctx, c, f, &machine.SetAttr{Set: machine.SetSize}, machine.StateID{})
	out.Attr = *f.attr
	return out, err
}

// openInsteadOfCreating serves O_CREAT where nothing can be created, because the filesystem is read-only or
// the cluster is full. The refusal stands if the file does not exist.
func openInsteadOfCreating(ctx context.Context, c *compound, q *openRequest, refusal error) (*machine.Outcome, error) {
	out, err := openByName(ctx, c, q)
	if nfserr.Of(err) == nfserr.NoEnt {
		return nil, refusal
	}
	if err != nil {
		return nil, err
	}
	out.Existed = true
	return out, nil
}

func openDowngrade(ctx context.Context, c *compound) error {
	var args nfsv4.OpenDowngrade4args
	if !c.args.Get(&args) {
		return nfserr.BadXDR
	}
	keep := shareAccess(args.ShareAccess)
	if keep == 0 || args.ShareDeny != nfsv4.OPEN4_SHARE_DENY_NONE {
		return nfserr.Inval
	}
	out, err := applyToState(ctx, c, args.OpenStateid, &machine.NFSRelease{Ino: c.current.ino, Keep: keep})
	if err != nil {
		return err
	}
	c.out.Put(setState(c.current, out.State))
	return nil
}

func closeFile(ctx context.Context, c *compound) error {
	var args nfsv4.Close4args
	if !c.args.Get(&args) {
		return nfserr.BadXDR
	}
	if _, err := applyToState(ctx, c, args.OpenStateid, &machine.NFSRelease{Ino: c.current.ino}); err != nil {
		return err
	}
	c.current.state = nil
	c.out.Put(&invalidState)
	return nil
}

// applyToState runs an operation on a state of the current file.
func applyToState(ctx context.Context, c *compound, s nfsv4.Stateid4, op machine.NFSOp) (*machine.Outcome, error) {
	id, err := fileState(ctx, c, s)
	if err != nil {
		return nil, err
	}
	return apply(ctx, c, c.current, &machine.NFS{Op: op, State: id})
}
