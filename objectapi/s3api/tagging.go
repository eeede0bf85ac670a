package s3api

import (
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/cairn-storage/cairn/internal/uri"
	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/objectapi/s3xml"
)

const maxBucketTags = 50

// parseTagQuery reads the x-amz-tagging header: tags in the form of a query.
func parseTagQuery(s string) ([]machine.Pair, error) {
	params, err := uri.ParseQuery(s)
	if err != nil {
		return nil, invalidArgument("x-amz-tagging", s, "The header 'x-amz-tagging' shall be encoded as UTF-8 then URLEncoded URL query parameters without tag name duplicates.")
	}
	tags := make([]machine.Pair, len(params))
	for i, p := range params {
		tags[i] = machine.Pair{Name: p.Name, Value: p.Value}
	}
	return tags, checkTags(tags, machine.MaxTags, "Object")
}

// parseTagging reads a Tagging document.
func parseTagging(doc []byte, most int, what string) ([]machine.Pair, error) {
	root, err := s3xml.ParseAs[struct{ TagSet tagList }](doc, "Tagging")
	if err != nil {
		return nil, err
	}
	if root.Child("TagSet") == nil {
		return nil, s3err.Msg(s3err.MalformedXML, "Tagging needs a TagSet.")
	}
	return parseTags(root.Child("TagSet"), most, what)
}

// tagList is the structure of an element with tags.
type tagList struct{ Tag []struct{ Key, Value string } }

// parseTags reads a [tagList].
func parseTags(in *s3xml.Node, most int, what string) ([]machine.Pair, error) {
	var tags []machine.Pair
	for _, t := range in.Children {
		name, okName := t.Value("Key")
		value, okValue := t.Value("Value")
		if !okName || !okValue {
			return nil, s3err.Msg(s3err.MalformedXML, "A Tag needs a Key and a Value.")
		}
		tags = append(tags, machine.Pair{Name: name, Value: value})
	}
	return tags, checkTags(tags, most, what)
}

// checkTags refuses bad tags and sorts good ones by name, as they are listed.
func checkTags(tags []machine.Pair, most int, what string) error {
	if len(tags) > most {
		return s3err.Msg(s3err.InvalidTag, what+" tags cannot be greater than "+strconv.Itoa(most))
	}
	seen := make(map[string]bool, len(tags))
	for _, t := range tags {
		switch {
		case !bucket.ValidTagText(t.Name, 1, machine.MaxTagKey):
			return s3err.Msg(s3err.InvalidTag, "The TagKey you have provided is invalid").With("TagKey", t.Name)
		case strings.HasPrefix(t.Name, "aws:"):
			return s3err.Msg(s3err.InvalidTag, "System tags cannot be added/updated by requester").With("TagKey", t.Name)
		case !bucket.ValidTagText(t.Value, 0, machine.MaxTagValue):
			return s3err.Msg(s3err.InvalidTag, "The TagValue you have provided is invalid").With("TagKey", t.Name).With("TagValue", t.Value)
		case seen[t.Name]:
			return s3err.Msg(s3err.InvalidTag, "Cannot provide multiple Tags with the same key").With("TagKey", t.Name)
		}
		seen[t.Name] = true
	}
	slices.SortFunc(tags, func(a, b machine.Pair) int { return strings.Compare(a.Name, b.Name) })
	return nil
}

func (q *request) replyTags(tags []machine.Pair) error {
	w := s3xml.NewWriter("Tagging")
	writeTags(w, "TagSet", tags)
	return q.replyXML(w)
}

// writeTags writes an element of that name with the tags in it.
func writeTags(w *s3xml.Writer, name string, tags []machine.Pair) {
	w.Open(name)
	for _, t := range tags {
		w.Open("Tag")
		w.Text("Key", t.Name)
		w.Text("Value", t.Value)
		w.Close()
	}
	w.Close()
}

// getObjectTagging answers GetObjectTagging.
func (q *request) getObjectTagging() error {
	rec, err := q.record()
	if err != nil {
		return err
	}
	return q.replyTags(rec.Tags)
}

// putObjectTagging answers PutObjectTagging.
func (q *request) putObjectTagging() error {
	doc, err := q.readDocument(true)
	if err != nil {
		return err
	}
	tags, err := parseTagging(doc, machine.MaxTags, "Object")
	if err != nil {
		return err
	}
	return q.update(http.StatusOK, &machine.Update{Set: machine.AttrTags, Meta: machine.Meta{Tags: tags}, Tell: machine.TagsSet})
}

// deleteObjectTagging answers DeleteObjectTagging.
func (q *request) deleteObjectTagging() error {
	return q.update(http.StatusNoContent, &machine.Update{Set: machine.AttrTags, Tell: machine.TagsDeleted})
}
