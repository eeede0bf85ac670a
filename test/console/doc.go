// Package console tests the web console of the real binary: over HTTP, and in Chromium with
// axe-core. It has no code of its own.
//
// With -screenshots DIR, TestScreens saves every screen, wide and narrow. docs/console.png is its
// what-if-wide.png.
package console
