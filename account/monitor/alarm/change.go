package alarm

import (
	"context"
	"fmt"
	"time"

	"github.com/cairn-storage/cairn/account/table"
	"github.com/cairn-storage/cairn/store"
)

// MaxAlarms bounds those of an account.
const MaxAlarms = 5000

// Change collects what happens to an account's alarms together. It does not see its own writes.
type Change struct {
	book   *Book
	ctx    context.Context // of the call to [Book.Change], which it does not outlive
	owner  string
	now    time.Time
	ledger *ledger
	batch  table.Batch
	queued []queue
}

// Change has f collect a change and makes it durable, unless f returns an error. If another
// change came first, f is called again.
func (b *Book) Change(ctx context.Context, owner string, f func(*Change) error) error {
	return table.Retry(ctx, func() error {
		l, was, err := b.ledger(ctx, owner)
		if err != nil {
			return err
		}
		l.Changes++
		c := &Change{book: b, ctx: ctx, owner: owner, now: b.cfg.Now().UTC().Truncate(time.Millisecond), ledger: l}
		if err := f(c); err != nil || len(c.batch.Put)+len(c.batch.Delete) == 0 {
			return err
		}
		c.batch.If = []table.Row{{Key: ledgerKey, Value: was}}
		c.put(ledgerKey, l)
		if err := b.rows.Write(ctx, owner, c.batch); err != nil {
			return err
		}
		b.notice(c.queued...)
		return nil
	})
}

func (c *Change) put(key []byte, v any) {
	c.batch.Put = append(c.batch.Put, table.Row{Key: key, Value: encode(v)})
}

// Get is [Book.Get].
func (c *Change) Get(name string) (*Alarm, error) { return c.book.Get(c.ctx, c.owner, name) }

// Save writes an alarm whose tags were changed.
func (c *Change) Save(a *Alarm) {
	a.Version = c.ledger.Changes
	c.put(alarmKey(a.AlarmName), a)
}

// Create adds an alarm. Errors: [store.KindInvalid], [store.KindTooLarge].
func (c *Change) Create(d Definition, tags map[string]string) error {
	if c.ledger.Alarms++; c.ledger.Alarms > MaxAlarms {
		return store.Errorf(store.KindTooLarge, "create alarm", "the account has reached its limit of %d alarms", MaxAlarms)
	}
	a := &Alarm{Tags: tags, Status: Status{Insufficient, "Unchecked: Initial alarm creation", "", c.now, c.now}}
	if err := c.define(a, d); err != nil {
		return err
	}
	c.configured(a, "created", map[string]any{"type": "Create", "createdAlarm": a.Definition})
	return nil
}

// Update replaces an alarm's definition; state and tags stay. Error: [store.KindInvalid].
func (c *Change) Update(a *Alarm, d Definition) error {
	was := a.Definition
	if err := c.define(a, d); err != nil {
		return err
	}
	c.updated(a, was)
	return nil
}

func (c *Change) define(a *Alarm, d Definition) error {
	if err := d.check(); err != nil {
		return err
	}
	for _, action := range d.AllActions() {
		if err := c.book.checkAction(c.ctx, c.owner, action); err != nil {
			return err
		}
	}
	if d.ActionsEnabled == nil {
		d.ActionsEnabled = new(true)
	}
	a.Definition, a.Defined = d, c.now
	c.Save(a)
	return nil
}

// Enable turns an alarm's actions on or off.
func (c *Change) Enable(a *Alarm, on bool) {
	if was := a.Definition; *was.ActionsEnabled != on {
		a.ActionsEnabled, a.Defined = &on, c.now
		c.Save(a)
		c.updated(a, was)
	}
}

// Delete deletes an alarm. Its history stays, and its messages are still sent.
func (c *Change) Delete(a *Alarm) {
	c.ledger.Alarms--
	c.batch.Delete = append(c.batch.Delete, alarmKey(a.AlarmName))
	c.configured(a, "deleted", map[string]any{"type": "Delete", "deletedAlarm": a.Definition})
}

func (c *Change) updated(a *Alarm, was Definition) {
	c.configured(a, "updated", map[string]any{"type": "Update", "originalUpdatedFields": was, "updatedAlarm": a.Definition})
}

func (c *Change) configured(a *Alarm, how string, data map[string]any) {
	c.record(a.AlarmName, ConfigurationUpdate, fmt.Sprintf("Alarm %q %s", a.AlarmName, how), data)
}

// SetState gives an alarm a state, with a reason for people and one in JSON, which may be empty.
// If it is another than before, the state's actions follow.
func (c *Change) SetState(a *Alarm, to State, reason, data string) {
	was := a.Status
	a.Status = Status{to, reason, data, c.now, was.StateTransitionedTimestamp}
	if to != was.StateValue {
		a.StateTransitionedTimestamp = c.now
		c.record(a.AlarmName, StateUpdate, fmt.Sprintf("Alarm updated from %s to %s", was.StateValue, to),
			map[string]any{"oldState": was.told(), "newState": a.told()})
		c.act(a, was.StateValue)
	}
	c.Save(a)
}
