package console

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// stepTime bounds each step in the browser. It is for hangs, and leaves room for a busy host.
const stepTime = 3 * time.Minute

// browser is a tab of Chromium. An error in its log fails the test.
type browser struct {
	t    *testing.T
	ctx  context.Context
	base string
	axe  string

	mu       sync.Mutex
	expected string // a part of the errors that the test is causing
}

func newBrowser(t *testing.T, base string) *browser {
	path, err := exec.LookPath("chromium")
	axe, noAxe := os.ReadFile(filepath.Join(os.Getenv("TEST_CAIRN_WEB"), "node_modules/axe-core/axe.min.js"))
	if err != nil || noAxe != nil {
		t.Skip("needs chromium, and axe-core in $TEST_CAIRN_WEB; make test installs both")
	}
	options := append(chromedp.DefaultExecAllocatorOptions[:], chromedp.ExecPath(path), chromedp.DisableGPU,
		chromedp.Flag("disable-component-update", true), chromedp.Flag("disable-quic", true), chromedp.Flag("no-proxy-server", true),
		chromedp.Flag("host-resolver-rules", "MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"), chromedp.Flag("no-sandbox", os.Geteuid() == 0))
	ctx, stopBrowser := chromedp.NewExecAllocator(context.Background(), options...)
	ctx, closeTab := chromedp.NewContext(ctx)
	require.NoError(t, chromedp.Do(ctx))
	b := &browser{t: t, ctx: ctx, base: base, axe: string(axe)}
	messages := chromedp.Console(ctx)
	var reading sync.WaitGroup
	reading.Go(func() {
		for m, err := range messages {
			b.mu.Lock()
			if err == nil && (m.Type == "error" || m.IsException()) && (b.expected == "" || !strings.Contains(m.Text, b.expected)) {
				t.Errorf("the browser logged: %s (%s)", m.Text, m.URL)
			}
			b.mu.Unlock()
		}
	})
	t.Cleanup(func() {
		closeTab()
		stopBrowser()
		reading.Wait()
	})
	b.look(wide)
	return b
}

func (b *browser) expectErrors(text string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.expected = text
}

func run[T any](b *browser, action chromedp.Action[T]) T {
	b.t.Helper()
	ctx, cancel := context.WithTimeout(b.ctx, stepTime)
	defer cancel()
	result, err := chromedp.Run(ctx, action)
	require.NoError(b.t, err)
	return result
}

func evaluate[T any](b *browser, script string) T {
	b.t.Helper()
	return run(b, chromedp.Evaluate[T](script, chromedp.EvalAwaitPromise))
}

// look is a device and a colour scheme.
type look struct {
	name, scheme  string
	width, height int64
}

var (
	wide   = look{"wide", "light", 1280, 800}
	narrow = look{"narrow", "dark", 375, 740}
)

func (b *browser) look(l look) {
	run(b, chromedp.EmulateViewport(l.width, l.height))
	_, err := chromedp.Call(b.ctx, emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{Features: []*emulation.MediaFeature{{Name: "prefers-color-scheme", Value: l.scheme}}})
	require.NoError(b.t, err)
}

func (b *browser) open(path string) {
	b.t.Helper()
	run(b, chromedp.Navigate(b.base+path))
}

// await waits until a JavaScript expression is true, also across navigations.
func (b *browser) await(condition string) {
	b.t.Helper()
	for deadline := time.Now().Add(stepTime); ; time.Sleep(100 * time.Millisecond) {
		ctx, cancel := context.WithDeadline(b.ctx, deadline)
		met, _ := chromedp.Run(ctx, chromedp.Evaluate[bool](`document.readyState === "complete" && Boolean(`+condition+`)`))
		if cancel(); met {
			return
		}
		if time.Now().After(deadline) {
			require.Failf(b.t, "it did not happen", "%s\n%s", condition, b.text())
		}
	}
}

func literal(s string) string {
	quoted, _ := json.Marshal(s)
	return string(quoted)
}

func (b *browser) text() string { return evaluate[string](b, "document.body.innerText") }

func (b *browser) awaitText(text string) {
	b.t.Helper()
	b.await("document.body.innerText.includes(" + literal(text) + ")")
}

// control returns the expression of the first link or button with a text or label.
func control(text string) string {
	return fmt.Sprintf(`[...document.querySelectorAll("a, button")].find((e) => [e.innerText.trim(), e.ariaLabel, e.dataset.part].includes(%s))`, literal(text))
}

// press moves the focus to a link or button, and presses Enter.
func (b *browser) press(text string) {
	b.t.Helper()
	b.await("(" + control(text) + "?.focus(), document.activeElement === " + control(text) + ")")
	run(b, chromedp.KeyEvent("\r"))
}

// follow presses a control that loads another page.
func (b *browser) follow(text string) {
	b.t.Helper()
	evaluate[bool](b, "window.left = true")
	b.press(text)
	b.await("!window.left")
}

// fill types into the field with a name, in place of its value. In a list, typing chooses an option.
func (b *browser) fill(name, text string) {
	b.t.Helper()
	b.await(fmt.Sprintf(`((e) => (e?.focus(), e?.select?.(), e))(document.querySelector("[name=%s]"))`, name))
	run(b, chromedp.KeyEvent(text))
}

func (b *browser) signIn(k key) {
	b.t.Helper()
	b.open("/login")
	b.fill("key", k.id)
	b.fill("secret", k.secret)
	b.follow("Sign in")
	b.awaitText("Sign out")
}

// check runs axe-core on the page, which also must not be wider than the window.
func (b *browser) check(name string) {
	b.t.Helper()
	if !evaluate[bool](b, `"axe" in window`) {
		evaluate[bool](b, b.axe+";true")
	}
	violations := evaluate[[]string](b, `(async () => {
		document.getElementById("pause")?.setAttribute("aria-pressed", "true");
		const {violations} = await axe.run({resultTypes: ["violations"], preload: false});
		document.getElementById("pause")?.setAttribute("aria-pressed", "false");
		return violations.map((v) => v.id + ": " + v.nodes[0].html + ": " + v.nodes[0].failureSummary);
	})()`)
	assert.Empty(b.t, violations, name)
	assert.True(b.t, evaluate[bool](b, "document.documentElement.scrollWidth <= innerWidth"), "%s scrolls sideways", name)
}
