package differential

import (
	"fmt"
	"math"
	"regexp"
	"strings"
	"time"

	"cdcd/event"
	"cdcd/internal/base/java"
	"cdcd/internal/test/env/javatest"
)

func timeGenerators() []generator {
	return []generator{
		{class: kafkaTransforms + "TimestampConverter$Key", draw: drawTimestampConverter},
		{class: kafkaTransforms + "TimestampConverter$Value", draw: drawTimestampConverter},
		{class: kafkaTransforms + "TimestampRouter", draw: drawTimestampRouter},
	}
}

// drawTimestampConverter avoids dates before 1582 with a pattern; compareDateFormat covers them.
func drawTimestampConverter(c *testCase, class string) {
	o := options{"target.type": pick(c, "string", "string", "unix", "unix", "Date", "Time", "Timestamp", " unix ")}
	c.maybe(50, o, "unix.precision", "seconds", "milliseconds", "microseconds", "nanoseconds")
	c.maybe(50, o, replaceNull, "true", "false")
	field := pick(c, "big", "day", "hour", "created", "moment", "stamp", "stamp", "written", "written", "n")
	pattern := pick(c, "yyyy-MM-dd", "yyyy-MM-dd'T'HH:mm:ss", "yyyy-MM-dd'T'HH:mm:ss.SSSX", " yyyy-MM-dd HH:mm:ss.SSSSSS ", "yy-M-d k 'h'")
	if field == "written" {
		c.addColumn(typed(field, "VARCHAR(40)", "'2020-01-02 03:04:05.678'", texts(event.String,
			"2024-01-01 10:00:00.5", "2025-3-5 4:33:45.123456", "1969-12-31T23:59:59.999+01", "2023-14-00 24:00:61.0 h", "", secret)))
	} else {
		c.useColumn(field)
	}
	if o["target.type"] == "string" && field != "stamp" && field != "written" && c.chance(70) {
		pattern = drawDatePattern(c)
	}
	if o["target.type"] == "string" || c.chance(85) {
		o["format"] = pattern
		dropJulianDates(c, field)
	}
	if strings.HasSuffix(class, "$Key") && c.chance(90) {
		c.key = []string{"id", field}
	}
	c.prepareStruct(class)
	if c.chance(25) {
		c.prepareScalar(class, field)
	} else {
		o["field"] = pick(c, field, field, field, field, field, " "+field, "missing", "ts_ms")
	}
	c.addStep(class, o)
}

// dropJulianDates removes the values that are before 1582 in any unix.precision.
func dropJulianDates(c *testCase, field string) {
	for i, col := range c.columns {
		if col.name != field {
			continue
		}
		switch field {
		case "big":
			c.columns[i].values = numbers(event.Int, math.MaxInt64, -1, -1001, 0, 1704103200123)
		case "day", "created", "moment":
			c.columns[i].values = nil
			for _, year := range []int{1970, 2000, 2023, 9999} {
				at := event.Civil{Year: year, Month: 12, Day: 31}
				if field != "day" {
					at.Hour, at.Us = 12, 7000
				}
				c.columns[i].values = append(c.columns[i].values, event.Value{Kind: col.values[0].Kind, Num: at.Pack()})
			}
		}
	}
}

func drawTimestampRouter(c *testCase, class string) {
	if c.chance(90) { // only EventRouter sets a timestamp
		delete(c.properties, "time.precision.mode")
		c.useColumn("created")
		dropJulianDates(c, "created")
		c.addColumn(typed("kind", "VARCHAR(20)", "", texts(event.String, "order", "order", "${timestamp}")))
		c.addStep("io.debezium.transforms.outbox.EventRouter", options{
			"table.field.event.key": "id", "table.field.event.payload": "id", "table.field.event.timestamp": "created", "route.by.field": "kind",
		})
	}
	o := options{}
	c.maybe(60, o, "topic.format", "${timestamp}.${topic}", " ${topic}_${timestamp}_${timestamp} ", "all")
	c.maybe(70, o, "timestamp.format", "YYYY-'w'ww", "yyyy.MM.dd_kk", " yyMMM ", "D-u-a", "")
	c.addStep(class, o)
}

func timeDifferences() []difference {
	return []difference{{"`EventRouter` gets a truncate event", func(m *mismatch) bool {
		return m.change.op == event.Truncate && m.findStep("TimestampRouter") != nil && m.javaFailsWith("Read Outbox Event")
	}}}
}

// The script uses the Gregorian calendar for all dates, which sink/transform/times.go lists. Each
// text gets a new format, because parsing a zone name changes the format's zone.
const dateFormatScript = `
def create = {
  def f = new java.text.SimpleDateFormat(args[0])
  f.calendar.gregorianChange = new Date(Long.MIN_VALUE)
  f
}
create()
args.drop(1).collect { String s ->
  s.startsWith('@') ? create().format(new Date(s.substring(1) as long)) : create().parse(s, new java.text.ParsePosition(0))?.time
}.join('§')`

