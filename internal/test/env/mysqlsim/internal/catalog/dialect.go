package catalog

import (
	"cmp"
	"math"
	"strings"
	"unicode/utf8"

	"github.com/go-mysql-org/go-mysql/mysql"
	"golang.org/x/text/encoding/charmap"

	"cdcd/internal/test/env/mysqlsim/internal/sqlerr"
)

// Dialect selects the behavior that differs between the flavors.
type Dialect struct{ MariaDB bool }

// Choose returns the argument that applies to the flavor.
func Choose[T any](d Dialect, onMySQL, onMariaDB T) T {
	if d.MariaDB {
		return onMariaDB
	}
	return onMySQL
}

// Version returns the value of @@version.
func (d Dialect) Version() string { return Choose(d, "9.7.4", "10.11.18-MariaDB-log") }

// VersionNumber returns the version in the format of executable comments.
func (d Dialect) VersionNumber() int { return Choose(d, 90704, 101118) }

// Charset is a character set with its default collation.
type Charset struct {
	Name, Collation string
	ID              uint16 // the collation's ID
	MaxBytes        int    // per character
}

// Charset returns a character set, or the server's default for an empty name.
func (d Dialect) Charset(name string) Charset {
	switch cmp.Or(strings.ToLower(name), Choose(d, "utf8mb4", "latin1")) {
	case "latin1":
		return Charset{"latin1", "latin1_swedish_ci", 8, 1}
	case "utf8mb4":
		return Choose(d, Charset{"utf8mb4", "utf8mb4_0900_ai_ci", 255, 4}, Charset{"utf8mb4", "utf8mb4_general_ci", 45, 4})
	}
	panic(sqlerr.Unsupported("character set %s", name))
}

// Encode converts a string from UTF-8.
func (c Charset) Encode(s string) string {
	if c.MaxBytes > 1 || utf8.RuneCountInString(s) == len(s) {
		return s
	}
	encoded, err := charmap.Windows1252.NewEncoder().String(s)
	if err != nil {
		sqlerr.Raisef(mysql.ER_TRUNCATED_WRONG_VALUE_FOR_FIELD, "Incorrect string value")
	}
	return encoded
}

// Compare orders values, with NULL first. ASCII strings are ordered as in the flavor's default
// collation, and other characters by their bytes.
func (d Dialect) Compare(a, b Value) int {
	switch {
	case !a.valid || !b.valid:
		return cmp.Compare(Bool(a.valid).number, Bool(b.valid).number)
	case !a.isText || !b.isText:
		return cmp.Compare(a.Int(), b.Int())
	}
	for i := range max(len(a.text), len(b.text)) {
		if c := d.weight(a.text, i) - d.weight(b.text, i); c != 0 {
			return c
		}
	}
	return 0
}

func (d Dialect) weight(s string, i int) int {
	const punctuation = "\t\n\v\f\r _-,;:!?.'\"()[]{}@*/\\&#%`^+<=>|~$" // in Unicode collation order
	if i >= len(s) {
		return Choose(d, math.MinInt8, int(' ')) // MariaDB pads with spaces
	}
	switch c := s[i]; {
	case 'a' <= c && c <= 'z':
		return int(c - 'a' + 'A')
	case d.MariaDB, 'A' <= c && c <= 'Z', '0' <= c && c <= '9', c >= utf8.RuneSelf:
		return int(c)
	default:
		return strings.IndexByte(punctuation, c)
	}
}
