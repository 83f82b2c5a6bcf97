package differential

import (
	"regexp"
	"strings"
)

// grammar maps each symbol to its alternatives, which are separated by " ¦ ". A symbol is written
// as «NAME». The alternatives of NAME0 replace those of NAME at the maximum depth. Operands are
// often not in parentheses, so that precedence is compared, too.
type grammar map[string]string

// columnsOfSymbol lists the columns that each of these symbols can stand for.
var columnsOfSymbol = map[string][]string{
	"text":   {"s", "s", "s", "digits", "text", "state", "labels", "doc"},
	"digits": {"digits"},
	"number": {"id", "n", "n", "flag", "tiny", "small", "medium", "big", "huge", "ratio", "weight", "amount", "amount", "fine", "total", "year"},
	"time":   {"day", "hour", "created", "moment", "stamp"},
	"other":  {"one", "bits", "bin", "fixed", "lob", "place", "area", "embedding"},
	"place":  {"place"},
}

// scriptWriter draws expressions over the columns of a case.
type scriptWriter struct {
	*testCase

	grammar   grammar
	unwrapped bool   // the value is a row, not an envelope
	column    string // the one that was drawn last
}

var symbolPattern = regexp.MustCompile(`«\w+»`)

func (w *scriptWriter) expand(symbol string, depth int) string {
	if columns := columnsOfSymbol[symbol]; columns != nil {
		w.column = w.useColumn(columns...)
		return w.column
	}
	switch {
	case symbol == "same":
		return w.column
	case w.unwrapped && w.grammar["UNWRAPPED_"+symbol] != "":
		symbol = "UNWRAPPED_" + symbol
	case (symbol == "S" || symbol == "N") && w.chance(2): // an operand of the wrong type
		symbol = "ANY"
	}
	if w.grammar[symbol+"0"] != "" {
		if depth++; depth > 4 || (depth > 1 && w.chance(20*depth)) {
			symbol += "0"
		}
	}
	alternatives := strings.Split(strings.Join(strings.Fields(w.grammar[symbol]), " "), " ¦ ")
	text := symbolPattern.ReplaceAllStringFunc(pick(w.testCase, alternatives...), func(name string) string {
		return w.expand(strings.Trim(name, "«»"), depth)
	})
	return strings.ReplaceAll(text, "¶", "\n")
}

// In both grammars B is a Boolean, S a string, N a number and L a list.