func compareDateFormat(c *testCase, jvm *javatest.JVM, report func(outcome, string, ...any)) {
	pattern := drawDatePattern(c)
	f, err := java.CompileDateFormat(pattern, time.Now())
	if err != nil {
		if _, javaErr := jvm.Evaluate(dateFormatScript, pattern); javaErr == nil {
			report(different, "only cdcd refuses %q: %v", pattern, err)
		} else {
			report(bothReject, "")
		}
		return
	}
	var inputs, ours []string
	var errs []error
	for range 5 {
		millis := drawInstant(c)
		text := string(f.Append(nil, millis))
		inputs, ours, errs = append(inputs, fmt.Sprint("@", millis)), append(ours, text), append(errs, nil)
		for _, text := range []string{text, mutateDateText(c, text), mutateDateText(c, mutateDateText(c, text))} {
			parsed, err := f.Parse([]byte(text))
			inputs, ours, errs = append(inputs, text), append(ours, fmt.Sprint(parsed)), append(errs, err)
		}
	}
	results, err := jvm.Evaluate(dateFormatScript, append([]string{pattern}, inputs...)...)
	if err != nil {
		report(different, "only Java refuses %q: %v", pattern, err)
		return
	}
	for i, want := range strings.Split(results, resultSeparator) {
		switch err := errs[i]; {
		case err == nil && ours[i] == want:
			report(equalResult, "")
		case err != nil && want == "null":
			report(bothReject, "")
		case err != nil && !strings.Contains(err.Error(), "does not match"):
			report(stoppedAtText, "")
		default:
			report(different, "%q on %q: Java %q, cdcd %q, %v", pattern, inputs[i], want, ours[i], err)
		}
	}
}

func drawDatePattern(c *testCase) string {
	pattern := pick(c, "", "", "", "yyyy-MM-dd ", "yyyyMMddHHmmss", "YYYY-ww-", "yy/M/d ")
	for range 1 + c.IntN(6) {
		letter := pick(c, strings.Split("GyyYMMLwWDddFEuaHkKhmsSzzZX", "")...)
		pattern += strings.Repeat(letter, pick(c, 1, 1, 2, 2, 2, 3, 3, 4, 6))
		pattern += pick(c, "", "", " ", " ", " ", "-", ":", ".", "/", "'T'", "''", "' o''clock '", "年")
	}
	if c.chance(2) {
		pattern += pick(c, "'", "Q", "T")
	}
	return pattern
}

func drawInstant(c *testCase) int64 {
	const day = 86_400_000
	year := pick(c, 1900+c.IntN(200), 1900+c.IntN(200), 2000+c.IntN(40), time.Now().Year()-80, c.IntN(12_000)-1000)
	start := time.Date(year, time.January, 1, 0, 0, 0, 0, time.UTC).UnixMilli()
	return start + pick(c, c.Int64N(365*day), c.Int64N(14*day)-7*day, c.Int64N(730)*day/2)
}

var (
	dateNumber = regexp.MustCompile(`\d+`)
	dateZone   = regexp.MustCompile(`UTC|Coordinated Universal Time|\+0000|Z`)
	dateWord   = regexp.MustCompile(`[A-Za-z]+`)
	dateAny    = regexp.MustCompile(`.`)
)

// mutateDateText changes one number, zone, word or character.
func mutateDateText(c *testCase, text string) string {
	re := pick(c, dateNumber, dateNumber, dateZone, dateWord, dateAny)
	if dateZone.MatchString(text) && c.chance(50) {
		re = dateZone
	}
	found := re.FindAllStringIndex(text, -1)
	if found == nil {
		return text + pick(c, "Z", " x", "5", ".500")
	}
	at := pick(c, found...)
	old := text[at[0]:at[1]]
	choices := []string{"", old + old, " " + old, "\t", "-", "E", "+"}
	switch re {
	case dateNumber:
		choices = []string{"0", "00", "0000", "-1", "-" + old, " " + old, "7", "8", "12", "24", "60", fmt.Sprint(c.IntN(100)), fmt.Sprint(c.IntN(1e6)), "1E1", "٣", "5000000000"}
	case dateWord:
		choices = []string{strings.ToUpper(old), strings.ToLower(old), "BC", "Before Christ", "pm", "Sept", "February", "Tue", "Saturday"}
	case dateZone:
		choices = strings.Split("GMT,gmt+1:30,GMT-08:00,GMT+1, GMT,utc,+01,-0830,+05:30,+2400,+0160, +0100,Z,IST,"+
			"EST,EDT,CST,CDT,MST,MDT,PST,PDT,AKST,AKDT,HST,AST,ADT,WET,WEST,BST,CET,CEST,EET,EEST,MSK,WAT,SAST,EAT,PKT,WIB,HKT,JST,KST,"+
			"AWST,ACST,AEST,AEDT,NZST,NZDT,Eastern Standard Time,Eastern Daylight Time,Central Standard Time,Central Daylight Time,"+
			"Mountain Standard Time,Mountain Daylight Time,Pacific Standard Time,Pacific Daylight Time,"+
			"Central European Standard Time,Central European Summer Time", ",")
	}
	return text[:at[0]] + pick(c, choices...) + text[at[1]:]
}
