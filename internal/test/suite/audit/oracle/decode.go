package oracle

import (
	"encoding/base64"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"math"
	"math/big"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// decoder converts a JSON value to the common text. It returns false if the value does not parse.
type decoder func(v any) (string, bool)

const (
	datePattern = `\d{4}-\d\d-\d\d`
	timePattern = `\d{2,3}:\d\d:\d\d(\.\d{1,6})?`
)

var decoders = map[string]decoder{
	"boolean":            accept(decodeBoolean),
	"integer":            accept(decodeInteger),
	"boolean or integer": decodeBooleanOrInteger,
	"float":              accept(func(n json.Number) (string, bool) { return formatFloat(string(n), 32) }),
	"double":             accept(func(n json.Number) (string, bool) { return formatFloat(string(n), 64) }),
	"decimal":            acceptPattern(`-?\d+(\.\d+)?`, trimFraction),
	"unscaled":           acceptBytes(decodeUnscaled),
	"bit":                acceptBytes(decodeBits),
	"date":               acceptPattern(datePattern, strings.Clone),
	"time":               acceptPattern(`-?`+timePattern, trimFraction),
	"datetime":           acceptPattern(datePattern+"T"+timePattern, formatDatetime),
	"timestamp":          acceptPattern(datePattern+"T"+timePattern+"Z", formatDatetime),
	"days":               acceptCount(func(n int64) string { return time.Unix(n*86400, 0).UTC().Format(time.DateOnly) }),
	"milliseconds":       acceptCount(func(n int64) string { return formatInstant(time.UnixMilli(n)) }),
	"microseconds":       acceptCount(func(n int64) string { return formatInstant(time.UnixMicro(n)) }),
	"duration":           acceptCount(formatDuration),
	"text":               accept(func(s string) (string, bool) { return s, true }),
	"json":               accept(formatJSON),
	"uuid":               acceptPattern(`[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}`, strings.Clone),
	"inet4":              accept(decodeAddress),
	"inet6":              accept(decodeAddress),
	"bytes":              decodeBytes,
	"geometry":           accept(decodeGeometry),
	"vector":             accept(decodeVector),
}

func (e Encoding) decode(v any) (string, bool) {
	text, ok := decoders[e.kind](v)
	if ok && e.scale > 0 {
		n, _ := new(big.Rat).SetString(fmt.Sprintf("%se-%d", text, e.scale))
		text = trimFraction(n.FloatString(e.scale))
	}
	return text, ok
}

// accept returns a decoder for one JSON type.
func accept[T any](decode func(T) (string, bool)) decoder {
	return func(v any) (string, bool) {
		if typed, ok := v.(T); ok {
			return decode(typed)
		}
		return "", false
	}
}

func acceptPattern(pattern string, format func(string) string) decoder {
	valid := regexp.MustCompile("^" + pattern + "$")
	return accept(func(s string) (string, bool) { return format(s), valid.MatchString(s) })
}

func acceptCount(format func(int64) string) decoder {
	return accept(func(number json.Number) (string, bool) {
		n, err := number.Int64()
		return format(n), err == nil
	})
}

func acceptBytes(decode func([]byte) (string, bool)) decoder {
	return accept(func(s string) (string, bool) {
		b, err := base64.StdEncoding.DecodeString(s)
		text, ok := decode(b)
		return text, ok && err == nil
	})
}

var decodeBytes = acceptBytes(func(b []byte) (string, bool) { return hex.EncodeToString(b), true })

func decodeBoolean(b bool) (string, bool) {
	if b {
		return "1", true
	}
	return "0", true
}

func decodeInteger(n json.Number) (string, bool) {
	return string(n), !strings.ContainsAny(string(n), ".eE")
}

func decodeBooleanOrInteger(v any) (string, bool) {
	if b, ok := v.(bool); ok {
		return decodeBoolean(b)
	}
	return accept(decodeInteger)(v)
}

// decodeUnscaled reads big-endian two's complement.
func decodeUnscaled(b []byte) (string, bool) {
	n := new(big.Int).SetBytes(b)
	if len(b) > 0 && b[0] >= 0x80 {
		n.Sub(n, new(big.Int).Lsh(big.NewInt(1), uint(8*len(b))))
	}
	return n.String(), len(b) > 0
}

func decodeBits(b []byte) (string, bool) {
	slices.Reverse(b)
	return new(big.Int).SetBytes(b).String(), len(b) <= 8
}

func decodeAddress(s string) (string, bool) {
	_, err := netip.ParseAddr(s)
	return s, err == nil
}

func decodeGeometry(fields map[string]any) (string, bool) {
	srid, _ := strconv.ParseUint(fmt.Sprint(fields["srid"]), 10, 32) // null means 0
	wkb, ok := decodeBytes(fields["wkb"])
	return hex.EncodeToString(binary.LittleEndian.AppendUint32(nil, uint32(srid))) + wkb, ok
}

func decodeVector(items []any) (string, bool) {
	var b []byte
	for _, item := range items {
		f, err := strconv.ParseFloat(fmt.Sprint(item), 32)
		if err != nil {
			return "", false
		}
		b = binary.LittleEndian.AppendUint32(b, math.Float32bits(float32(f)))
	}
	return hex.EncodeToString(b), true
}

func trimFraction(s string) string {
	if !strings.Contains(s, ".") {
		return s
	}
	return strings.TrimSuffix(strings.TrimRight(s, "0"), ".")
}

func formatFloat(s string, bits int) (string, bool) {
	f, err := strconv.ParseFloat(s, bits)
	if f == 0 {
		return "0", err == nil // also for -0
	}
	return strconv.FormatFloat(f, 'f', -1, 64), err == nil
}

func formatDatetime(s string) string {
	return trimFraction(strings.Replace(strings.TrimSuffix(s, "Z"), "T", " ", 1))
}

func formatInstant(t time.Time) string { return t.UTC().Format(time.DateTime + ".999999") }

func formatDuration(micros int64) string {
	if micros < 0 {
		return "-" + formatDuration(-micros)
	}
	s := micros / 1e6
	return trimFraction(fmt.Sprintf("%02d:%02d:%02d.%06d", s/3600, s/60%60, s%60, micros%1e6))
}

// formatJSON sorts the members, and removes the spaces.
func formatJSON(s string) (string, bool) {
	var v any
	if json.Unmarshal([]byte(s), &v) != nil {
		return s, false
	}
	b, err := json.Marshal(v)
	return string(b), err == nil
}
