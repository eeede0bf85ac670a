package value

import (
	"math"
	"strings"

	"github.com/cockroachdb/apd/v3"

	"github.com/cairn-storage/cairn/objectapi/s3err"
)

func castFailed(v Value, to string) error {
	return s3err.Msg(s3err.CastFailed, "A value of type "+Type(v)+" cannot be converted to "+to+
		". Leave such records out with WHERE, or such values with CASE or NULLIF.")
}

// ToNumber returns a number as it is, and the number that a string spells.
func ToNumber(v Value) (Value, error) {
	if isNumber(v) {
		return v, nil
	}
	if s, ok := v.(string); ok {
		if n, ok := ParseNumber(strings.TrimSpace(s)); ok {
			return n, nil
		}
	}
	return nil, castFailed(v, "a number")
}

// castNumber is ToNumber for CAST, which also takes a boolean for 0 or 1.
func castNumber(v Value) (Value, error) {
	if b, ok := v.(bool); ok {
		return ofBool(b), nil
	}
	return ToNumber(v)
}

// ToInt is CAST(v AS INT). It drops a fraction.
func ToInt(v Value) (int64, error) {
	number, err := castNumber(v)
	switch n := number.(type) {
	case int64:
		return n, nil
	case float64:
		if n >= math.MinInt64 && n < math.MaxInt64 {
			return int64(n), nil
		}
	case Decimal:
		var whole apd.Decimal
		n.Modf(&whole, nil)
		if i, err := whole.Int64(); err == nil {
			return i, nil
		}
	default:
		return 0, err
	}
	return 0, errOverflow
}

// ToFloat is CAST(v AS FLOAT).
func ToFloat(v Value) (float64, error) {
	n, err := castNumber(v)
	if err != nil {
		return 0, err
	}
	return asFloat(n), nil
}

// ToDecimal is CAST(v AS DECIMAL).
func ToDecimal(v Value) (Decimal, error) {
	n, err := castNumber(v)
	if err != nil {
		return nil, err
	}
	f, ok := n.(float64)
	if !ok {
		return asDecimal(n), nil
	}
	d, err := new(apd.Decimal).SetFloat64(f)
	if err != nil || d.Form != apd.Finite {
		return nil, castFailed(v, "DECIMAL")
	}
	return d, nil
}

// ToBool is CAST(v AS BOOL): a number is true unless it is zero, and a string
// must spell true or false.
func ToBool(v Value) (bool, error) {
	switch x := v.(type) {
	case bool:
		return x, nil
	case int64, float64, Decimal:
		return compareNumbers(v, int64(0)) != 0, nil
	case string:
		x = strings.TrimSpace(x)
		if is := strings.EqualFold(x, "true"); is || strings.EqualFold(x, "false") {
			return is, nil
		}
	}
	return false, castFailed(v, "BOOL")
}

// ToString is CAST(v AS STRING), for scalars.
func ToString(v Value) (string, error) {
	switch x := v.(type) {
	case string:
		return x, nil
	case List, *Object, *Row:
		return "", castFailed(v, "STRING")
	}
	return string(AppendText(nil, v)), nil
}

// ToTimestamp is CAST(v AS TIMESTAMP).
func ToTimestamp(v Value) (Timestamp, error) {
	switch x := v.(type) {
	case Timestamp:
		return x, nil
	case string:
		if t, ok := ParseTimestamp(strings.TrimSpace(x)); ok {
			return t, nil
		}
	}
	return Timestamp{}, castFailed(v, "TIMESTAMP")
}
