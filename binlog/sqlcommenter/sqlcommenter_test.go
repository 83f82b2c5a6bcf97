package sqlcommenter

import (
	"slices"
	"strings"
	"testing"
	"unicode/utf8"
)

const parent = "00-5bd66ef5095369c7b0d1f8f4bd33716a-c532cb4098ac3dd2-01"

func utf8mb4(mode uint64) Session { return Session{Known: true, Mode: mode, Charset: "utf8mb4"} }

// TestValues_Form: what a comment says, in sqlcommenter's form.
func TestValues_Form(t *testing.T) {
	names := []string{"traceparent", "requestId", "a name"}
	f := func(comment string, want ...string) {
		t.Helper()
		for _, text := range []string{"DELETE FROM t " + comment, comment + " DELETE FROM t", "DELETE " + comment + " FROM t"} {
			if got, _ := Values(text, Session{}, names); !slices.Equal(got, want) {
				t.Errorf("%s: got %q, want %q", text, got, want)
			}
		}
	}
	f("/*traceparent='"+parent+"',requestId='42'*/", parent, "42", "")
	f("/* requestId='42' ,\n traceparent='"+parent+"' */", parent, "42", "")
	f("/*other='x',requestId='42'*/", "", "42", "")
	f("/*requestId='a%20b%2C%27%C3%A9'*/", "", "a b,'é", "")
	f(`/*a%20name='FOO%20\'BAR'*/`, "", "", "FOO 'BAR")
	f("/*requestId='a+b'*/", "", "a+b", "")
	f("/*requestId='a%%2Cb'*/", "", "a,b", "")
	f("/*traceparent='4%2',requestId='42'*/", "", "42", "")
	f("/*requestId='1'*/ /*requestId='2',traceparent='3'*/", "3", "1", "")
	f("/*requestId='1',requestId='2'*/", "", "1", "")
	// Nothing, or not in this form.
	f("/**/")
	f("/*requestId=42*/")
	f("/*requestId='42*/")
	f("/*requestId='42';*/")
	f("/*see requestId='42' in the log*/")
	f("/*requestId='42',*/")
	f("/*requestid='42'*/")
	f("/*requestId=''*/")
	f("/*requestId='4%2'*/")
	f("/*requestId='%ff'*/")
	f("/*requestId='\xe9'*/")
	f("/*requestId='a%0d%0aHost:b'*/")
	f("/*! requestId='42'*/")
	f("/*!99999 requestId='42'*/")
	f("/*M!requestId='42'*/")
	f("/*+ requestId='42'*/")
}

// TestValues_Length: a value that is too long is left out whole, and the others stay.
func TestValues_Length(t *testing.T) {
	f := func(size int, want []string, long string) {
		t.Helper()
		text := "DELETE FROM t /*a='" + strings.Repeat("%20x", size/2) + "',b='1'*/"
		got, name := Values(text, Session{}, []string{"a", "b"})
		if !slices.Equal(got, want) || name != long {
			t.Errorf("%d bytes: got %d values, %q too long", size, len(got), name)
		}
	}
	f(MaxValue, []string{strings.Repeat(" x", MaxValue/2), "1"}, "")
	f(MaxValue+2, []string{"", "1"}, "a")
}

