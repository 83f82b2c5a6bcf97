package java

import (
	"strings"
	"testing"
	"time"
)

func compileDate(t *testing.T, pattern string) *DateFormat {
	t.Helper()
	f, err := CompileDateFormat(pattern, time.Date(2026, time.June, 1, 0, 0, 0, 0, time.UTC))
	if err != nil {
		t.Fatal(err)
	}
	return f
}

func TestDateFormat_Append(t *testing.T) {
	f := func(pattern, instant, want string) {
		t.Helper()
		at, err := time.Parse(time.RFC3339, instant)
		if got := string(compileDate(t, pattern).Append(nil, at.UnixMilli())); got != want || err != nil {
			t.Errorf("%s: got %s, %v, want %s", pattern, got, err, want)
		}
	}
	const moment = "2024-12-30T00:06:07.084Z"
	f("yyyy-MM-dd'T'HH:mm:ss.SSSXXX", moment, "2024-12-30T00:06:07.084Z")
	f("S SSSSSS YYYY ww W F D u", moment, "84 000084 2025 01 5 5 365 1")
	f("kk K h a ZZ z zzzz", moment, "24 0 12 AM +0000 UTC Coordinated Universal Time")
	f("EEE EEEE MMM LLLL yy G 'o''clock'''", moment, "Mon Monday Dec December 24 AD o'clock'")
	f("yyyy-MM-dd", "1000-01-01T00:00:00Z", "1000-01-01") // Java: 0999-12-27
	f("y G", "0000-06-01T00:00:00Z", "1 BC")
}

func TestDateFormat_Parse(t *testing.T) {
	f := func(pattern, text, want string) {
		t.Helper()
		millis, err := compileDate(t, pattern).Parse([]byte(text))
		got := time.UnixMilli(millis).UTC().Format("2006-01-02 15:04:05.999")
		if err != nil {
			got = err.Error()
		}
		if got != want {
			t.Errorf("%s on %s: got %s, want %s", pattern, text, got, want)
		}
	}
	f("yyyy-MM-dd HH:mm:ss z", "2024-01-01 10:00:00 PST", "2024-01-01 18:00:00")
	f("yyyy-MM-dd HH:mm:ss z", "2024-07-01 10:00:00 CET", "2024-07-01 09:00:00")
	f("yyyy-MM-dd HH:mm Z", "2024-01-01 10:00 GMT-1:30", "2024-01-01 11:30:00")
	f("yyyy-MM-dd HH:mmX", "2024-01-01 10:00+05:30", "2024-01-01 05:00:00")
	f("yyyy-MM-dd HH:mm:ss", "2024-01-01 10:00:00.500", "2024-01-01 10:00:00")
	f("yyyy-MM-dd'T'HH:mm:ss", "2025-03-05T04:33:45Z", "2025-03-05 04:33:45")
	f("yyyy-MM-dd HH:mm:ss", "2025-3-5 4:33:45", "2025-03-05 04:33:45")
	f("HH:mm:ss.SSS", "10:11:12.844000", "1970-01-01 10:25:16")
	f("yyyyMMddHHmmssSSS", "20240101100000123", "2024-01-01 10:00:00.123")
	f("dd/MM/yy", "05/01/60", "1960-01-05 00:00:00")
	f("dd/MM/yy", "05/01/46", "2046-01-05 00:00:00")
	f("dd/MM/yy", "05/07/46", "1946-07-05 00:00:00")
	f("YYYY-MM-dd", "2025-06-15", "2024-12-29 00:00:00") // the week year overrides month and day
	f("yyyy-MM-dd", "0000-00-00", "-0001-11-30 00:00:00")
	f("yyyy-MM-dd", "1000-01-01", "1000-01-01 00:00:00") // Java: 1000-01-06
	f("yyyy-MM-dd", "2024/01/01", `the string does not match at "-"`)
	f("yyyy", "1E3", errDateNumber.Error()+` at "yyyy"`)
	f("yyyy z", "2024 IST", errZoneName.Error()+` at "z"`)
	f("yyyy z", "1940 CET", errZoneYear.Error())
}

func TestDateFormat_Refused(t *testing.T) {
	for pattern, want := range map[string]string{"yyyy-QQ": "Q is not a pattern letter", "'a": "not closed", "XXXX": "three times"} {
		if _, err := CompileDateFormat(pattern, time.Now()); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: error %v, want %s", pattern, err, want)
		}
	}
}

func TestDateFormat_NoAllocation(t *testing.T) {
	f := compileDate(t, "EEE, d MMM yyyy HH:mm:ss.SSS a z")
	text := make([]byte, 0, 64)
	if n := testing.AllocsPerRun(10, func() {
		if _, err := f.Parse(f.Append(text, 1704103200123)); err != nil {
			t.Fatal(err)
		}
	}); n > 0 {
		t.Errorf("%v allocations", n)
	}
}

// FuzzDateFormat checks that no pattern or text causes a panic, and that a time survives a round trip.
func FuzzDateFormat(f *testing.F) {
	f.Add("yyyyMMdd'T'HH:mm:ss.SSS z", "20240101T10:00:00.5 GMT+1:00")
	f.Add("G YY-ww-u F W D EEE LLL h a X", "BC 46--3-9 -1 2 400 Mon May 12 pm +01")
	f.Fuzz(func(t *testing.T, pattern, text string) {
		format, err := CompileDateFormat(pattern, time.Unix(0, 0))
		if err != nil {
			return
		}
		millis, err := format.Parse([]byte(text))
		if err != nil {
			return
		}
		format.Append(nil, millis)
		full := compileDate(t, "G yyyy-D H:m:s.S")
		if got, err := full.Parse(full.Append(nil, millis)); err == nil && got != millis {
			t.Errorf("%d became %d", millis, got)
		}
	})
}
