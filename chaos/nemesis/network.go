package nemesis

import (
	"context"
	"errors"

	"github.com/cairn-storage/cairn/chaos/testproc"
)

func (f *Fault) cut(ctx context.Context) error {
	a, b := f.sides()
	err := f.watchLongHold(ctx)
	if err != nil {
		return err
	}
	return f.partition(ctx, a, b)
}

func (f *Fault) partition(ctx context.Context, a, b nodes) error {
	f.Say("between %v and %v for %v", a, b, f.Hold)
	return severed(a, b, func() error {
		return severed(b, a, func() error { return f.hold(ctx) })
	})
}

func (f *Fault) oneWayCut(ctx context.Context) error {
	from, to := f.sides()
	err := f.watchLongHold(ctx)
	if err != nil {
		return err
	}
	f.Say("%v cannot call %v for %v", from, to, f.Hold)
	return severed(from, to, func() error { return f.hold(ctx) })
}

// sides returns the victim or its zone, and the rest, in either order.
func (f *Fault) sides() (nodes, nodes) {
	few := oneOf(f, nodes{f.Victim}, f.zone())
	if oneOf(f, true, false) {
		return few, f.allBut(few)
	}
	return f.allBut(few), few
}

// severed calls during while some nodes cannot call others.
func severed(from, to nodes, during func() error) error {
	links := func(change func(a, b *testproc.Node) error) (err error) {
		for _, a := range from {
			for _, b := range to {
				err = errors.Join(err, change(a, b))
			}
		}
		return err
	}
	if err := links((*testproc.Node).Cut); err != nil {
		return err
	}
	return errors.Join(during(), links((*testproc.Node).Mend))
}