// TestValues_Places: what is a comment depends on quotes, and on how the session reads them.
func TestValues_Places(t *testing.T) {
	const tag = "/*id='1'*/"
	f := func(text string, s Session, want bool) {
		t.Helper()
		if got, _ := Values(text, s, []string{"id"}); (got != nil) != want {
			t.Errorf("%s, %+v: got %q", text, s, got)
		}
	}
	every := func(text string, want bool) {
		t.Helper()
		for _, s := range []Session{{}, utf8mb4(0), utf8mb4(modeAnsiQuotes), utf8mb4(modeNoBackslashEscapes), {Known: true, Charset: "gbk"}} {
			f(text, s, want)
		}
	}
	every("INSERT INTO t VALUES (1)"+tag, true)
	every(`INSERT INTO t VALUES ('/*id=''1''*/')`, false)
	every(`INSERT INTO t VALUES ("/*id='1'*/")`, false)
	every(`INSERT INTO t VALUES ("a""/*id='1'*/")`, false)
	every("INSERT INTO `/*id='1'*/` VALUES (1)", false)
	every("INSERT INTO `a``/*id='1'*/` VALUES (1)", false)
	every(`INSERT INTO t VALUES ('it''s', "x", 'y')`+tag, true)
	every("INSERT INTO t VALUES (1) -- "+tag, false)
	every("INSERT INTO t VALUES (1) --\t"+tag, false)
	every("INSERT INTO t VALUES (1) # "+tag, false)
	every("INSERT INTO t VALUES (1) -- it's\n"+tag, true)
	every("INSERT INTO t VALUES (1) # it's\n"+tag, true)
	every("INSERT INTO t VALUES (1--1)"+tag, true) // two minus signs
	every("INSERT INTO t VALUES (1) /* it's */"+tag, true)
	every("INSERT INTO t VALUES (1) /* -- */"+tag, true)
	every("INSERT INTO t VALUES (1) /* "+tag, false) // as the outer one ends with it
	every("INSERT INTO t VALUES (6 /2)"+tag, true)
	every("INSERT INTO t VALUES ('"+tag, false) // cut off
	every("INSERT INTO t VALUES (1) /*id='1'", false)

	// Versions and hints are run or are comments, as the server's version has it.
	every("INSERT /*+ SET_VAR(x=1) */ INTO t VALUES (1)"+tag, true)
	every("INSERT /*!50000 HIGH_PRIORITY */ INTO t VALUES (1)"+tag, true)
	every("INSERT /*M!100100 IGNORE */ INTO t VALUES (1)"+tag, true)
	every(tag+"INSERT /*!50000 INTO t VALUES ('*/', 2) */", true)
	every("INSERT INTO t VALUES (1 /*!50000 , '*/ /*id=\"1\"*/' */)", false)
	every("INSERT INTO t VALUES (1 /*!50000 , '*/"+tag+"' */)", false)
	every("INSERT INTO t VALUES (1 /*!50000 /* */ "+tag+" */)", false)
	every("INSERT INTO t VALUES (1 /*!50000 -- */ "+tag+"\n */)", false)
	every("INSERT /*+ INDEX(`*/"+tag+"`) */ INTO t VALUES (1)", false)

	// A backslash escapes a quote, or it does not.
	ambiguous := `INSERT INTO t VALUES ("\", "` + tag + `, '"' /* ' */)`
	single, double := `INSERT INTO t VALUES ('\'', '`+tag+`')`, `INSERT INTO t VALUES ("\"", "`+tag+`")`
	f(`INSERT INTO t VALUES ('it\'s')`+tag, utf8mb4(0), true)
	f(`INSERT INTO t VALUES ('it\'s')`+tag, utf8mb4(modeAnsiQuotes), true)
	f(`INSERT INTO t VALUES ('it\'s')`+tag, Session{}, true)
	f(`INSERT INTO t VALUES ('it\'s #1; -- (', 'he\'s')`+tag, Session{}, true)
	f(`UPDATE t SET a = 'it\'s \\ #1', b = \N WHERE id IN (1)`+tag, Session{}, true)
	f(`INSERT INTO t VALUES ('C:\')`+tag, utf8mb4(modeNoBackslashEscapes), true)
	f(`INSERT INTO t VALUES ('C:\')`+tag, Session{}, true)
	f(ambiguous, utf8mb4(0), true)
	f(ambiguous, utf8mb4(modeAnsiQuotes), false)
	f(ambiguous, Session{}, false)
	f(double, utf8mb4(0), false)
	f(double, Session{}, false)
	f(single, utf8mb4(0), false)
	f(single, Session{}, false)

	// In gbk, big5 and sjis a backslash or a backquote may be half of a character.
	half := "INSERT INTO t VALUES ('\x95\x5c', '" + `/*id=\'1\'*/` + "')"
	f(half, Session{Known: true, Charset: "gbk"}, false)
	f(half, Session{Known: true, Charset: "cp932"}, false)
	open := "INSERT INTO t VALUES ('\xe4\x5c')" + tag
	for _, name := range []string{"gbk", "gb18030", "big5", "sjis", "cp932"} {
		f(open, Session{Known: true, Charset: name}, true)
	}
	f(open, utf8mb4(0), false)
	f(open, Session{}, true) // only so it has an end
	f("INSERT INTO `\xe4\x60` VALUES (1)"+tag, Session{Known: true, Charset: "gbk"}, true)
	f("INSERT INTO `\xe4\x60` VALUES (1)"+tag, utf8mb4(0), false)
	f("INSERT INTO `café`, `表` VALUES ('\u4e2d\\n', 'Olé\\'')"+tag, Session{}, true)
}

// TestValues_ManyComments: a statement of a megabyte takes no minutes, whatever is in it.
func TestValues_ManyComments(t *testing.T) {
	text := `INSERT INTO t VALUES ('it\'s')` + strings.Repeat("/**/", 300_000) + "/*id='1'*/"
	if got, _ := Values(text, Session{}, []string{"id"}); !slices.Equal(got, []string{"1"}) {
		t.Errorf("got %q", got)
	}
}

// FuzzValues: whatever a value holds that a client has quoted, only the comment counts.
func FuzzValues(f *testing.F) {
	for _, value := range []string{
		"", "x", "it's", `\`, `\\`, `'`, `"`, "`", "/*id='2'*/", `\' /*id='2'*/`, `\" /*id='2'*/ "`, `' /*id='2'*/ '`, `'' /*id='2'*/ -- `, "*/ /*id='2'*/",
		"表\\", "é`/*id='2'*/", "\n#", "-- /*", "/*!", "/*+", "\u4e2d\\/*id='2'*/", `\' /*id=\'2\'*/ \`,
	} {
		f.Add(value)
	}
	f.Fuzz(func(t *testing.T, value string) {
		if !utf8.ValidString(value) {
			return
		}
		for _, mode := range []uint64{0, modeAnsiQuotes, modeNoBackslashEscapes, modeAnsiQuotes | modeNoBackslashEscapes} {
			for _, quote := range []string{`'`, `"`, "`"} {
				quoted := strings.ReplaceAll(value, quote, quote+quote)
				if mode&modeNoBackslashEscapes == 0 && (quote == `'` || (quote == `"` && mode&modeAnsiQuotes == 0)) {
					quoted = strings.NewReplacer(`\`, `\\`, quote, `\`+quote).Replace(value)
				}
				text := "UPDATE t SET c = " + quote + quoted + quote + " /*id='1'*/"
				if got, _ := Values(text, utf8mb4(mode), []string{"id"}); !slices.Equal(got, []string{"1"}) {
					t.Errorf("mode %d: %q in %s", mode, got, text)
				}
				if got, _ := Values(text, Session{}, []string{"id"}); len(got) > 0 && got[0] != "1" {
					t.Errorf("unknown mode, written in %d: %q in %s", mode, got, text)
				}
			}
		}
	})
}
