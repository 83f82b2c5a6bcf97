package expression

import (
	"bytes"
	"cmp"

	"cdcd/internal/base/java"
	"cdcd/sink/shape"
)

// method describes a method that expressions can call. The receiver's type is unknown at parse
// time, so the apply function checks it. Methods that take a regular expression are defined in
// [parser.resolveRegexpMethod] instead.
type method struct {
	name                       string
	languages                  Language
	minArguments, maxArguments int
	apply                      function // args[0] is the receiver
}

// javaStructs is the set of languages in which an expression can call the Java methods of a
// Kafka Connect Struct.
const javaStructs = Groovy | JavaScript

var methods = []method{
	{"equals", Groovy, 1, 1, equalsMethod},
	{"toString", Groovy, 0, 0, toStringMethod},

	// Methods of strings, lists and headers.
	{"size", Groovy, 0, 0, sizeMethod},
	{"isEmpty", Groovy, 0, 0, isEmptyMethod},
	{"contains", Groovy, 1, 1, containsMethod},
	{"indexOf", Groovy, 1, 2, indexOfMethod},
	{"first", Groovy, 0, 0, endItem(0)},
	{"last", Groovy, 0, 0, endItem(-1)},
	{"join", Groovy, 1, 1, joinMethod},
	{"containsKey", Groovy, 1, 1, containsKeyMethod},

	// Methods of strings.
	{"length", Groovy, 0, 0, onText(sizeMethod)},
	{"isBlank", Groovy, 0, 0, onText(isBlankMethod)},
	{"startsWith", Groovy, 1, 1, onTexts(searchMethod(bytes.HasPrefix))},
	{"endsWith", Groovy, 1, 1, onTexts(searchMethod(bytes.HasSuffix))},
	{"equalsIgnoreCase", Groovy, 1, 1, onText(equalsIgnoreCaseMethod)},
	{"lastIndexOf", Groovy, 1, 1, lastIndexOfMethod},
	{"toLowerCase", anyLanguage, 0, 0, onText(caseMethod(false))},
	{"toUpperCase", anyLanguage, 0, 0, onText(caseMethod(true))},
	{"trim", Groovy, 0, 0, onText(trimMethod)},
	{"substring", Groovy, 1, 2, onText(substringMethod)},
	{"take", Groovy, 1, 1, cutMethod(true)},
	{"drop", Groovy, 1, 1, cutMethod(false)},
	{"replace", Groovy, 2, 2, onTexts(replaceLiteralMethod)},
	{"tokenize", Groovy, 0, 1, onTexts(tokenizeMethod)},
	{"isInteger", Groovy, 0, 0, isNumberMethod(classInteger)},
	{"isLong", Groovy, 0, 0, isNumberMethod(classLong)},
	{"isNumber", Groovy, 0, 0, isNumberMethod(classBigDecimal)},
	{"toBoolean", Groovy, 0, 0, toBooleanMethod},

	// Methods of numbers and dates.
	{"toInteger", Groovy, 0, 0, toNumber(classInteger)},
	{"toLong", Groovy, 0, 0, toNumber(classLong)},
	{"toDouble", Groovy, 0, 0, toNumber(classDouble)},
	{"toBigDecimal", Groovy, 0, 0, toNumber(classBigDecimal)},
	{"intValue", Groovy, 0, 0, numberValue(classInteger)},
	{"longValue", Groovy, 0, 0, numberValue(classLong)},
	{"doubleValue", Groovy, 0, 0, numberValue(classDouble)},
	{"abs", Groovy, 0, 0, absMethod},
	{"intdiv", Groovy, 1, 1, intdivMethod},
	{"getTime", Groovy, 0, 0, getTimeMethod},
	{"matches", Groovy, 0, 0, matcherMatches},

	// Methods of structs and schemas.
	{"get", javaStructs, 1, 1, getMethod},
	{"getWithoutDefault", javaStructs, 1, 1, getWithoutDefaultMethod},
	{"getInt8", javaStructs, 1, 1, typedGetter(shape.Int8)},
	{"getInt16", javaStructs, 1, 1, typedGetter(shape.Int16)},
	{"getInt32", javaStructs, 1, 1, typedGetter(shape.Int32)},
	{"getInt64", javaStructs, 1, 1, typedGetter(shape.Int64)},
	{"getFloat32", javaStructs, 1, 1, typedGetter(shape.Float32)},
	{"getFloat64", javaStructs, 1, 1, typedGetter(shape.Float64)},
	{"getBoolean", javaStructs, 1, 1, typedGetter(shape.Boolean)},
	{"getString", javaStructs, 1, 1, typedGetter(shape.String)},
	{"getArray", javaStructs, 1, 1, typedGetter(shape.Array)},
	{"getStruct", javaStructs, 1, 1, typedGetter(shape.Struct)},
	{"schema", javaStructs, 0, 0, schemaGetter("schema")},
	{"name", anyLanguage, 0, 0, schemaGetter("name")},
	{"version", anyLanguage, 0, 0, schemaGetter("version")},
	{"isOptional", anyLanguage, 0, 0, schemaGetter("optional")},
	{"field", anyLanguage, 1, 1, schemaField},

	// JavaScript methods.
	{"toString", anyJavaScript, 0, 0, jsToString},
	{"includes", anyJavaScript, 1, 1, jsIncludes},
	{"indexOf", anyJavaScript, 1, 1, jsIndexOf},
	{"startsWith", anyJavaScript, 1, 1, jsOnStrings(searchMethod(bytes.HasPrefix))},
	{"endsWith", anyJavaScript, 1, 1, jsOnStrings(searchMethod(bytes.HasSuffix))},
	{"trim", anyJavaScript, 0, 0, onText(jsTrim)},
	{"substring", anyJavaScript, 1, 2, jsSubstring(false)},
	{"slice", anyJavaScript, 1, 2, jsSubstring(true)},
	{"split", anyJavaScript, 1, 1, onText(jsSplit)},
}

