package history

import "fmt"

// CheckSequential checks a workload in which the operations on a key never overlap. It adds one
// rule to those of [Check]: a failed write must not take effect after a later one was acknowledged.
// The operations are in the order of [Log.Ops].
func CheckSequential(ops []Op) (shortest []Op, err error) {
	lastChange := map[int]Op{}
	for _, op := range ops {
		last := lastChange[op.Key]
		switch {
		case op.changes():
			lastChange[op.Key] = op
		case op.Kind == Read && op.Error == "" && last.Error == "" && op.Value != last.Value:
			return []Op{last, op}, fmt.Errorf("key %d does not have the value that was acknowledged last", op.Key)
		}
	}
	return Check(ops)
}