var groovyGrammar = grammar{
	"FILTER": `«B» ¦ «B» ¦ «B» ¦ return «B»; ¦ «B» // a comment ¦ /* a comment */ «B»¶ ¦ «B»¶&& «B» ¦ «B» ||¶«B» ¦ «ANY» ¦
		if («ANY») { return «B» } else { return «B» } ¦ if («ANY») «B»; else «B» ¦ if («B») return «B»¶«B» ¦
		if («B») {¶«B»¶}¶else if («B») {¶«B»¶} else {¶«B»¶} ¦ if («B») «B» ¦
		def a = «ANY»; def b = «ANY»¶a «COMPARE» b ¦ def r = «ROW»¶r?.«number» «COMPARE» «N» ¦
		boolean ok = «ANY»; if («B») { ok = «ANY» }; ok ¦ def a¶if («B») { def b = «N»; a = b }¶a «COMPARE» «N»`,
	// The last alternatives put the class and the string of any value in the topic.
	"ROUTER": `«S» ¦ «B» ? 'yes' : null ¦ "t_${«N»}".toString() ¦ if («B») { 'a' } else if («B») return topic + '.b' ¦
		def m = «S» =~ /(\w)(\d)?/¶m ? 't' + m[0][1] + m[0][2] : 'none' ¦
		def r = «N»¶«SHOW» ¦ def r = «N»¶«SHOW» ¦ def r = «N»¶«SHOW» ¦ def r = «N»¶«SHOW» ¦ def r = «N»¶«SHOW» ¦
		def r = «S»¶«SHOW» ¦ def r = «S»¶«SHOW» ¦ def r = «S»¶«SHOW» ¦ def r = «S»¶«SHOW» ¦ def r = «L»¶«SHOW» ¦
		def r = «ANY»¶«SHOW» ¦ def r = «ANY»¶«SHOW» ¦ def r = [«B», «B», «B»]¶«SHOW» ¦ def r = «ANY»; r += «ANY»¶«SHOW» ¦
		«DECLARED» r = «ANY»¶«SHOW» ¦ «DECLARED» r = «N»¶«SHOW»`,
	"SHOW": `def t = "$r"; def c = [r instanceof Short, r instanceof Integer, r instanceof Long, r instanceof Float,
		r instanceof Double, r instanceof BigDecimal, r instanceof String, r instanceof GString].indexOf(true)¶
		('c' + c + '.' + t.size() + '.' + t.replace('+', 'P')).replaceAll(/[^\w.-]/, '_').take(200)`,
	"DECLARED": `String ¦ int ¦ long ¦ Integer ¦ Long ¦ boolean ¦ Boolean ¦ final ¦ var`,

	"ROW":           `(value.after ?: value.before) ¦ (value.after ?: value.before) ¦ (value.before ?: value['after']) ¦ value.after ¦ value?.getStruct('after')`,
	"UNWRAPPED_ROW": `value`,
	"OLD":           `value.before`,
	"UNWRAPPED_OLD": `key`,
	"META": `value.op ¦ value.source.table ¦ value.source.snapshot ¦ value.source.getString('snapshot') ¦ value.get('op') ¦
		value.source.gtid ¦ valueSchema?.name() ¦ value.after?.schema()?.name ¦ "$value.source.db.x" ¦ "$value.op-$topic" ¦
		header['__debezium.context.taskId']?.value`,
	"UNWRAPPED_META": `header.__op.value ¦ header['__table']?.value ¦ header.get('__op').schema.name() ¦ header.none?.value ¦
		valueSchema.field('«time»').schema().name() ¦ keySchema?.name()`,
	"ANY": `«B» ¦ «S» ¦ «S» ¦ «N» ¦ «N» ¦ «L» ¦ «ANY0» ¦ «ANY0» ¦ («ANY» ?: «ANY») ¦ («B» ? «ANY» : «ANY») ¦ «L»[«INDEX»] ¦ «L».first() ¦ «L».last()`,
	"ANY0": `null ¦ «S0» ¦ «N0» ¦ true ¦ «ROW»?.«other» ¦ «ROW»?.«other» ¦ «ROW»?.«time» ¦ «ROW»?.getWithoutDefault('«time»') ¦ key ¦ «ROW» ¦
		«ROW»?.«place»?.x ¦ «ROW»?.«place»?.wkb ¦ «ROW»?.«place»?.get('srid')`,

	"B": `«N» «COMPARE» «N» ¦ «N» «COMPARE» «N» ¦ «S» «COMPARE» «S» ¦ «ANY» «EQUAL» «ANY» ¦ «ANY» «COMPARE» «ANY» ¦ «B0» ¦ «B0» ¦
		«B» && «B» ¦ «B» || «B» ¦ «ANY» && «ANY» ¦ («ANY» || «ANY») ¦ !«ANY» ¦ !(«B») ¦ («B») ¦ «B» ? «B» : «B» ¦
		«ANY» «IN» «L» ¦ «N» «IN» [«N0», «INT», «INT»] ¦ «N» «IN» «RANGE» ¦ («RANGE»).contains(«N») ¦ «S» in «S» ¦ «L».contains(«ANY») ¦
		«L».contains(«S») ¦ «L» == «L» ¦ «L».equals(«L») ¦ «L».isEmpty() ¦ «ANY0».equals(«ANY0») ¦ «N0».equals(«N») ¦
		«SR».equals(«S») ¦ «SR»«DOT»equalsIgnoreCase(«S») ¦ «SR»«DOT»startsWith(«S») ¦ «SR»«DOT»endsWith(«S») ¦ «SR»«DOT»contains(«S») ¦
		«SR»«DOT»«TEST»() ¦ «DIGITS»«DOT»«TEST»() ¦ «SR»«DOT»matches(«REGEX») ¦ «ANY» ==~ «REGEX» ¦ («S» =~ «REGEX»).find() ¦ («S» =~ «REGEX»).matches() ¦
		!(«ANY» =~ «REGEX») ¦ («S» =~ «REGEX» ? true : false) ¦ «ANY» instanceof «CLASS» ¦ «ANY» !instanceof «CLASS» ¦
		(«ANY» as boolean) ¦ («ANY» as Boolean) ¦ «ANY» === null`,
	"B0": `true ¦ «ROW» «EQUAL» «OLD» ¦ «ROW»?.«other» «EQUAL» «OLD»?.«same» ¦ «ROW»?.«time» «COMPARE» «OLD»?.«same» ¦
		«ROW»?.«number» «COMPARE» «OLD»?.«same» ¦ «ROW»?.«text».equals(«OLD»?.«same») ¦ «ANY0» «EQUAL» null ¦ «N0» «COMPARE» «N0» ¦
		«S0» «EQUAL» «S0» ¦ «META» in ['c', 'u', 'false'] ¦ valueSchema?.field('id') != null ¦ header.containsKey('__op') ¦
		'__op' in header ¦ «ROW».schema().field('«number»').schema().isOptional() ¦ keySchema «EQUAL» valueSchema`,
	"COMPARE": `== ¦ != ¦ < ¦ <= ¦ > ¦ >=`,
	"EQUAL":   `== ¦ !=`,
	"IN":      `in ¦ in ¦ !in`,
	"DOT":     `. ¦ ?. ¦ ?.`,
	"TEST":    `isEmpty ¦ isBlank ¦ isInteger ¦ isLong ¦ isNumber ¦ toBoolean`,
	"RANGE":   `«INT»..«INT» ¦ «INT»..<«INT» ¦ 0L..«INT» ¦ «INT»..<7L ¦ 1..10`,
	"REGEX":   `/\d+/ ¦ 'a.*' ¦ /(?i)a|true\s/ ¦ /^.$/ ¦ "\\." ¦ /[a-z]+/ ¦ /(?!p).*/ ¦ /\s/ ¦ ',' ¦ /n\/?u/ ¦ /(-)|:/`,
	"CLASS": `String ¦ GString ¦ CharSequence ¦ Number ¦ Short ¦ Integer ¦ Long ¦ BigDecimal ¦ BigInteger ¦ Float ¦ Double ¦ Boolean ¦
		Date ¦ List ¦ Map ¦ java.nio.ByteBuffer ¦ org.apache.kafka.connect.data.Struct`,

	"S": `«S» + «S» ¦ «S» + «ANY» ¦ «N0» + «S» ¦ («S» ?: «S») ¦ («S0» - «S») ¦ («S0» * «INDEX») ¦ "${«ANY»}" ¦ "a${«N»}-${«S»}" ¦
		(«ANY» as String) ¦ «ANY0».toString() ¦ «N0»?.toString() ¦ «SR»«DOT»toUpperCase() ¦ «SR»«DOT»toLowerCase() ¦ «SR»«DOT»trim() ¦
		«SR»«DOT»substring(«INDEX») ¦ «SR»«DOT»substring(«INDEX», «INDEX») ¦ «SR»«DOT»take(«INDEX») ¦ «SR»«DOT»drop(«INDEX») ¦
		«SR»[«INDEX»] ¦ «SR»[«INDEX»..«INDEX»] ¦ «SR»[«INDEX»..<«INDEX»] ¦ «SR»«DOT»replace(«S», «S0») ¦
		«SR»«DOT»replaceAll(«REGEX», '<$0>') ¦ «SR»«DOT»replaceFirst(«REGEX», '') ¦ «L».join(«STRING») ¦ «S0»`,
	"S0": `«STRING» ¦ «STRING» ¦ «ROW»?.«text» ¦ «ROW»?.«text» ¦ «ROW».«text» ¦ «ROW»?.get('«text»') ¦ «ROW»?['«text»'] ¦
		«ROW»?.getString('«text»') ¦ «ROW»?.getWithoutDefault("«text»") ¦ «META» ¦ topic`,
	"SR":     `«S0» ¦ «S0» ¦ «S0» ¦ («S» ?: 'x') ¦ "${«S»}"`,
	"DIGITS": `«ROW»?.«digits»`,
	"STRING": `'' ¦ 'a' ¦ "A" ¦ '5' ¦ ' ' ¦ 'paid' ¦ 'dflt' ¦ 'true' ¦ '.' ¦ 'ß' ¦ 'äSSi\u0307ς' ¦ '😀b' ¦ '\ud83d' ¦ '\ude00' ¦ '\uff21' ¦
		'a,b' ¦ "\$\t" ¦ /x\.y/ ¦ '1e-2' ¦ '\u2003'`,

	"N": `«N» «ARITHMETIC» «N» ¦ «N» «ARITHMETIC» «N» ¦ «N0» «ARITHMETIC» «N0» ¦ («N» «ARITHMETIC» «N») ¦ («N0» / «N0») ¦ («N0» % «N0») ¦ -«N0» ¦ -(«N») ¦
		(«N» ?: «N») ¦ («B0» ? «NUMBER» : «N») ¦ ((«N0» as «TYPE») ?: «NUMBER») ¦
		 («N» as «TYPE») ¦ («N0» as «TYPE») ¦ («DIGITS» as «TYPE») ¦ «DIGITS»«DOT»«CONVERT»() ¦ «N0»«DOT»«CONVERT»() ¦ «N0»«DOT»abs() ¦
		«N0»«DOT»intValue() ¦ «N0»«DOT»longValue() ¦ «N0»«DOT»doubleValue() ¦ «N0»«DOT»intdiv(«INT») ¦ «SR»«DOT»size() ¦ «SR»«DOT»length() ¦ «L».size() ¦
		«SR»«DOT»indexOf(«S») ¦ «SR»«DOT»indexOf(«STRING», «INDEX») ¦ «SR»«DOT»lastIndexOf(«S») ¦ «L».indexOf(«ANY0») ¦
		«SR».split(«REGEX»).length ¦ «ROW»?.«time»?.time ¦ «ROW»?.«other»?.size() ¦ «N0»`,
	"N0": `«INT» ¦ «NUMBER» ¦ «NUMBER» ¦ «ROW»?.«number» ¦ «ROW»?.«number» ¦ «ROW».«number» ¦ «ROW».get('«number»') ¦
		(«ROW»?.getWithoutDefault('«number»') ?: 3) ¦ «ROW»?.getInt32('id') ¦ (key?.id ?: 1)`,
	"ARITHMETIC": `+ ¦ - ¦ * ¦ / ¦ %`,
	"TYPE":       `int ¦ long ¦ short ¦ byte ¦ double ¦ float ¦ Integer ¦ Long ¦ Short ¦ Double ¦ Float ¦ BigDecimal`,
	"CONVERT":    `toInteger ¦ toLong ¦ toDouble ¦ toBigDecimal`,
	"INDEX":      `0 ¦ 0 ¦ 1 ¦ 1 ¦ 2 ¦ 5 ¦ -1 ¦ -2`,
	"INT":        `0 ¦ 1 ¦ 2 ¦ 3 ¦ 5 ¦ 7 ¦ 65 ¦ 300 ¦ -1 ¦ -7`,
	"NUMBER": `5L ¦ 011 ¦ 0x7f ¦ 1_000 ¦ 2147483647 ¦ -2147483648 ¦ 5000000000 ¦ 18446744073709551615 ¦ 5G ¦ 12.50 ¦ 12.5 ¦ 0.1 ¦ 5.0 ¦ 0.00 ¦
		-0.75 ¦ 1e3 ¦ 2.5e-8 ¦ 0.1f ¦ 0.1d ¦ 5d ¦ 0d ¦ -0.5D ¦ 0f`,

	"L":  `«L0» ¦ [«ANY», «ANY»] ¦ [«S», «S», «S»,] ¦ [«N», «N»] ¦ ([«ANY»] + [«ANY»]) ¦ «SR».split(«REGEX», «INDEX») ¦ «SR».tokenize(«STRING»)`,
	"L0": `[] ¦ [«S0», «S0»] ¦ [«N0», «INT», null] ¦ «SR».split(«REGEX») ¦ «SR».tokenize() ¦ topic.split(/\./)`,
}

