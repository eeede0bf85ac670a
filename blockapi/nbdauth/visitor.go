package nbdauth

import (
	"context"
	"fmt"
	"net"
	"strings"

	"github.com/cairn-storage/cairn/account/audit"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/control"
	"github.com/cairn-storage/cairn/blockapi/host"
	"github.com/cairn-storage/cairn/blockapi/nbd"
	"github.com/cairn-storage/cairn/blockapi/permit"
	"github.com/cairn-storage/cairn/internal/clustertime"
	"github.com/cairn-storage/cairn/store"
)

// visitor is a peer that asks for an export. One goroutine uses it at a time.
type visitor struct {
	*Exports
	peer nbd.Peer
	who  *iam.Identity // nil without TLS

	name     string // as the client calls the export
	export   string // the same by the volume's id: a name may be another volume's in a moment
	volume   catalog.VolumeID
	taken    string // "@" and the id of the snapshot that is the export; empty: the volume is
	resource permit.Resource
	readOnly bool
	// conditional says that a policy has looked at the resource's tags or attributes.
	conditional bool
}

func (e *Exports) visitor(peer nbd.Peer) *visitor { return &visitor{Exports: e, peer: peer} }

func (v *visitor) identify(ctx context.Context) (err error) {
	if v.peer.Refusal != nil || !v.peer.TLS {
		return v.peer.Refusal
	}
	if v.peer.Certificate == nil {
		return &store.Error{Op: "identify client", Kind: store.KindDenied, Hint: "connect with a client certificate; `cairn volume certificate` issues one"}
	}
	if v.who, err = v.Authority.Identify(ctx, v.peer.Certificate); err != nil {
		return err
	}
	if v.peer.Principal = v.who.ARN(); v.who.Principal == nil {
		v.peer.Principal = v.who.DisplayName
	}
	return nil
}

// trusted reports whether the visitor may use everything. REQUIRES that identify succeeded.
func (v *visitor) trusted() bool { return !v.peer.TLS || v.who.Root() }

// account returns whose volumes exist for the visitor.
func (v *visitor) account() string {
	if v.trusted() {
		return control.Operator
	}
	return v.who.CanonicalID
}

func (v *visitor) origin() *iam.Origin {
	address, _, _ := net.SplitHostPort(v.peer.Remote)
	return &iam.Origin{Time: clustertime.Now(), Address: address, Secure: true, Region: v.Region}
}

// context says for whom a volume is opened, whose key must allow that.
func (v *visitor) context(ctx context.Context) context.Context {
	if v.trusted() {
		return ctx
	}
	return iam.WithCaller(ctx, v.who, v.origin())
}

// admit finds out who the visitor is, what a name means, and what he may do with that.
func (v *visitor) admit(ctx context.Context, name string) (err error) {
	v.name = name
	if err := v.identify(ctx); err != nil {
		return err
	}
	x := host.SplitExport(name)
	if v.volume, err = v.Catalog.Resolve(ctx, x.Volume); err == nil && x.Snapshot != "" {
		var id catalog.SnapshotID // the export is opened by id, so a rename cannot change what was authorized
		id, err = v.Catalog.ResolveSnapshot(ctx, v.volume, x.Snapshot[1:])
		x.Snapshot = "@" + id.String()
	}
	if err == nil {
		v.export, v.taken = v.volume.String()+x.Snapshot+x.Host, x.Snapshot
		err = v.load(ctx)
	}
	if store.Is(err, store.KindNotFound) || store.Is(err, store.KindInvalid) || store.Is(err, store.KindConflict) { // one answer, whatever is missing and whosever it is
		return &store.Error{Op: "find export", Kind: store.KindNotFound, Resource: fmt.Sprintf("%.80q", name), Hint: "name a volume of your account, by its name or id"}
	}
	if err != nil {
		return err
	}
	v.readOnly, err = v.decide()
	return err
}

// load reads what the export is to IAM. On an error the resource stays as it was.
func (v *visitor) load(ctx context.Context) error {
	if id, ok := strings.CutPrefix(v.taken, "@"); ok {
		r, err := v.snapshot(ctx, id)
		if err == nil {
			v.resource = r
		}
		return err
	}
	x, err := v.Volumes.Volume(ctx, v.account(), v.volume)
	if err == nil {
		v.resource = permit.Volume(v.Region, x)
	}
	return err
}

// snapshot returns one of the volume that is the visitor's account's. Of one that is shared he makes a volume.
func (v *visitor) snapshot(ctx context.Context, text string) (r permit.Resource, err error) {
	id, err := catalog.ParseSnapshotID(text)
	if err != nil {
		return r, err
	}
	s, err := v.Volumes.Snapshot(ctx, v.account(), id)
	if err != nil {
		return r, err
	}
	if s.Volume() != v.volume || !v.trusted() && s.Owner != v.account() {
		return r, &store.Error{Op: "find snapshot", Kind: store.KindNotFound, Resource: text}
	}
	return permit.Snapshot(v.Region, s), nil
}

// decide refuses the export, or says whether it may only be read. It does no I/O.
func (v *visitor) decide() (readOnly bool, err error) {
	if v.taken != "" {
		return true, v.authorize(actionSnapshot, v.resource)
	}
	return v.authorize(ActionWrite, v.resource) != nil, v.authorize(ActionRead, v.resource)
}

func (v *visitor) authorize(action string, r permit.Resource) error {
	if v.trusted() {
		return nil
	}
	q := r.Request(action, v.who)
	q.Keys, q.Origin = notedKeys{r.Keys, &v.conditional}, v.origin()
	if v.who.Decide(&q).Allowed() {
		return nil
	}
	// Clients are shown the hint alone.
	return &store.Error{Op: "use volume", Kind: store.KindDenied, Err: v.who.Authorize(&q), Hint: v.who.ARN() + " needs " + action + " on " + r.ARN}
}

// notedKeys are a resource's keys that note when one of their kind is asked for.
type notedKeys struct {
	iam.Keys
	asked *bool
}

// Values implements policy.Context.
func (k notedKeys) Values(key string) []string {
	*k.asked = *k.asked || strings.HasPrefix(key, "ec2:") || strings.HasPrefix(key, "aws:resourcetag/")
	return k.Keys[key]
}

// describe returns what the host says of the export as the visitor is told it.
func (v *visitor) describe(info nbd.Info) nbd.Info {
	info.Name, info.ReadOnly = v.name, info.ReadOnly || v.readOnly
	return info
}

// The names of the events in the audit.
const (
	eventConnect = "ConnectVolume"
	eventCut     = "DisconnectVolume" // by the server, for want of permission
)

func (v *visitor) record(ctx context.Context, event string, err error) {
	if v.Audit == nil {
		return
	}
	input := map[string]any{"export": fmt.Sprintf("%.256s", v.name), "tls": v.peer.TLS, "readOnly": v.readOnly}
	if c := v.peer.Certificate; c != nil {
		input["certificateSubject"], input["certificateSerial"] = fmt.Sprintf("%.256s", c.Subject.CommonName), c.SerialNumber.Text(16)
	}
	c := &audit.Call{Service: "ec2", Name: event, Who: v.who, Remote: v.peer.Remote, Input: input}
	c.Touch(v.resource.ARN, v.resource.Owner)
	c.Fail(err)
	v.Audit.Record(ctx, c)
}
