package inspect

import (
	"bytes"
	"context"
	"fmt"
	"net/http"
	"net/url"
	"reflect"
	"runtime"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"
	"golang.org/x/sys/unix"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/internal/redact"
	"github.com/cairn-storage/cairn/internal/units"
	"github.com/cairn-storage/cairn/internal/version"
	"github.com/cairn-storage/cairn/node/config"
)

const (
	// maxText bounds the stacks and the metrics, so that a reply fits into one RPC message.
	maxText = 12 << 20
	// metricsTime leaves a process whose collectors hang the time to send its stacks.
	metricsTime = 3 * time.Second
)

func (in *Inspector) ownDiagnostics(ctx context.Context) (*client.NodeDiagnostics, error) {
	var host unix.Utsname
	_ = unix.Uname(&host) // fails only for invalid arguments
	d := &client.NodeDiagnostics{
		Process: client.ProcessInfo{
			Version: version.Build, Go: runtime.Version(), Platform: runtime.GOOS + "/" + runtime.GOARCH,
			Kernel: unix.ByteSliceToString(host.Release[:]), CPUs: runtime.GOMAXPROCS(0), Started: in.started.UTC(),
		},
		Settings: map[string]any{}, Log: in.cfg.Log.Text(), Problems: []string{},
	}
	settings := in.cfg.Settings
	if n := in.cfg.Node; n != nil {
		settings.Disks = n.Disks() // disks can be added while it runs
	}
	addSettings(d.Settings, "", reflect.ValueOf(settings))

	ctx, cancel := context.WithTimeout(ctx, metricsTime)
	defer cancel()
	metrics, err := gather(ctx, in, "text", in.readMetrics)
	if err != nil {
		d.Problems = append(d.Problems, "metrics: "+err.Error())
	}
	bounded := func(name, text string) string {
		if len(text) < maxText {
			return text
		}
		d.Problems = append(d.Problems, fmt.Sprintf("%s: cut off after %d MiB", name, maxText>>20))
		return text[:strings.LastIndexByte(text[:maxText], '\n')+1]
	}
	stacks := make([]byte, maxText)
	d.Metrics = bounded("metrics", metrics)
	d.Goroutines = withoutArguments(bounded("goroutines", string(stacks[:runtime.Stack(stacks, true)])))
	return d, nil
}

// addSettings adds the settings of a section of [config.Config] under their paths.
func addSettings(into map[string]any, prefix string, section reflect.Value) {
	for f, value := range section.Fields() {
		name := f.Tag.Get("koanf")
		if !f.IsExported() || name == "-" {
			continue
		}
		switch v := value.Interface().(type) {
		case string:
			into[prefix+name] = redact.Value(v)
		case []string:
			list := []string{}
			for _, s := range v {
				list = append(list, redact.Value(s))
			}
			into[prefix+name] = list
		case time.Duration:
			into[prefix+name] = units.FormatDuration(v)
		case bool, int, []config.Disk:
			into[prefix+name] = v
		default:
			if value.Kind() == reflect.Struct {
				addSettings(into, prefix+name+".", value)
			}
		}
	}
}

// withoutArguments removes the arguments from stack traces. The runtime prints those that are
// passed by value, and some of them are keys.
func withoutArguments(stacks string) string {
	var b strings.Builder
	for line := range strings.Lines(stacks) {
		if i := strings.LastIndexByte(line, '('); i > 0 && line[0] != '\t' && strings.HasSuffix(line, ")\n") {
			line = line[:i] + "(...)\n"
		}
		b.WriteString(line)
	}
	return b.String()
}

func (in *Inspector) readMetrics() (string, error) {
	w := &response{header: http.Header{}}
	all := prometheus.Gatherers{in.cfg.Gatherer, in.process, in.runtime}
	promhttp.HandlerFor(all, promhttp.HandlerOpts{ErrorHandling: promhttp.ContinueOnError}).ServeHTTP(w, &http.Request{URL: &url.URL{}})
	return redact.Text(w.String()), nil
}

// response collects what a handler writes.
type response struct {
	bytes.Buffer
	header http.Header
}

func (r *response) Header() http.Header { return r.header }
func (r *response) WriteHeader(int)     {}
