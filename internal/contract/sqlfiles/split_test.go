package sqlfiles

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"golang.org/x/text/encoding/unicode"

	"cdcd/textfile"
)

func readText(text string) ([]Statement, error) {
	_, all, err := Options{Stdin: strings.NewReader(text), Placeholders: map[string]string{"db": "shop", "off": "-- ", "two": "A; B"}}.Read(Stdin)
	return all, err
}

func describe(all []Statement, err error) string {
	if err != nil {
		return err.Error()
	}
	var parts []string
	for _, s := range all {
		parts = append(parts, strings.Join(append([]string{fmt.Sprintf("%d:%d %s", s.Line, s.Column, s.SQL)}, s.Accepted...), "+"))
	}
	return strings.Join(parts, "|")
}

var scripts = map[string]string{
	"A;;\n\tB 'é'; C\n":                                                                         "1:1 A|2:2 B 'é'|2:9 C",
	"A ';\\';''' \";\" `;\\`; B":                                                                "1:1 A ';\\';''' \";\" `;\\`|1:22 B",
	"# ';\n--';\n/* ';\n*/ A -- ;\n; B 1--1; C":                                                 "4:4 A|5:3 B 1--1|5:11 C",
	"/*M!999999\\- enable the sandbox mode */\n/*!40101 SET a='*/;' */;":                        "2:1 /*!40101 SET a='*/;' */",
	"/*!999999\\- enable the sandbox mode */\nA":                                                "2:1 A",
	"delimiter $$\nA$$ B; C$$\nDELIMITER ;\nD$$;":                                               "2:1 A|2:5 B|2:8 C|4:1 D$$",
	"CREATE TABLE t (\ndelimiter INT, begin INT); B":                                            "1:1 CREATE TABLE t (\ndelimiter INT, begin INT)|2:28 B",
	"BEGIN; ALTER TABLE event ADD begin INT; B":                                                 "1:1 BEGIN|1:8 ALTER TABLE event ADD begin INT|1:41 B",
	"use shop\nsource a'.sql\nA\\G B":                                                           "1:1 use shop|2:1 source a'.sql|3:1 A|3:5 B",
	"SET sql_mode='NO_BACKSLASH_ESCAPES';\nA '\\'; B":                                           "1:1 SET sql_mode='NO_BACKSLASH_ESCAPES'|2:1 A '\\'|2:8 B",
	"-- +goose Up\nA;\n-- +goose down\n'":                                                       "2:1 A",
	"-- +goose Up\n-- cdcd:accept a\n-- +goose StatementBegin\nA; B\n-- +goose StatementEnd\nC": "4:1 A+a|4:4 B|6:1 C",
	"-- migrate:up transaction:false\nA\n--migrate:down\nB\n-- migrate:up\nC":                   "2:1 A|6:1 C",
	"-- migrate:up\n -- migrate:down\n-- Migrate:Down\n-- migrate:down reverts this\nA":         "5:1 A",
	"-- cdcd:accept a-b, C agreed with billing\n/* cdcd:accept d */\nA; B":                      "3:1 A+a-b+c+d|3:4 B",
	"A ${DB}.t_${x:-1} '${y}'; B;\n${off}C;\n${two}":                                            "1:1 A shop.t_1 '${y}'|1:27 B|3:1 A|3:1 B",
}

func TestSplit_EncodingsAndPositions(t *testing.T) {
	for text, want := range scripts {
		wide, err := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(text)
		if err != nil {
			t.Fatal(err)
		}
		for _, variant := range []string{text, "\ufeff" + text, wide, strings.ReplaceAll(text, "\n", "\r\n"), strings.ReplaceAll(text, "\n", "\r")} {
			if got := strings.ReplaceAll(describe(readText(variant)), "\r", ""); got != want {
				t.Errorf("%q:\n got %q\nwant %q", variant, got, want)
			}
		}
	}
}

