package ebs

import (
	"crypto/sha256"
	"encoding/base64"
	"net/http"
	"strconv"
	"time"

	"github.com/cairn-storage/cairn/account/api/access"
	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/machine"
)

// block is an entry of a list of blocks: with Token in a list of one snapshot, with
// the others in one of changes.
type block struct {
	Index  uint32 `json:"BlockIndex"`
	Token  string `json:"BlockToken,omitempty"`
	First  string `json:"FirstBlockToken,omitempty"`
	Second string `json:"SecondBlockToken,omitempty"`
}

// blocks is a page of a list. One of the two lists is there.
type blocks struct {
	Blocks        []block `json:",omitzero"`
	ChangedBlocks []block `json:",omitzero"`
	ExpiryTime    float64 // seconds
	VolumeSize    uint32
	BlockSize     int
	NextToken     string `json:",omitempty"`
}

const (
	minResults = 100
	maxResults = machine.MaxBlocks
)

// window reads where a page begins and how long it may be.
func (q *request) window() (from uint32, most int, err error) {
	if s := q.Query.Get("startingBlockIndex"); s != "" {
		if from, err = number(s, "startingBlockIndex", 1<<32-1); err != nil {
			return 0, 0, err
		}
	}
	if s := q.Query.Get("pageToken"); s != "" {
		t, ok := parseToken(s, pageToken, q.id, q.now())
		if !ok {
			return 0, 0, invalid("INVALID_PAGE_TOKEN", "The page token is invalid or has expired.")
		}
		from = t.index
	}
	most = maxResults
	if s := q.Query.Get("maxResults"); s != "" {
		n, err := number(s, "maxResults", maxResults)
		if err != nil || n < minResults {
			return 0, 0, invalid("INVALID_PARAMETER_VALUE", "maxResults must be %d to %d.", minResults, maxResults)
		}
		most = int(n)
	}
	return from, most, nil
}

// list asks for a page until it has something or is the last: what is asked of the
// rows at a time is bounded, and may be all holes.
func (q *request) list(page func(from uint32, most int) (*machine.Blocks, error)) (*machine.Blocks, error) {
	from, most, err := q.window()
	if err != nil {
		return nil, err
	}
	for {
		p, err := page(from, most)
		if err != nil || len(p.Blocks) > 0 || !p.More {
			return p, err
		}
		from = p.Next
	}
}

// page makes the answer of a list but for the blocks.
func (q *request) page(p *machine.Blocks) (a blocks, until time.Time) {
	until = q.now().Add(blockLife)
	a = blocks{ExpiryTime: float64(until.UnixMilli()) / 1000, VolumeSize: p.Size, BlockSize: machine.BlockSize}
	if p.More {
		a.NextToken = (&token{pageToken, q.id, p.Next, q.now().Add(pageLife)}).String()
	}
	return a, until
}

func listBlocks(q *request) (*access.Reply, error) {
	p, err := q.list(func(from uint32, most int) (*machine.Blocks, error) {
		return q.volumes.Blocks(q.Caller(), q.id.String(), from, most)
	})
	if err != nil {
		return nil, err
	}
	a, until := q.page(p)
	a.Blocks = make([]block, len(p.Blocks))
	for i, b := range p.Blocks {
		a.Blocks[i] = block{Index: b.Index, Token: (&token{blockToken, q.id, b.Index, until}).String()}
	}
	return document(http.StatusOK, &a), nil
}

func listChangedBlocks(q *request) (*access.Reply, error) {
	var first catalog.SnapshotID
	s := q.Query.Get("firstSnapshotId")
	if s != "" {
		var err error
		if first, err = catalog.ParseSnapshotID(s); err != nil {
			return nil, invalid("INVALID_SNAPSHOT_ID", "The snapshot ID %.40q is invalid.", s)
		}
	}
	p, err := q.list(func(from uint32, most int) (*machine.Blocks, error) {
		return q.volumes.ChangedBlocks(q.Caller(), s, q.id.String(), from, most)
	})
	if err != nil {
		return nil, err
	}
	a, until := q.page(p)
	a.ChangedBlocks = make([]block, len(p.Blocks))
	for i, b := range p.Blocks {
		a.ChangedBlocks[i].Index = b.Index
		if b.First {
			a.ChangedBlocks[i].First = (&token{blockToken, first, b.Index, until}).String()
		}
		if b.Second {
			a.ChangedBlocks[i].Second = (&token{blockToken, q.id, b.Index, until}).String()
		}
	}
	return document(http.StatusOK, &a), nil
}

func getBlock(q *request) (*access.Reply, error) {
	if t, ok := parseToken(q.Query.Get("blockToken"), blockToken, q.id, q.now()); !ok || t.index != q.index {
		return nil, invalid("INVALID_BLOCK_TOKEN", "The block token does not belong to this block, or has expired.")
	}
	p := q.volumes.BlockBuffer()
	if err := q.volumes.ReadBlock(q.Caller(), q.id.String(), q.index, p); err != nil {
		q.volumes.FreeBlock(p)
		return nil, err
	}
	return &access.Reply{
		Status: http.StatusOK, Body: p, Done: func() { q.volumes.FreeBlock(p) },
		Header: checksummed(sha256.Sum256(p), map[string]string{
			"Content-Type": "application/octet-stream", "x-amz-Data-Length": strconv.Itoa(len(p)),
		}),
	}, nil
}

// checksummed adds the headers that tell a block's checksum.
func checksummed(sum [sha256.Size]byte, h map[string]string) map[string]string {
	h["x-amz-Checksum"], h["x-amz-Checksum-Algorithm"] = base64.StdEncoding.EncodeToString(sum[:]), "SHA256"
	return h
}