// javaScriptGrammar avoids (a ?? b) && c, which GraalJS 22 rejects by mistake.
var javaScriptGrammar = grammar{
	"FILTER": `«B» ¦ «B» ¦ «B»; ¦ «B» // a comment ¦ «B»¶&& «B» ¦ «ANY» ¦ !!(«ANY»)`,
	"ROUTER": `«S» ¦ «B» ? 'yes' : null ¦ («ROW» && «ROW».«text») || 'none' ¦ 't' + («B») + («B») + («B») ¦ 't' + («N») ¦ 't' + («N») ¦
		('t' + («N»)).split('+')[0] ¦ ('t' + («ANY»)).split(' ')[0] ¦ 't' + («S») ¦ 't' + («S»)?.length`,

	"ROW":            `(value.after || value.before) ¦ (value.after ?? value['before']) ¦ value.after`,
	"UNWRAPPED_ROW":  `value`,
	"OLD":            `value.before`,
	"UNWRAPPED_OLD":  `key`,
	"META":           `value.op ¦ value.source.table ¦ value.source.snapshot ¦ valueSchema?.name() ¦ value.transaction?.id.length`,
	"UNWRAPPED_META": `header.__op.value ¦ header['__table']?.value ¦ header.none?.value ¦ keySchema?.name()`,
	"ANY":            `«B» ¦ «S» ¦ «N» ¦ «ANY0» ¦ «ANY0» ¦ («ANY» || «ANY») ¦ («ANY» && «ANY») ¦ [«ANY0» ?? «ANY0»][0] ¦ («ANY» ? «ANY» : «ANY») ¦ «L»[«INDEX»]`,
	"ANY0": `null ¦ undefined ¦ «S0» ¦ «S0» ¦ «N0» ¦ «N0» ¦ true ¦ false ¦ «ROW»?.«other» ¦ «ROW»?.«time» ¦ «ROW»?.missing ¦ «ROW»?.«place»?.x ¦
		«ROW»?.«number»?.length`,

	"B": `«N» «COMPARE» «N» ¦ «S» «COMPARE» «S» ¦ «N» «COMPARE» «S» ¦ «ANY» «COMPARE» «ANY» ¦ «ANY» «COMPARE» «ANY» ¦ «B» && «B» ¦ «B» || «B» ¦ !«ANY» ¦
		(«B») ¦ «L».includes(«ANY») ¦ «SR»«DOT»includes(«ANY0») ¦ «SR»«DOT»startsWith(«S») ¦ «SR»«DOT»endsWith(«S») ¦ «B0»`,
	"B0": `«ANY0» «COMPARE» «ANY0» ¦ «N0» «COMPARE» «N0» ¦ «ROW»?.«digits» «COMPARE» «N0» ¦ «ROW»?.«number» «COMPARE» «OLD»?.«same» ¦ «OLD» == null ¦
		value !== null ¦ valueSchema?.field('id') != null ¦ «ROW»?.«other» != null`,
	"COMPARE": `== ¦ != ¦ == ¦ === ¦ !== ¦ < ¦ <= ¦ > ¦ >=`,
	"DOT":     groovyGrammar["DOT"],

	"S": "`a${«ANY»}` ¦ " + `«S» + «ANY» ¦ «N0» + «S» ¦ «SR»«DOT»toUpperCase() ¦ «SR»«DOT»toLowerCase() ¦ «SR»«DOT»trim() ¦ («N»)?.toString() ¦
		«SR»«DOT»substring(«N0») ¦ «SR»«DOT»substring(«INDEX», «ANY0») ¦ «SR»«DOT»slice(«INDEX») ¦ «SR»«DOT»slice(«INDEX», «INDEX») ¦ «SR»[«INDEX»] ¦ «S0»`,
	"S0":     `«STRING» ¦ «STRING» ¦ «ROW»?.«text» ¦ «ROW».«text» ¦ «ROW»['«text»'] ¦ «META» ¦ topic`,
	"SR":     `«S0» ¦ «S0» ¦ («S»)`,
	"STRING": `'' ¦ 'a' ¦ "A" ¦ '5' ¦ ' 5\n' ¦ '12.50' ¦ 'paid' ¦ 'true' ¦ '.' ¦ 'ß' ¦ '😀b' ¦ '\ud83d' ¦ '\uff21' ¦ "${a}" ¦ '0b11' ¦ '-Infinity' ¦ '\ufeff'`,

	"N": `«N» «ARITHMETIC» «N» ¦ («N» «ARITHMETIC» «N») ¦ («ANY0» «ARITHMETIC» «ANY0») ¦ -(«ANY») ¦ «SR»«DOT»length ¦ «L».length ¦ «SR»«DOT»indexOf(«S») ¦
		«L».indexOf(«ANY0») ¦ «N0»`,
	"N0":         `«INT» ¦ «NUMBER» ¦ «ROW»?.«number» ¦ «ROW»?.«number» ¦ «ROW».«number» ¦ key?.id`,
	"ARITHMETIC": groovyGrammar["ARITHMETIC"],
	"INDEX":      groovyGrammar["INDEX"],
	"INT":        groovyGrammar["INT"],
	"NUMBER":     `011 ¦ 0x7f ¦ 2147483647 ¦ 5000000000 ¦ 9223372036854775807 ¦ 12.50 ¦ 0.1 ¦ -0.75 ¦ 1e21 ¦ 2.5e-8 ¦ .5`,

	"L": `[«ANY0», «ANY0»] ¦ [«S0», «S0»] ¦ [«N0», «INT», null] ¦ «SR».split('.')`,
}
