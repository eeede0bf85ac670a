package ui

import (
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"
)

// Visible replaces the characters that would hide or reorder text with their code points.
func Visible(s string) string {
	if !strings.ContainsFunc(s, hidden) {
		return s
	}
	var b strings.Builder
	for _, r := range s {
		if hidden(r) {
			fmt.Fprintf(&b, "⟨U+%04X⟩", r)
		} else {
			b.WriteRune(r)
		}
	}
	return b.String()
}

func hidden(r rune) bool {
	return r == utf8.RuneError || unicode.In(r, unicode.Cc, unicode.Bidi_Control, unicode.Zl, unicode.Zp) || r == '\u200b' || r == '\ufeff'
}

// visibleLines is Visible for text whose line breaks and tabs are layout.
func visibleLines(s string) string {
	lines := strings.Split(strings.ReplaceAll(strings.ReplaceAll(s, "\r\n", "\n"), "\t", "    "), "\n")
	for i := range lines {
		lines[i] = Visible(lines[i])
	}
	return strings.Join(lines, "\n")
}

// Number is any type of number that the APIs return.
type Number interface {
	~int | ~int32 | ~int64 | ~uint32 | ~uint64 | ~float64
}

// Bytes writes a size with about three digits.
func Bytes[N Number](n N) string {
	v, unit := float64(n), 0
	for ; v >= 1024 && unit < 6; unit++ {
		v /= 1024
	}
	return digits(v) + " " + [...]string{"B", "KiB", "MiB", "GiB", "TiB", "PiB", "EiB"}[unit]
}

func digits(v float64) string {
	if v >= 99.5 {
		return Count(math.Round(v))
	}
	rounded, _ := strconv.ParseFloat(strconv.FormatFloat(v, 'g', 3, 64), 64)
	return strconv.FormatFloat(rounded, 'f', -1, 64)
}

// Count writes a whole number with thousands separators.
func Count[N Number](n N) string {
	s := strconv.FormatFloat(float64(n), 'f', 0, 64)
	for i := len(s) - 3; i > 0 && s[i-1] != '-'; i -= 3 {
		s = s[:i] + "," + s[i:]
	}
	return s
}

// Counted writes a number with a noun, which takes an s unless the number is 1.
func Counted[N Number](n N, noun string) string {
	if n != 1 {
		noun += "s"
	}
	return Count(n) + " " + noun
}

// Rate writes events per second.
func Rate(perSecond float64) string { return digits(math.Round(perSecond*1000)/1000) + "/s" }

// Seconds writes a duration in its largest unit.
func Seconds[N ~float64](seconds N) string {
	switch s := float64(seconds); {
	case s < 1:
		return digits(math.Round(s*1e5)/100) + " ms"
	case s < 90:
		return digits(math.Round(s*10)/10) + " s"
	case s < 90*60:
		return Count(s/60) + " min"
	case s < 48*3600:
		return Counted(math.Round(s/3600), "hour")
	case s < 730*86400:
		return Counted(math.Round(s/86400), "day")
	default:
		return Counted(math.Round(s/365.25/86400), "year")
	}
}

func relative(t time.Time) string {
	switch d := time.Since(t).Seconds(); {
	case math.Abs(d) < 5:
		return "just now"
	case d > 0:
		return Seconds(math.Round(d)) + " ago"
	default:
		return "in " + Seconds(math.Round(-d))
	}
}

// Sentence capitalizes an API's message and ends it with a period.
func Sentence(s string) string {
	if s == "" {
		return ""
	}
	if word, _, _ := strings.Cut(s, " "); !strings.ContainsFunc(strings.TrimRight(word, ":,"), func(r rune) bool { return !unicode.IsLetter(r) }) {
		first, size := utf8.DecodeRuneInString(s) // any other word is a name
		s = string(unicode.ToUpper(first)) + s[size:]
	}
	return strings.TrimSuffix(s, ".") + "."
}
