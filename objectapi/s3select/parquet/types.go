package parquet

import (
	"encoding/binary"
	"fmt"
	"math"
	"math/big"
	"strconv"
	"time"

	"github.com/parquet-go/parquet-go/deprecated"
	"github.com/parquet-go/parquet-go/format"

	"github.com/cairn-storage/cairn/objectapi/s3select/value"
)

// converter makes a value of its bytes in the PLAIN encoding; a boolean is one
// byte. It returns nil for what no value can hold.
type converter func([]byte) value.Value

var widths = map[format.Type]int{
	format.Boolean: 1, format.Int32: 4, format.Int64: 8, format.Int96: 12, format.Float: 4, format.Double: 8, format.ByteArray: 0,
}

func (n *node) setType(e *format.SchemaElement) error {
	n.kind = e.Type.V
	var known bool
	if n.width, known = widths[n.kind]; n.kind == format.FixedLenByteArray {
		n.width, known = int(e.TypeLength.V), e.TypeLength.V > 0
	}
	if !known || !e.Type.Valid {
		return corrupt("a column has no type")
	}
	switch n.kind {
	case format.Boolean:
		n.convert = func(b []byte) value.Value { return b[0] != 0 }
	case format.Int32, format.Int64:
		n.convert = integers(e)
	case format.Int96:
		n.convert = julian
	case format.Float:
		n.convert = float
	case format.Double:
		n.convert = func(b []byte) value.Value { return math.Float64frombits(binary.LittleEndian.Uint64(b)) }
	default:
		n.convert = byteArrays(e)
	}
	return nil
}

func signed(b []byte) int64 {
	if len(b) == 4 {
		return int64(int32(binary.LittleEndian.Uint32(b)))
	}
	return int64(binary.LittleEndian.Uint64(b))
}

func unsigned(b []byte) value.Value {
	n := signed(b)
	switch {
	case len(b) == 4:
		return int64(uint32(n))
	case n < 0:
		return decimal(new(big.Int).SetUint64(uint64(n)), 0)
	}
	return n
}

func integers(e *format.SchemaElement) converter {
	if scale, ok := decimalScale(e); ok {
		return func(b []byte) value.Value { return decimal(big.NewInt(signed(b)), scale) }
	}
	_, date := e.LogicalType.Value.(*format.DateType)
	integer, _ := e.LogicalType.Value.(*format.IntType)
	var unit time.Duration
	if t, ok := e.LogicalType.Value.(*format.TimestampType); ok && t.Unit.Value != nil {
		unit = t.Unit.Value.Duration()
	}
	switch {
	case date || converted(e, deprecated.Date):
		return timestamps(func(days int64) time.Time { return time.Unix(days*86400, 0) }, value.Day)
	case unit == time.Nanosecond:
		return timestamps(func(ns int64) time.Time { return time.Unix(0, ns) }, value.Nanosecond)
	case unit == time.Microsecond || converted(e, deprecated.TimestampMicros):
		return timestamps(time.UnixMicro, value.Microsecond)
	case unit == time.Millisecond || converted(e, deprecated.TimestampMillis):
		return timestamps(time.UnixMilli, value.Millisecond)
	case integer != nil && !integer.IsSigned || converted(e, deprecated.Uint32, deprecated.Uint64):
		return unsigned
	}
	return func(b []byte) value.Value { return signed(b) }
}

func timestamps(at func(int64) time.Time, p value.Precision) converter {
	return func(b []byte) value.Value { return value.Timestamp{Time: at(signed(b)).UTC(), Precision: p} }
}

// julian reads the timestamps of Hive and Spark: nanoseconds and a Julian day.
func julian(b []byte) value.Value {
	const unixEpoch = 2440588
	return value.Timestamp{Time: time.Unix((signed(b[8:])-unixEpoch)*86400, signed(b[:8])).UTC(), Precision: value.Nanosecond}
}

// float widens by way of the shortest numeral, so that 1.1 stays 1.1.
func float(b []byte) value.Value {
	narrow := float64(math.Float32frombits(binary.LittleEndian.Uint32(b)))
	f, _ := strconv.ParseFloat(strconv.FormatFloat(narrow, 'g', -1, 32), 64)
	return f
}

func byteArrays(e *format.SchemaElement) converter {
	if scale, ok := decimalScale(e); ok {
		return func(b []byte) value.Value {
			if len(b) > 64 {
				return nil
			}
			n := new(big.Int).SetBytes(b)
			if len(b) > 0 && b[0] >= 0x80 { // two's complement
				n.Sub(n, new(big.Int).Lsh(big.NewInt(1), uint(8*len(b))))
			}
			return decimal(n, scale)
		}
	}
	_, uuid := e.LogicalType.Value.(*format.UUIDType)
	return func(b []byte) value.Value {
		if uuid && len(b) == 16 {
			return fmt.Sprintf("%x-%x-%x-%x-%x", b[:4], b[4:6], b[6:8], b[8:10], b[10:])
		}
		return string(b)
	}
}

func decimalScale(e *format.SchemaElement) (scale int32, ok bool) {
	if d, ok := e.LogicalType.Value.(*format.DecimalType); ok {
		return d.Scale, true
	}
	return e.Scale.V, converted(e, deprecated.Decimal)
}

func decimal(unscaled *big.Int, scale int32) value.Value {
	if d, ok := value.NewDecimal(unscaled, scale); ok {
		return d
	}
	return nil
}
