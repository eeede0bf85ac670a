package machine

import (
	"context"

	"github.com/cairn-storage/cairn/store"
)

// Feeds returns the feeds of a bucket that are not empty, by name.
//
// Format 1: header. Reply: u8 format | per feed: name, its row, u64 oldest.
func (c *Client) Feeds(ctx context.Context, ns store.NS) (feeds []*Feed, err error) {
	e := newEncoder()
	e.u8(uint8(askFeeds))
	d := newReplyDecoder(c.rows.Ask(ctx, ns, []byte{}, e.b))
	for len(d.b) > 0 {
		f, err := decodeFeed(d.str(), d.bytes())
		if err != nil {
			return nil, err
		}
		f.Oldest = d.time()
		feeds = append(feeds, f)
	}
	return feeds, d.finish(store.KindInternal, "reply")
}

func readFeeds(rd store.Reader, d *decoder) (_ []byte, err error) {
	if err := d.finish(store.KindInvalid, feeding); err != nil {
		return nil, err
	}
	e := newEncoder()
	err = eachRow(rd, colFeed, []byte{}, nil, func(name, value []byte) (bool, error) {
		f, err := decodeFeed(string(name), value)
		if err != nil {
			return false, err
		}
		row, err := f.notice(rd, f.First)
		if err != nil {
			return false, err
		}
		oldest, err := decodeNotice(row)
		e.str(f.Name)
		e.bytes(f.encode())
		e.u64(uint64(oldest.At))
		return false, err
	})
	return e.b, err
}

// Notices returns the oldest notices of a feed, at most [MaxNotices], and the position of the first.
//
// Format 1: header | name. Reply: u8 format | u64 first | the rows.
func (c *Client) Notices(ctx context.Context, ns store.NS, feed string) (notices []Notice, first uint64, err error) {
	d := newReplyDecoder(c.rows.Ask(ctx, ns, []byte{}, newCommand(askNotices, []byte(feed)).b))
	for first = d.u64(); len(d.b) > 0; {
		n, err := decodeNotice(d.bytes())
		if err != nil {
			return nil, 0, err
		}
		notices = append(notices, n)
	}
	return notices, first, d.finish(store.KindInternal, "reply")
}

func readNotices(rd store.Reader, d *decoder) ([]byte, error) {
	name := d.feedName()
	if err := d.finish(store.KindInvalid, feeding); err != nil {
		return nil, err
	}
	f, err := loadFeed(rd, name)
	if err != nil {
		return nil, err
	}
	e := newEncoder()
	e.u64(f.First)
	for i := range uint64(min(f.Len(), MaxNotices)) {
		row, err := f.notice(rd, f.First+i)
		if err != nil {
			return nil, err
		}
		e.bytes(row)
	}
	return e.b, nil
}
