// Command charsets generates binlog/internal/column/charsets.bin, the tables that convert
// MySQL's character sets to Unicode. It reads the mappings from a real MySQL server. Run it in
// the root of the repository:
//
//	go run ./internal/tools/charsets
//
// The tables also serve for MariaDB, because MySQL has all of its character sets, with the same
// mappings.
package main

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"strings"
	"unicode/utf8"

	_ "github.com/go-sql-driver/mysql"

	"cdcd/internal/test/env/mysqltest"
)

const target = "binlog/internal/column/charsets.bin"

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	if err := run(ctx); err != nil {
		fmt.Fprintln(os.Stderr, "charsets:", err)
		stop()
		os.Exit(1) //nolint:gocritic // stop, the only deferred call, has already run
	}
}

func run(ctx context.Context) (err error) {
	server, err := mysqltest.Open(ctx, mysqltest.MySQL97, nil)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, server.Close()) }()
	db, err := sql.Open("mysql", server.DSN())
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, db.Close()) }()
	conn, err := db.Conn(ctx)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, conn.Close()) }()
	// Query each character set's name and maximum bytes per character.
	sets, err := mysqltest.Ask(ctx, conn, "SET NAMES utf8mb4", "SET sql_mode=''", "CREATE DATABASE charsets", "USE charsets",
		`SELECT character_set_name, maxlen FROM information_schema.character_sets
			WHERE character_set_name NOT REGEXP '^utf|^ucs|^binary' ORDER BY 1`)
	if err != nil {
		return err
	}
	var f file
	for _, set := range sets {
		chars, err := convertCodes(ctx, conn, set[0].String, candidateCodes(set[1].String))
		if err != nil {
			return fmt.Errorf("%s: %w", set[0].String, err)
		}
		f.addCharset(set[0].String, chars)
		fmt.Printf("%s: %d characters\n", set[0].String, len(chars))
	}
	return os.WriteFile(target, f.encode(), 0o644)
}

// candidateCodes returns the byte sequences of up to maxLen bytes that may encode a character.
// Only GB18030 has four-byte codes; those beyond the Basic Multilingual Plane follow a formula
// and are omitted.
func candidateCodes(maxLen string) (all []string) {
	add := func(prefix string, from, to int, more func(string)) {
		for b := from; b <= to; b++ {
			more(prefix + string([]byte{byte(b)}))
		}
	}
	end := func(code string) { all = append(all, code) }
	add("", 0, 0xff, end)
	if maxLen == "1" {
		return all
	}
	add("", 0x81, 0xfe, func(a string) { add(a, 0x40, 0xfe, end) })
	switch maxLen {
	case "3":
		add("\x8f", 0xa1, 0xfe, func(a string) { add(a, 0xa1, 0xfe, end) })
	case "4":
		add("", 0x81, 0x84, func(a string) {
			add(a, 0x30, 0x39, func(b string) {
				add(b, 0x81, 0xfe, func(c string) { add(c, 0x30, 0x39, end) })
			})
		})
	}
	return all
}

// convertCodes asks the server to convert byte sequences from a character set to Unicode, and
// returns those that are exactly one character. It omits sequences without a Unicode mapping,
// which the server converts to a question mark.
func convertCodes(ctx context.Context, conn *sql.Conn, set string, codes []string) (map[string]rune, error) {
	chars := map[string]rune{}
	for len(codes) > 0 {
		n := min(len(codes), 20000)
		values := make([]string, n)
		for i, code := range codes[:n] {
			values[i] = fmt.Sprintf("(0x%x)", code)
		}
		codes = codes[n:]
		rows, err := mysqltest.Ask(ctx, conn, "DROP TABLE IF EXISTS codes, texts",
			"CREATE TABLE codes (id INT AUTO_INCREMENT PRIMARY KEY, b VARBINARY(4))",
			"CREATE TABLE texts (id INT PRIMARY KEY, c VARCHAR(4) CHARACTER SET "+set+")",
			"INSERT INTO codes (b) VALUES "+strings.Join(values, ","),
			"INSERT IGNORE INTO texts SELECT id, b FROM codes",
			"SELECT b, c FROM codes JOIN texts USING (id) WHERE b = CAST(c AS BINARY)")
		if err != nil {
			return nil, err
		}
		for _, row := range rows {
			code, text := row[0].String, row[1].String
			if r, size := utf8.DecodeRuneInString(text); size == len(text) && (r != '?' || code == "?") {
				chars[code] = r
			}
		}
	}
	return chars, nil
}