// call invokes the method on args[0]. A null receiver is an error, except for Groovy's equals()
// and toString().
func (m method) call(f *frame, args []value) (value, error) {
	if args[0].isNull() && (m.languages != Groovy || (m.name != "equals" && m.name != "toString")) {
		return value{}, errNullReceiver
	}
	if err := f.chargeWork(len(args[0].bytes)); err != nil {
		return value{}, err
	}
	return m.apply(f, args)
}

// onText wraps a method so that it fails unless its receiver is a string.
func onText(apply function) function {
	return func(f *frame, args []value) (value, error) {
		switch v := &args[0]; {
		case v.isText():
			return apply(f, args)
		case v.isNull():
			return value{}, errNullReceiver
		case v.isSequence():
			return value{}, unsupportedFor(*v)
		}
		return value{}, undefinedFor(args[0])
	}
}

// onTexts wraps a method so that it fails unless its receiver and all its arguments are
// strings.
func onTexts(apply function) function {
	return onText(func(f *frame, args []value) (value, error) {
		for i := range args {
			if args[i].isNull() {
				return value{}, errNullOperand
			}
			if !args[i].isText() {
				return value{}, unsupportedFor(args...)
			}
		}
		return apply(f, args)
	})
}

// equalsMethod implements equals(). It follows Java's Object.equals, except that two lists are
// compared with Groovy's ==.
func equalsMethod(f *frame, args []value) (value, error) {
	a, b := &args[0], &args[1]
	equal := f.javaEquals
	switch {
	case a.class == classList && b.class == classList:
		equal = f.equal
	case a.isSequence() && b.isSequence():
		return value{}, unsupportedFor(args...)
	}
	result, err := equal(a, b)
	return booleanValue(result), err
}

func sizeMethod(_ *frame, args []value) (value, error) {
	switch v := &args[0]; {
	case v.isText():
		return intValue(java.StringLength(v.bytes)), nil
	case v.isSequence():
		return intValue(v.length()), nil
	case v.class == classHeaders:
		return intValue(len(refOf[Record](v).Headers)), nil
	case v.class == classMap || v.class == classRange || v.class == classMatcher:
		return value{}, unsupportedFor(*v)
	}
	return value{}, undefinedFor(args...)
}

func isEmptyMethod(_ *frame, args []value) (value, error) {
	switch v := &args[0]; v.class {
	case classString, classGString, classList, classRange, classMap, classHeaders:
		return booleanValue(!groovyTruth(v)), nil
	}
	return value{}, undefinedFor(args...)
}

func searchMethod(find func(s, part []byte) bool) function {
	return func(_ *frame, args []value) (value, error) {
		return booleanValue(find(prepareSearch(args[0].bytes, args[1].bytes))), nil
	}
}

var containsText = onTexts(searchMethod(bytes.Contains))

func containsMethod(f *frame, args []value) (value, error) {
	switch args[0].class {
	case classList, classRange:
		found, err := f.isIn(&args[1], &args[0])
		return booleanValue(found), err
	case classStringArray:
		i, err := f.indexOfItem(&args[0], &args[1], (*frame).equal)
		return booleanValue(i >= 0), err
	}
	return containsText(f, args)
}

func indexOfMethod(f *frame, args []value) (value, error) {
	v, part := &args[0], &args[1]
	switch {
	case v.class == classList && len(args) == 2:
		i, err := f.indexOfItem(v, part, (*frame).javaEquals)
		return intValue(i), err
	case !v.isText() || !part.isText():
	case len(args) == 2:
		return intValue(indexOf(v.bytes, part.bytes, 0)), nil
	case args[2].isInt():
		return intValue(indexOf(v.bytes, part.bytes, int(args[2].num))), nil
	}
	return value{}, unsupportedFor(args...)
}

