package sql

import "github.com/cairn-storage/cairn/objectapi/s3select/value"

// infix returns the operator of a symbol with its right operand.
func infix(symbol string, right expr) operator {
	switch symbol {
	case "AND", "OR":
		return junction(symbol == "OR", right)
	case "=":
		return func(e *env, left value.Value) value.Value { return e.equal(left, right(e)) }
	case "<>", "!=":
		return func(e *env, left value.Value) value.Value { return not(e, e.equal(left, right(e))) }
	case "<":
		return ordering(right, -1, -1)
	case "<=":
		return ordering(right, -1, 0)
	case ">":
		return ordering(right, 1, 1)
	case ">=":
		return ordering(right, 0, 1)
	case "||":
		return strict(concatenate, right)
	}
	return strict(arithmetic(symbol[0]), right)
}

// junction is OR if decisive is true, else AND. The right operand is not
// evaluated if the left decides, so that one condition can guard the next.
func junction(decisive bool, right expr) operator {
	return func(e *env, left value.Value) value.Value {
		if left = e.truth(left); left == decisive {
			return left
		}
		if v := e.truth(right(e)); v == decisive || v == nil {
			return v
		}
		return left
	}
}

func not(e *env, v value.Value) value.Value {
	if b, ok := e.truth(v).(bool); ok {
		return !b
	}
	return nil
}

func isNull(_ *env, v value.Value) value.Value { return value.Absent(v) }

func isMissing(_ *env, v value.Value) value.Value {
	_, missing := v.(value.Missing)
	return missing
}

// compare is value.Compare with its work accounted for.
func (e *env) compare(a, b value.Value) (order int, ok bool) {
	x, aText := a.(string)
	y, bText := b.(string)
	work := len(x) + len(y)
	if aText && bText {
		work = min(len(x), len(y))
	}
	if !e.spend(1 + work) {
		return 0, false
	}
	return value.Compare(a, b)
}

// equal is false for values that cannot be compared.
func (e *env) equal(a, b value.Value) value.Value {
	if value.Absent(a) || value.Absent(b) {
		return nil
	}
	order, ok := e.compare(a, b)
	return ok && order == 0
}

// ordering holds if comparing the operands gives from least to most.
func ordering(right expr, least, most int) operator {
	return func(e *env, left value.Value) value.Value {
		if order, ok := e.compare(left, right(e)); ok {
			return least <= order && order <= most
		}
		return nil
	}
}

func between(low, high expr) operator {
	above, below := infix(">=", low), infix("<=", high)
	return func(e *env, v value.Value) value.Value {
		a, b := above(e, v), below(e, v)
		if a == false || b == true {
			return a
		}
		return b
	}
}

func in(list []expr) operator {
	return func(e *env, v value.Value) value.Value {
		var result value.Value = false
		for _, x := range list {
			switch e.equal(v, x(e)) {
			case true:
				return true
			case nil:
				result = nil
			}
		}
		return result
	}
}

func arithmetic(op byte) function {
	return func(_ *env, args []value.Value) (value.Value, error) { return value.Arithmetic(op, args[0], args[1]) }
}
