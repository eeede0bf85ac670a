package iamapi

import (
	"iter"
	"time"

	"github.com/cairn-storage/cairn/account/api/access"
	"github.com/cairn-storage/cairn/account/api/access/query"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/internal/namescan"
	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/store"
)

const (
	// attempts is how often a change runs before it yields to those of other gateways.
	attempts = 16
	// rowsAtOnce is how many rows a scan holds in memory.
	rowsAtOnce = 200
)

// none is the output of an operation that has none.
type none = query.None

// call is one attempt at an operation.
//
// Reads return no errors. The first that fails is kept, and is the answer whatever the operation
// goes on to make of finding nothing.
type call struct {
	*access.Request
	api       *API
	accountID string
	account   store.Name
	now       time.Time // in whole seconds, as AWS tells times

	ledger     ledger
	ledgerRow  store.Name
	changes    []store.NameChange
	failed     error
	authorized bool
}

// ledger is the attributes of an account's [store.NameLedger].
type ledger struct {
	Counts map[store.NameKind]int `json:",omitempty"` // of its entities
	Alias  string                 `json:",omitempty"`
	// Deleted has the [tombstone] of each imported user that was deleted.
	Deleted []string `json:",omitempty"`
}

// reads makes an operation of a function that changes nothing.
func reads[In, Out any](a *API, run func(*call, *In) (*Out, error)) query.Operation {
	return query.Op(func(r *access.Request, in *In) (*Out, error) { return attempt(a, r, in, run) })
}

// writes makes an operation of a function that may run more than once.
func writes[In, Out any](a *API, run func(*call, *In) (*Out, error)) query.Operation {
	return query.Op(func(r *access.Request, in *In) (*Out, error) { return serially(a, r, in, run) })
}

// subjectInput is a pointer to an input that embeds [subject].
type subjectInput[In any] interface {
	*In
	names() *subject
}

func (s *subject) names() *subject { return s }

// readsOne is reads for an operation on the entity of kind k that the input names.
// It runs only if [call.open] has found the entity and authorized the caller.
func readsOne[In, Out any, P subjectInput[In]](a *API, k *kind, run func(*call, *entity, *In) (*Out, error)) query.Operation {
	return reads(a, func(c *call, in *In) (*Out, error) {
		e, err := c.open(k, P(in).names(), nil)
		if err != nil {
			return nil, err
		}
		return run(c, e, in)
	})
}

// writesOne is the same for writes and [call.edit].
func writesOne[In, Out any, P subjectInput[In]](a *API, k *kind, run func(*call, *entity, *In) (*Out, error)) query.Operation {
	return writes(a, func(c *call, in *In) (*Out, error) {
		e, err := c.edit(k, P(in).names(), nil)
		if err != nil {
			return nil, err
		}
		return run(c, e, in)
	})
}

// serially runs a change in its account's turn, and again if another gateway's came between.
func serially[In, Out any](a *API, r *access.Request, in *In, run func(*call, *In) (*Out, error)) (*Out, error) {
	held, _ := a.turns.LoadOrStore(r.Who.CanonicalID, make(chan struct{}, 1))
	turn := held.(chan struct{})
	select {
	case turn <- struct{}{}:
		defer func() { <-turn }()
	case <-r.Context().Done():
		return nil, r.Context().Err()
	}
	backoff := retry.Jittered(time.Millisecond, 128*time.Millisecond, 1)
	for try := 1; ; try++ {
		out, err := attempt(a, r, in, run)
		if !store.Is(err, store.KindConflict) || try == attempts {
			return out, err
		}
		backoff.Wait(r.Context())
	}
}

func attempt[In, Out any](a *API, r *access.Request, in *In, run func(*call, *In) (*Out, error)) (*Out, error) {
	c := &call{Request: r, api: a, accountID: r.Who.AccountID(), now: r.Origin.Time.UTC().Truncate(time.Second)}
	if err := c.begin(); err != nil {
		return nil, err
	}
	out, err := run(c, in)
	switch {
	case c.failed != nil:
		return nil, c.failed
	case err != nil:
		return nil, err
	case !c.authorized:
		return nil, store.Errorf(store.KindInternal, r.Operation, "the operation did not authorize its caller")
	}
	return out, c.commit()
}

func (c *call) begin() error {
	c.ledgerRow = c.row(store.NameLedger, c.accountID)
	c.account = c.row(store.NameAccount, c.Who.DisplayName)
	c.ledger.Counts = map[store.NameKind]int{}
	switch owner := c.Who.CanonicalID; {
	case c.failed != nil:
		return c.failed
	case c.account.Owner != owner || c.account.State != store.NameActive:
		return accessDenied("The account was removed.")
	case c.ledgerRow.ID == 0:
		c.ledgerRow.Owner = owner
		return nil
	case c.ledgerRow.Owner != owner:
		return accessDenied("Another account has the number %s. Ask the administrator for a new account.", c.accountID)
	}
	return iam.Decode(c.ledgerRow, &c.ledger)
}

func (c *call) commit() error {
	if len(c.changes) == 0 {
		return nil
	}
	c.ledgerRow.Attrs = iam.Encode(c.ledger)
	c.change(store.NamePut, c.ledgerRow)
	c.change(store.NameCheck, c.account)
	return c.api.names.CommitNames(c.Context(), c.changes...)
}

func (c *call) change(op store.NameOp, n store.Name) {
	c.changes = append(c.changes, store.NameChange{Op: op, Name: n})
}

// ok keeps the first error, and reports whether there is none so far.
func (c *call) ok(err error) bool {
	if c.failed == nil {
		c.failed = err
	}
	return c.failed == nil
}

// row reads a row. One that is absent has only its Kind and Name, which is how a change says
// that it expects that.
func (c *call) row(kind store.NameKind, name string) store.Name {
	n, err := c.api.names.ReadName(c.Context(), kind, name)
	if store.Is(err, store.KindNotFound) || !c.ok(err) {
		return store.Name{Kind: kind, Name: name}
	}
	return n
}

// rows yields the account's rows of a kind whose own names come after one.
func (c *call) rows(kind store.NameKind, after string) iter.Seq[store.Name] {
	// Not selected by their owner, for which the root would look at those of all later accounts.
	return c.scan(kind, "", iam.RowName(c.accountID, ""), iam.RowName(c.accountID, after))
}

// scan yields rows in the order of their names, as long as these begin with a prefix.
func (c *call) scan(kind store.NameKind, owner, prefix, after string) iter.Seq[store.Name] {
	q := namescan.Query{Kind: kind, Owner: owner, After: after, While: prefix, Page: rowsAtOnce}
	return func(yield func(store.Name) bool) {
		for n, err := range namescan.All(c.Context(), c.api.names, q) {
			if !c.ok(err) || !yield(n) {
				return
			}
		}
	}
}

// authorize asks whether the caller may do the operation to a resource; keys may be nil.
func (c *call) authorize(resource string, keys iam.Keys) error {
	c.authorized = true
	return c.authorizeAlso(c.Operation, resource, keys)
}

// authorizeAlso asks for another action of IAM that the operation implies.
func (c *call) authorizeAlso(action, resource string, keys iam.Keys) error {
	return c.Authorize(iam.Request{Action: "iam:" + action, Resource: resource, Keys: keys})
}
