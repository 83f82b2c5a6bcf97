package snapshot

import (
	"encoding/binary"
	"fmt"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"cdcd/event"
	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/tier"
	"cdcd/schema"
)

// TestText_EveryCharacter stores every character of every character set that the
// server has, and reads them from the binlog and as a snapshot does: both have what
// the server makes of them.
func TestText_EveryCharacter(t *testing.T) {
	tier.Slow(t)
	for _, v := range mysqltest.Versions() {
		t.Run(string(v), func(t *testing.T) {
			if v != mysqltest.MySQL97 && v != mysqltest.MariaDB118 {
				daemontest.SkipUnlessEverything(t)
			}
			s := &textServer{Server: mysqltest.Shared(t, v)}
			s.db = s.DB(t)
			var columns, converted, into, values, wide strings.Builder
			for _, set := range s.charsets(t) {
				fmt.Fprintf(&columns, ", %s mediumtext CHARACTER SET %[1]s", set)
				fmt.Fprintf(&converted, ", CONVERT(%s USING utf8mb4)", set)
				fmt.Fprintf(&into, ", %s", set)
				if codes := everyCode(set); codes == nil {
					values.WriteString(", @unicode")
				} else {
					fmt.Fprintf(&values, ", 0x%x", codes)
				}
				if slices.Contains([]string{"utf8mb4", "utf16", "utf16le", "utf32", "gb18030"}, set) {
					fmt.Fprintf(&wide, ", %s = @unicode", set)
				}
			}
			name := s.Database(t)
			tracker := s.define(t, name, "CREATE TABLE t (id int PRIMARY KEY"+columns.String()+")")
			table := tracker.Table(schema.ID{Database: name, Name: "t"})
			source := s.tail(t, name, tracker)
			fill := []string{"USE " + name, plane(0), "INSERT INTO t (id" + into.String() + ") VALUES (0" + values.String() + ")"}
			for p := 1; p <= utf8.MaxRune>>16; p++ {
				fill = append(fill, plane(p), fmt.Sprintf("INSERT INTO t SET id = %d%s", p, wide.String()))
			}
			s.Exec(t, fill...)
			streamed, selected := s.streamed(t, source)[table.ID], s.selected(t, table)
			rows, err := s.Ask(t.Context(), "SELECT id"+converted.String()+" FROM "+schema.Backquoted(table.ID)+" ORDER BY id")
			if err != nil {
				t.Fatal(err)
			}
			for id, row := range rows {
				key := fmt.Sprint([]event.Value{{Kind: event.Int, Num: uint64(id)}})
				for i, want := range row[1:] {
					c := &table.Columns[i+1]
					sameCharacters(t, "streamed "+c.Name, streamed[key][i+1], want.String)
					sameCharacters(t, "selected "+c.Name, selected[key][i+1], want.String)
				}
			}
		})
	}
}

// charsets are those of the server that are for text.
func (s *textServer) charsets(t *testing.T) (names []string) {
	t.Helper()
	rows, err := s.Ask(t.Context(), "SHOW CHARACTER SET")
	if err != nil {
		t.Fatal(err)
	}
	for _, row := range rows {
		if row[0].String != "binary" {
			names = append(names, row[0].String)
		}
	}
	return names
}

// plane sets a variable to all characters of a plane of Unicode.
func plane(p int) string {
	var b []byte
	for r := rune(p << 16); r < rune(p+1)<<16; r++ {
		if utf8.ValidRune(r) {
			b = binary.BigEndian.AppendUint32(b, uint32(r))
		}
	}
	return fmt.Sprintf("SET @unicode = _utf32 0x%x", b)
}

// everyCode returns all bytes that a character set takes for characters, whether it
// has one there or not; nil for Unicode.
func everyCode(set string) []byte {
	switch set {
	case "utf8", "utf8mb3", "utf8mb4", "ucs2", "utf16", "utf16le", "utf32":
		return nil
	case "ascii":
		return codes("\x00\x7f")
	case "big5":
		return codes("\x00\x7f", "\xa1\xf9\x40\x7e", "\xa1\xf9\xa1\xfe")
	case "gb2312":
		return codes("\x00\x7f", "\xa1\xf7\xa1\xfe")
	case "gbk":
		return codes("\x00\x7f", "\x81\xfe\x40\x7e", "\x81\xfe\x80\xfe")
	case "gb18030": // of the basic plane
		return codes("\x00\x7f", "\x81\xfe\x40\x7e", "\x81\xfe\x80\xfe", "\x81\x84\x30\x39\x81\xfe\x30\x39")
	case "euckr":
		return codes("\x00\x7f", "\x81\xfe\x41\x5a", "\x81\xfe\x61\x7a", "\x81\xfe\x81\xfe")
	case "sjis", "cp932":
		return codes("\x00\x7f", "\xa1\xdf", "\x81\x9f\x40\x7e", "\x81\x9f\x80\xfc", "\xe0\xfc\x40\x7e", "\xe0\xfc\x80\xfc")
	case "ujis", "eucjpms":
		return codes("\x00\x7f", "\x8e\x8e\xa1\xdf", "\xa1\xfe\xa1\xfe", "\x8f\x8f\xa1\xfe\xa1\xfe")
	default:
		return codes("\x00\xff")
	}
}

// codes has all codes of some ranges, which are given by the first and the last of
// each byte.
func codes(ranges ...string) (all []byte) {
	for _, r := range ranges {
		list := []string{""}
		for ; r != ""; r = r[2:] {
			var longer []string
			for _, code := range list {
				for b := int(r[0]); b <= int(r[1]); b++ {
					longer = append(longer, code+string([]byte{byte(b)}))
				}
			}
			list = longer
		}
		all = append(all, strings.Join(list, "")...)
	}
	return all
}

// sameCharacters reports the first character that differs, and how many there are.
func sameCharacters(t *testing.T, what string, got event.Value, want string) {
	t.Helper()
	if string(got.Bytes) == want {
		return
	}
	a, b := []rune(string(got.Bytes)), []rune(want)
	first, others := -1, 0
	for i := range min(len(a), len(b)) {
		if a[i] != b[i] {
			others++
			if first < 0 {
				first = i
			}
		}
	}
	if first < 0 {
		t.Errorf("%s: %d characters, the server has %d", what, len(a), len(b))
		return
	}
	t.Errorf("%s: %d of %d characters differ, the first is %U after %U, the server has %U", what, others, len(b), a[first], b[max(first-1, 0)], b[first])
}
