package value

import (
	"cmp"
	"math"
	"math/big"
	"strconv"
	"strings"

	"github.com/cockroachdb/apd/v3"

	"github.com/cairn-storage/cairn/objectapi/s3err"
)

// Decimal is a finite decimal number of at most 38 digits.
type Decimal = *apd.Decimal

// The bounds on numbers keep each operation on them within microseconds.
const (
	maxExponent = 999
	maxNumeral  = 400 // bytes; the largest float has 309 digits
)

var decimals = apd.Context{
	Precision: 38, Rounding: apd.RoundHalfEven,
	MaxExponent: maxExponent, MinExponent: -maxExponent, Traps: apd.DefaultTraps,
}

var (
	errOverflow = s3err.Errorf(s3err.IntegerOverflow, "A result is beyond the range of its type. CAST the operands to DECIMAL or FLOAT.")
	errByZero   = s3err.Errorf(s3err.EvaluatorInvalidArguments, "Division by zero.")
)

// ParseNumber reads a numeral: a float if it has an exponent, an integer if it
// has no point and fits, else a decimal.
func ParseNumber(s string) (v Value, ok bool) {
	if len(s) > maxNumeral {
		return nil, false
	}
	var point, exponent bool
	for _, c := range []byte(s) {
		switch {
		case c == '.':
			point = true
		case c == 'e' || c == 'E':
			exponent = true
		case (c < '0' || c > '9') && c != '-' && c != '+':
			return nil, false
		}
	}
	if exponent {
		f, err := strconv.ParseFloat(s, 64)
		return f, err == nil
	}
	if !point {
		if n, err := strconv.ParseInt(s, 10, 64); err == nil {
			return n, true
		}
	}
	if strings.LastIndexAny(s, "+-") > 0 {
		return nil, false
	}
	d, _, err := decimals.NewFromString(s)
	return d, err == nil
}

// NewDecimal returns unscaled × 10^-scale, rounded to 38 digits.
func NewDecimal(unscaled *big.Int, scale int32) (d Decimal, ok bool) {
	if scale < -maxExponent || scale > maxExponent {
		return nil, false
	}
	d = apd.NewWithBigInt(new(apd.BigInt).SetMathBigInt(unscaled), -scale)
	_, err := decimals.Round(d, d)
	return d, err == nil
}

func isNumber(v Value) bool {
	switch v.(type) {
	case int64, float64, Decimal:
		return true
	}
	return false
}

// widen brings two numbers to one type: float if one is, else decimal if one is.
func widen(a, b Value) (Value, Value) {
	_, aFloat := a.(float64)
	_, bFloat := b.(float64)
	_, aInt := a.(int64)
	_, bInt := b.(int64)
	switch {
	case aInt && bInt, aFloat && bFloat:
		return a, b
	case aFloat || bFloat:
		return asFloat(a), asFloat(b)
	}
	return asDecimal(a), asDecimal(b)
}

func asFloat(number Value) float64 {
	switch n := number.(type) {
	case int64:
		return float64(n)
	case Decimal:
		f, _ := n.Float64() // beyond the range it is infinite
		return f
	}
	return number.(float64)
}

func asDecimal(exact Value) Decimal {
	if n, ok := exact.(int64); ok {
		return apd.New(n, 0)
	}
	return exact.(Decimal)
}

func compareNumbers(a, b Value) int {
	a, b = widen(a, b)
	switch x := a.(type) {
	case int64:
		return cmp.Compare(x, b.(int64))
	case float64:
		return cmp.Compare(x, b.(float64))
	}
	return a.(Decimal).Cmp(b.(Decimal))
}

// Arithmetic returns a op b, for op one of + - * / %. Strings are read as
// numbers. The division of integers truncates.
func Arithmetic(op byte, a, b Value) (Value, error) {
	a, err := ToNumber(a)
	if err != nil {
		return nil, err
	}
	if b, err = ToNumber(b); err != nil {
		return nil, err
	}
	if (op == '/' || op == '%') && compareNumbers(b, int64(0)) == 0 {
		return nil, errByZero
	}
	a, b = widen(a, b)
	switch x := a.(type) {
	case int64:
		return onInts(op, x, b.(int64))
	case float64:
		return onFloats(op, x, b.(float64)), nil
	}
	return onDecimals(op, a.(Decimal), b.(Decimal))
}

func onInts(op byte, a, b int64) (Value, error) {
	var r int64
	exact := true
	switch op {
	case '+':
		r = a + b
		exact = (r > a) == (b > 0)
	case '-':
		r = a - b
		exact = (r < a) == (b > 0)
	case '*':
		r = a * b
		exact = a == 0 || r/a == b && (a != -1 || b != math.MinInt64)
	case '/':
		r = a / b
		exact = a != math.MinInt64 || b != -1
	default:
		r = a % b
	}
	if !exact {
		return nil, errOverflow
	}
	return r, nil
}

func onFloats(op byte, a, b float64) float64 {
	switch op {
	case '+':
		return a + b
	case '-':
		return a - b
	case '*':
		return a * b
	case '/':
		return a / b
	}
	return math.Mod(a, b)
}

func onDecimals(op byte, a, b Decimal) (Value, error) {
	r := new(apd.Decimal)
	var err error
	switch op {
	case '+':
		_, err = decimals.Add(r, a, b)
	case '-':
		_, err = decimals.Sub(r, a, b)
	case '*':
		_, err = decimals.Mul(r, a, b)
	case '/':
		_, err = decimals.Quo(r, a, b)
		r.Reduce(r) // a quotient is padded to 38 digits
	default:
		_, err = decimals.Rem(r, a, b)
	}
	if err != nil {
		return nil, errOverflow
	}
	if r.IsZero() {
		r.Negative = false
	}
	return r, nil
}
