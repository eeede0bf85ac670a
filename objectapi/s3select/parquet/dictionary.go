package parquet

import "github.com/parquet-go/parquet-go/format"

// dictionary holds the values that the pages of a column chunk refer to by number.
type dictionary struct {
	page   []byte // in the PLAIN encoding
	count  int
	width  int
	starts []uint32 // in page, if the width varies
}

func (c *column) readDictionary(h *format.PageHeader) (err error) {
	d := &dictionary{count: int(h.DictionaryPageHeader.V.NumValues), width: c.leaf.width}
	if d.page, err = c.readBody(nil, h, 0); err != nil {
		return err
	}
	if d.count < 0 || d.count*d.width > len(d.page) || c.leaf.kind == format.Boolean {
		return errPage
	}
	if d.width == 0 {
		if err := c.charge(4 * d.count); err != nil {
			return err
		}
		d.starts = make([]uint32, d.count)
		rest, ok := d.page, true
		for i := range d.starts {
			d.starts[i] = uint32(len(d.page) - len(rest))
			if _, rest, ok = prefixed(rest); !ok {
				return errPage
			}
		}
	}
	c.dictionary = d
	return nil
}

func (d *dictionary) decoder(in []byte) decoder {
	if len(in) == 0 || in[0] > 32 {
		return failing(errPage)
	}
	numbers := hybrid{in: in[1:], width: int(in[0])}
	return func() ([]byte, error) {
		i, ok := numbers.next()
		switch {
		case !ok || i >= uint64(d.count):
			return nil, errPage
		case d.width > 0:
			return d.page[int(i)*d.width:][:d.width], nil
		}
		b, _, _ := prefixed(d.page[d.starts[i]:])
		return b, nil
	}
}
