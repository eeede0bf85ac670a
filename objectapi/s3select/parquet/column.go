package parquet

import (
	"bufio"
	"encoding/binary"
	"errors"
	"io"
	"math/bits"

	"github.com/parquet-go/parquet-go/format"
)

var (
	errLevels = corrupt("its columns disagree about the shape of a record")
	errPage   = corrupt("a page is damaged")
)

// column reads the entries of one column chunk. An entry is two levels and, if
// it is fully defined, a value.
type column struct {
	*reader
	leaf  *node
	codec format.CompressionCodec
	in    *bufio.Reader

	dictionary *dictionary
	page       []byte
	left       int // entries of the page behind the current one
	defs, reps hybrid
	values     decoder
	assembled  []byte // the current value, in encodings that store it in pieces

	loaded   bool // there is a current entry
	def, rep int
}

func (r *reader) openColumn(leaf *node, meta chunkMeta, window int) (*column, error) {
	start := meta.start()
	if start < 0 || meta.Size < 0 || meta.Size > r.size-start {
		return nil, corrupt("a column lies outside the file")
	}
	window = int(min(int64(window), meta.Size))
	if err := r.charge(window); err != nil {
		return nil, err
	}
	in := bufio.NewReaderSize(io.NewSectionReader(r.file, start, meta.Size), window)
	return &column{reader: r, leaf: leaf, codec: meta.Codec, in: in}, nil
}

// peek makes the next entry the current one, unless there is one or none is left.
func (c *column) peek() error {
	if c.loaded {
		return nil
	}
	for c.left == 0 {
		if err := c.nextPage(); err == io.EOF {
			return nil
		} else if err != nil {
			return err
		}
	}
	def, okDef := c.defs.next()
	rep, okRep := c.reps.next()
	if !okDef || !okRep {
		return errPage
	}
	c.left--
	c.loaded, c.def, c.rep = true, int(def), int(rep)
	return nil
}

// need is peek where an entry has to come.
func (c *column) need() error {
	if err := c.peek(); err != nil || c.loaded {
		return err
	}
	return corrupt("a column has fewer values than its row group has rows")
}

// take consumes the current entry. Its bytes are valid until the next call.
func (c *column) take() ([]byte, error) {
	if !c.loaded || c.def != c.leaf.def {
		return nil, errLevels
	}
	c.loaded = false
	return c.values()
}

// nextPage reads a page of any kind; io.EOF behind the last.
func (c *column) nextPage() error {
	h, err := c.pageHeader()
	switch {
	case err != nil:
		return err
	case h.CompressedPageSize < 0 || h.UncompressedPageSize < 0:
		return errPage
	case h.Type == format.DictionaryPage && c.dictionary == nil:
		return c.readDictionary(h)
	case h.Type == format.DataPage && h.DataPageHeader.V.NumValues > 0:
		return c.readV1(h)
	case h.Type == format.DataPageV2 && h.DataPageHeaderV2.V.NumValues > 0:
		return c.readV2(h)
	}
	_, err = c.in.Discard(int(h.CompressedPageSize))
	return cutShort(err)
}

// pageHeader looks further and further ahead, since a header does not say how
// long it is.
func (c *column) pageHeader() (*format.PageHeader, error) {
	for n := 256; ; n *= 8 {
		b, err := c.in.Peek(min(n, c.in.Size()))
		if len(b) == 0 || err != nil && err != io.EOF {
			return nil, err
		}
		var h format.PageHeader
		length, err := decodeThrift(b, &h)
		if err == nil {
			_, err = c.in.Discard(length)
			return &h, err
		}
		if len(b) < n {
			return nil, errPage
		}
	}
}

func cutShort(err error) error {
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return errPage
	}
	return err
}

func (c *column) readV1(h *format.PageHeader) (err error) {
	v1 := h.DataPageHeader.V
	if c.page, err = c.readBody(c.page, h, 0); err != nil {
		return err
	}
	rest := c.page
	if c.reps, rest, err = levelsV1(rest, c.leaf.rep, v1.RepetitionLevelEncoding); err != nil {
		return err
	}
	if c.defs, rest, err = levelsV1(rest, c.leaf.def, v1.DefinitionLevelEncoding); err != nil {
		return err
	}
	c.left, c.values = int(v1.NumValues), c.decoder(v1.Encoding, rest)
	return nil
}

// levelsV1 cuts levels of at most most off the front of a page.
func levelsV1(page []byte, most int, encoding format.Encoding) (h hybrid, rest []byte, err error) {
	if most == 0 {
		return hybrid{}, page, nil
	}
	if encoding != format.RLE {
		return h, nil, corrupt("its levels are in the obsolete encoding BIT_PACKED")
	}
	b, rest, ok := prefixed(page)
	if !ok {
		return h, nil, errPage
	}
	return levels(b, most), rest, nil
}

func levels(b []byte, most int) hybrid { return hybrid{in: b, width: bits.Len(uint(most))} }

// prefixed cuts off bytes that follow their length.
func prefixed(in []byte) (b, rest []byte, ok bool) {
	if len(in) < 4 || int64(binary.LittleEndian.Uint32(in)) > int64(len(in)-4) {
		return nil, nil, false
	}
	end := 4 + int(binary.LittleEndian.Uint32(in))
	return in[4:end], in[end:], true
}

func (c *column) readV2(h *format.PageHeader) (err error) {
	v2 := h.DataPageHeaderV2.V
	reps, defs := int(v2.RepetitionLevelsByteLength), int(v2.DefinitionLevelsByteLength)
	if reps < 0 || defs < 0 || reps+defs > int(min(h.CompressedPageSize, h.UncompressedPageSize)) {
		return errPage
	}
	verbatim := reps + defs
	if compressed, said := v2.IsCompressed.Get(); said && !compressed {
		verbatim = int(h.UncompressedPageSize)
	}
	if c.page, err = c.readBody(c.page, h, verbatim); err != nil {
		return err
	}
	c.reps, c.defs = levels(c.page[:reps], c.leaf.rep), levels(c.page[reps:reps+defs], c.leaf.def)
	c.left, c.values = int(v2.NumValues), c.decoder(v2.Encoding, c.page[reps+defs:])
	return nil
}