var programs = []string{
	"CREATE PROCEDURE p() BEGIN END",
	"create definer=event@localhost procedure p(begin int) l: begin select begin, end from t; begin set @end=1; end; end l",
	"CREATE PROCEDURE p() BEGIN DECLARE EXIT HANDLER FOR SQLEXCEPTION BEGIN ROLLBACK; END; IF a THEN DROP TABLE IF EXISTS t; END IF; END",
	"CREATE OR REPLACE FUNCTION f() RETURNS INT BEGIN CASE a WHEN 1 THEN SET b=CASE WHEN c THEN IF(d,1,2) END; END CASE; REPEAT DO 1; UNTIL a END REPEAT; RETURN 1; END",
	"CREATE FUNCTION f() RETURNS INT RETURN CASE WHEN a THEN IF(b,1,2) ELSE CASE WHEN c THEN 1 END END",
	"CREATE TRIGGER IF NOT EXISTS g BEFORE INSERT ON t FOR EACH ROW SET NEW.begin = IF(NEW.end, 1, 2)",
	"CREATE TRIGGER g BEFORE INSERT ON t FOR EACH ROW IF a THEN IF (b) THEN SET c=1; END IF; ELSE BEGIN SET c=2; END; END IF",
	"CREATE PROCEDURE p() BEGIN (SELECT 1) UNION (SELECT 2); END",
	"ALTER DEFINER=CURRENT_USER() EVENT e DO BEGIN DELETE FROM t; END",
	"/*!50003 CREATE*/ /*!50017 DEFINER=`a`@`%`*/ /*!50003 TRIGGER g AFTER DELETE ON t FOR EACH ROW BEGIN DO 1; END */",
	"BEGIN NOT ATOMIC WHILE a DO DO 1; END WHILE; END",
	"IF a THEN ALTER TABLE t DROP c; END IF",
	"CREATE FUNCTION f() RETURNS INT LANGUAGE JAVASCRIPT AS $js$ return 1; // it's $js$",
}

func TestSplit_ProgramDoesNotHideNextStatement(t *testing.T) {
	for _, program := range programs {
		for _, form := range []string{"%s;\nB;", "DELIMITER ;;\n%s;;\nDELIMITER ;\nB", "DELIMITER //\n%s; B//", "-- +goose Up\n-- +goose StatementBegin\n%s;\nB;\n-- +goose StatementEnd"} {
			all, err := readText(fmt.Sprintf(form, program))
			if len(all) != 2 || all[0].SQL != program || all[1].SQL != "B" {
				t.Errorf("%q in %q: %s", program, form, describe(all, err))
			}
		}
	}
}

var invalidScripts = map[string]string{
	"":                                    "stdin is empty",
	"A;\nB 'x; C":                         "2:3: unterminated string",
	"A; /* B;":                            "1:4: unterminated comment",
	"/*!50000 A; B":                       "1:1: unterminated versioned",
	"A; CREATE PROCEDURE p() BEGIN B; C;": "1:4: cannot find the END",
	"DELIMITER\nA":                        "1:1: DELIMITER requires",
	"\x1f\x8b\x08":                        "1:1: invalid character",
	"A `caf\xe9`":                         "1:3: invalid character",
	"ALTER\u00a0TABLE":                    "1:6: non-breaking",
	"A `${x}`":                            "1:3: placeholder ${x} has no value",
	"A; -- cdcd:accept a\nB":              "1:4: a cdcd:accept",
	"A\n-- cdcd:accept a\nB":              "2:1: a cdcd:accept",
	"A;\n-- cdcd:accept a":                "2:1: a cdcd:accept",
	"-- cdcd:accept\nA":                   "1:1: cdcd:accept requires",
	"-- migrate:down\nA":                  "1:1: the down annotation",
	"-- +goose Up\n-- +goose StatementBegin\nA": "3:2: StatementBegin and",
}

func TestSplit_Errors(t *testing.T) {
	for text, want := range invalidScripts {
		if all, err := readText(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %s, want %s", text, describe(all, err), want)
		}
	}
}

func TestRead_Limits(t *testing.T) {
	read := func(r reader) error {
		r.Stdin = strings.NewReader("A;B;")
		_, err := r.readMigrations([]file{{path: Stdin}})
		return err
	}
	if err := read(reader{bytes: maxBytes - 4, statements: maxStatements - 2}); err != nil {
		t.Error(err)
	}
	if err := read(reader{bytes: maxBytes - 3}); !errors.Is(err, textfile.ErrLimit) {
		t.Errorf("too many bytes: %v", err)
	}
	if read(reader{statements: maxStatements - 1}) == nil {
		t.Error("too many statements were accepted")
	}
}

// FuzzSplit checks that the text at each statement's position is that statement.
func FuzzSplit(f *testing.F) {
	for _, seeds := range []map[string]string{scripts, invalidScripts} {
		for text := range seeds {
			f.Add(text)
		}
	}
	for _, text := range programs {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		all, err := readText(text)
		text = string(textfile.Decode([]byte(text)))
		if err != nil || strings.Contains(text, "${") || (strings.Contains(text, "\r") && !strings.Contains(text, "\n")) {
			return
		}
		for _, s := range all {
			rest := []rune(strings.SplitN(text, "\n", s.Line)[s.Line-1])[s.Column-1:]
			if s.SQL == "" || !strings.HasPrefix(string(rest), string([]rune(s.SQL))) {
				t.Errorf("%q is not at %d:%d", s.SQL, s.Line, s.Column)
			}
		}
	})
}
