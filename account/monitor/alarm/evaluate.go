package alarm

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/cairn-storage/cairn/account/monitor/metric"
)

const (
	// Settle is how long after its end a minute is evaluated: all processes have reported by then.
	Settle = 15 * time.Second
	// accountsAtOnce is how many accounts' alarms are evaluated side by side.
	accountsAtOnce = 8
)

// EvaluateAll evaluates every alarm of the cluster, whatever errors it meets, and returns one of
// them. Messages that wait become this process's to [Book.Deliver].
func (b *Book) EvaluateAll(ctx context.Context) error {
	owners, err := b.Owners(ctx)
	var g errgroup.Group
	g.SetLimit(accountsAtOnce)
	for _, owner := range owners {
		g.Go(func() error { return b.evaluateAccount(ctx, owner) })
	}
	return cmp.Or(g.Wait(), err)
}

func (b *Book) evaluateAccount(ctx context.Context, owner string) error {
	l, _, failed := b.ledger(ctx, owner)
	for target := range l.Queued {
		b.notice(queue{owner, target})
	}
	for a, err := range b.All(ctx, owner, "", "") {
		if err == nil {
			err = b.Evaluate(ctx, owner, a)
		}
		failed = cmp.Or(failed, err)
	}
	return failed
}

// Evaluate gives an alarm the state that its metric calls for, unless it has changed since it
// was read. It writes only if that is another state.
func (b *Book) Evaluate(ctx context.Context, owner string, a *Alarm) error {
	now := b.cfg.Now()
	end := now.Add(-Settle).Truncate(a.step())
	read, err := b.cfg.Metrics.Read(ctx, owner, metric.Query{
		Metric: a.Metric, Unit: a.Unit, Period: a.period(), To: end, From: end.Add(-a.lookBack()),
	})
	if err != nil {
		return fmt.Errorf("evaluate alarm %q: %w", a.AlarmName, err)
	}
	points := make([]datapoint, len(read))
	for i, p := range read {
		points[i] = datapoint{p.Time, a.Statistic.Of(p.Tally)}
	}
	v := a.judge(points, end)
	if v.state == "" || v.state == a.StateValue {
		return nil
	}
	reason, data := a.reason(&v, now)
	return b.Change(ctx, owner, func(c *Change) error {
		is, err := c.Get(a.AlarmName)
		if is != nil && is.Version == a.Version {
			c.SetState(is, v.state, reason, data)
		}
		return err
	})
}

// lookBack returns the span of time in which datapoints are looked for. It stays within what is
// kept by the minute.
func (d *Definition) lookBack() time.Duration {
	return min(time.Duration(d.EvaluationPeriods+slack), metric.MaxAge/d.period()) * d.period()
}

// step returns by how much an alarm's periods slide. Long ones do by a twelfth at most, so that
// they are made of few rows.
func (d *Definition) step() time.Duration {
	for _, step := range []time.Duration{time.Hour, 5 * time.Minute} {
		if d.period()%step == 0 && d.period() >= 12*step {
			return step
		}
	}
	return time.Minute
}
