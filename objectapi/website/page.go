package website

import (
	"fmt"
	"html"
	"net/http"

	"github.com/cairn-storage/cairn/objectapi/s3err"
)

// Page returns the HTML that tells of an error, with the further fields behind its own.
func Page(e *s3err.Error, more ...s3err.Field) []byte {
	title := fmt.Sprint(e.Status(), " ", http.StatusText(e.Status()))
	page := fmt.Appendf(nil, "<html>\n<head><title>%s</title></head>\n<body>\n<h1>%[1]s</h1>\n<ul>\n", title)
	own := []s3err.Field{{Name: "Code", Value: string(e.Code)}, {Name: "Message", Value: e.Message}}
	for _, fields := range [][]s3err.Field{own, e.Fields, more} {
		for _, f := range fields {
			if f.Value != "" {
				page = fmt.Appendf(page, "<li>%s: %s</li>\n", f.Name, html.EscapeString(f.Value))
			}
		}
	}
	return append(page, "</ul>\n<hr/>\n</body>\n</html>\n"...)
}
