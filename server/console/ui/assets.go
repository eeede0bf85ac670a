package ui

import (
	"crypto/sha256"
	"embed"
	"fmt"
	"io/fs"
	"net/http"
	"sync"
)

//go:embed static/*.css static/*.js static/*.svg
var static embed.FS

// version is a digest of all assets. It is a folder in their URLs, so that modules import their own
// release's neighbours and browsers can keep them for good.
var version = sync.OnceValue(func() string {
	sum := sha256.New()
	names, _ := fs.Glob(static, "static/*")
	for _, name := range names {
		content, _ := static.ReadFile(name)
		sum.Write(content)
	}
	return fmt.Sprintf("%x", sum.Sum(nil)[:6])
})

func asset(name string) string { return "/assets/" + version() + "/" + name }

// AssetPattern is the route of [ServeAsset].
const AssetPattern = "GET /assets/{version}/{name}"

// ServeAsset serves a style sheet, module or image. During an upgrade, a load balancer may send the
// request to a node of another release, whose file is then used but not kept.
func ServeAsset(w http.ResponseWriter, r *http.Request) {
	if r.PathValue("version") == version() {
		w.Header().Set("Cache-Control", "public, max-age=31536000, immutable")
	}
	http.ServeFileFS(w, r, static, "static/"+r.PathValue("name"))
}
