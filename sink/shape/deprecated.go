package shape

import "cdcd/internal/base/java"

// These functions moved to an internal package. They remain so that code written for earlier
// releases still compiles.

// AppendFloat appends Java's Double.toString (size 64) or Float.toString (size 32).
//
// Deprecated: cdcd no longer uses this function.
func AppendFloat(dst []byte, f float64, size int) []byte { return java.AppendFloat(dst, f, size) }

// AppendDecimal appends Java's BigDecimal.toString of a Kafka Connect decimal.
//
// Deprecated: cdcd no longer uses this function.
func AppendDecimal(dst, unscaled []byte, scale int) []byte {
	return java.AppendDecimal(dst, unscaled, scale)
}

// JavaMapOrder returns the iteration order of a java.util.HashMap with an initial capacity.
//
// Deprecated: cdcd no longer uses this function.
func JavaMapOrder[T any](entries []T, name func(T) string, size int) []T {
	return java.MapOrder(entries, name, size)
}

// JavaBucket returns the bucket of a String in a java.util.HashMap.
//
// Deprecated: cdcd no longer uses this function.
func JavaBucket(name string, capacity int) int { return java.MapBucket(name, capacity) }

// JavaHash returns the hash that a java.util.HashMap uses for a String.
//
// Deprecated: cdcd no longer uses this function.
func JavaHash(s string) uint32 { return java.MapHash(s) }

// Rune decodes the first character of s, which may be an unpaired surrogate.
//
// Deprecated: cdcd no longer uses this function.
func Rune(s []byte) (rune, int) { return java.DecodeRune(s) }

// AppendUnit appends a UTF-16 code unit.
//
// Deprecated: cdcd no longer uses this function.
func AppendUnit(dst []byte, u uint16) []byte { return java.AppendChar(dst, u) }

// CutText keeps the first n UTF-16 code units of dst[start:].
//
// Deprecated: cdcd no longer uses this function.
func CutText(dst []byte, start, n int) []byte { return java.TruncateString(dst, start, n) }

// TextLength returns the number of UTF-16 code units in text.
//
// Deprecated: cdcd no longer uses this function.
func TextLength(text []byte) int { return java.StringLength(text) }

// AppendValid appends text as Java encodes it in UTF-8.
//
// Deprecated: cdcd no longer uses this function.
func AppendValid(dst, text []byte) []byte { return java.AppendUTF8(dst, text) }

// Room is the former name of [Arena].
//
// Deprecated: use [Arena].
type Room = Arena

// Word is the former name of [EventString].
//
// Deprecated: use [EventString].
type Word = EventString

// Number is the former name of [EventInt].
//
// Deprecated: use [EventInt].
type Number = EventInt

// MadeReading is the former name of [ComputedReading].
//
// Deprecated: use [ComputedReading].
type MadeReading = ComputedReading

// Shared is the former name of [EventCache].
//
// Deprecated: use [EventCache].
type Shared = EventCache