func lastIndexOfMethod(_ *frame, args []value) (value, error) {
	if !args[0].isText() || !args[1].isText() {
		return value{}, unsupportedFor(args...)
	}
	s, part := prepareSearch(args[0].bytes, args[1].bytes)
	if i := bytes.LastIndex(s, part); i >= 0 {
		return intValue(java.StringLength(s[:i])), nil
	}
	return intValue(-1), nil
}

// endItem implements first() if index is 0, and last() if it is -1.
func endItem(index int64) function {
	return func(_ *frame, args []value) (value, error) {
		if args[0].class != classList && args[0].class != classStringArray {
			return value{}, unsupportedFor(args...)
		}
		if i, ok := normalizeIndex(index, len(args[0].items)); ok {
			return args[0].items[i], nil
		}
		return value{}, errOutOfRange
	}
}

func joinMethod(f *frame, args []value) (value, error) {
	if !args[0].isSequence() || !args[1].isText() {
		return value{}, unsupportedFor(args...)
	}
	s, err := f.appendItems(nil, &args[0], args[1].bytes)
	return stringValue(s), err
}

func containsKeyMethod(f *frame, args []value) (value, error) {
	if args[0].class != classHeaders {
		return value{}, unsupportedFor(args...)
	}
	found, err := f.isIn(&args[1], &args[0])
	return booleanValue(found), err
}

func isBlankMethod(_ *frame, args []value) (value, error) {
	return booleanValue(len(bytes.TrimLeftFunc(args[0].bytes, isWhitespace)) == 0), nil
}

func equalsIgnoreCaseMethod(_ *frame, args []value) (value, error) {
	if !args[1].isText() && !args[1].isNull() {
		return value{}, undefinedFor(args...)
	}
	return booleanValue(args[1].isText() && equalIgnoringCase(args[0].bytes, args[1].bytes)), nil
}

func caseMethod(upper bool) function {
	return func(f *frame, args []value) (value, error) {
		if err := f.allocate(len(args[0].bytes)); err != nil {
			return value{}, err
		}
		return stringValue(changeCase(args[0].bytes, upper)), nil
	}
}

func trimMethod(_ *frame, args []value) (value, error) { return stringValue(trim(args[0].bytes)), nil }

func substringMethod(f *frame, args []value) (value, error) {
	s, last := args[0].bytes, &args[len(args)-1]
	switch {
	case !args[1].isInt() || !last.isInt():
		return value{}, undefinedFor(args...)
	case len(args) == 2:
		return f.substring(s, int(args[1].num), java.StringLength(s))
	}
	return f.substring(s, int(args[1].num), int(last.num))
}

// cutMethod implements Groovy's take() or drop().
func cutMethod(take bool) function {
	return func(f *frame, args []value) (value, error) {
		if !args[0].isText() || !args[1].isInt() {
			return value{}, unsupportedFor(args...)
		}
		length := java.StringLength(args[0].bytes)
		cut := min(max(int(args[1].num), 0), length)
		if take {
			return f.substring(args[0].bytes, 0, cut)
		}
		return f.substring(args[0].bytes, cut, length)
	}
}

func replaceLiteralMethod(f *frame, args []value) (value, error) {
	return f.replace(args[0].bytes, args[1].bytes, args[2].bytes, -1)
}

// tokenizeMethod splits at each of the delimiters, and omits empty parts.
// Source: java.util.StringTokenizer.
func tokenizeMethod(f *frame, args []value) (value, error) {
	s, delimiters := args[0].bytes, []byte(" \t\n\r\f")
	if len(args) > 1 {
		delimiters = args[1].bytes
	}
	if hasSurrogate(delimiters) {
		return value{}, unsupportedFor(args...)
	}
	var parts [][]byte
	for part := range bytes.FieldsFuncSeq(s, func(r rune) bool { return bytes.ContainsRune(delimiters, r) }) {
		if err := cmp.Or(f.allocate(valueSize/2), f.chargeWork(len(part)*len(delimiters))); err != nil {
			return value{}, err
		}
		parts = append(parts, part)
	}
	return makeStrings(f, classList, parts)
}

func getTimeMethod(_ *frame, args []value) (value, error) {
	if args[0].class != classDate {
		return value{}, undefinedFor(args...)
	}
	return integralValue(classLong, args[0].num), nil
}

func getMethod(f *frame, args []value) (value, error) {
	switch v, key := &args[0], &args[1]; {
	case v.class == classStruct && key.isText():
		return f.readField(v, key.bytes, true)
	case v.class == classHeaders && key.class == classString:
		return lookUpHeader(v, key.bytes), nil
	case v.class != classList || key.class != classInteger:
		return value{}, unsupportedFor(args...)
	case key.num < 0 || int(key.num) >= len(v.items):
		return value{}, errOutOfRange
	default:
		return v.items[key.num], nil
	}
}

func getWithoutDefaultMethod(f *frame, args []value) (value, error) {
	if args[0].class != classStruct || !args[1].isText() {
		return value{}, undefinedFor(args...)
	}
	return f.readField(&args[0], args[1].bytes, false)
}
