package configfile

import (
	"bytes"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf16"
	"unicode/utf8"

	"cdcd/connector/property"
	"cdcd/internal/base/redact"
	"cdcd/textfile"
)

// connectorClassLine matches the connector.class line, which identifies a Java properties file.
var connectorClassLine = regexp.MustCompile(`(?m)^[ \t\f]*((debezium\.source\.)?connector\.class|DEBEZIUM_SOURCE_CONNECTOR_CLASS)[ \t\f]*=`)

const removeQuotes = "remove the quotation marks around values: a Java properties file treats them as part of the value"

// addProperties adds the connector that a properties file defines, if any.
func (f *file) addProperties(entries []entry) {
	props := entryMap(entries)
	if props["connector.class"] == "" && slices.ContainsFunc(entries, identifiesServer) {
		f.addServer(entries)
		return
	}
	if !isConnector(props) {
		return
	}
	if strings.HasPrefix(props["connector.class"], `"`) {
		f.addError("", errors.New(removeQuotes))
		return
	}
	name, named := props["name"]
	if !named {
		name = f.defaultName()
	}
	f.add(name, props)
	f.found[len(f.found)-1].Repeated = repeatedNames(entries)
}

// readProperties skips the lines that may be the rest of a wrapped password, because a warning about an
// unknown property would quote them.
func (f *file) readProperties(text []byte) error {
	entries, err := parseProperties(text)
	if err != nil {
		return err
	}
	var warnings []string
	for _, e := range entries {
		if e.fragment {
			warnings = append(warnings, fmt.Sprintf("line %d is not a property and has no effect; write name=value on one line", e.line))
		}
	}
	f.addProperties(withoutFragments(entries))
	for i := range f.found {
		f.found[i].Warnings = append(f.found[i].Warnings, warnings...)
	}
	return nil
}

// fragmentLine matches a word without a separator, or padded Base64.
var fragmentLine = regexp.MustCompile(`^([^=:\s]+|[A-Za-z0-9+/]+==|[A-Za-z0-9+/]{19,}=)\s*$`)

// propertyLike matches the names that validation must see, including a misspelt list or mask.
var propertyLike = regexp.MustCompile(`^%?[a-zA-Z-]+\.[a-zA-Z]|\.(type|selector)$|^[A-Z]+(_[A-Z]+)+$|^(?i:column|table|database|transform|debezium|quarkus)`)

// isFragment reports whether a line with an unknown name may be the rest of a secret. Two of three signs
// suffice: it follows a secret, it has no value, and its name is unlike that of a property or variable.
func isFragment(text []byte, line, name string, earlier []entry) bool {
	followsSecret, noValue := len(earlier) > 0 && isSecret(earlier[len(earlier)-1].name), fragmentLine.MatchString(line)
	alias, _, _ := strings.Cut(name, ".")
	switch {
	case (!followsSecret && !noValue) || property.Known(strings.TrimPrefix(name, sourcePrefix)):
		return false
	case noValue:
		return followsSecret || !propertyLike.MatchString(name)
	}
	return !propertyLike.MatchString(name) && !bytes.Contains(text, []byte("${"+name)) && !bytes.Contains(text, []byte(alias+".type"))
}

func isSecret(name string) bool {
	return redact.IsSecret(name) && property.Known(strings.TrimPrefix(name, sourcePrefix))
}

func withoutFragments(entries []entry) []entry {
	return slices.DeleteFunc(entries, func(e entry) bool { return e.fragment })
}

// ReadProperties reads a Java properties file. The last value of a repeated name is used.
func ReadProperties(path string) (property.Map, error) {
	text, err := textfile.Read(path)
	if err != nil {
		return nil, err
	}
	entries, err := parseProperties(text)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return entryMap(withoutFragments(entries)), nil
}

func entryMap(entries []entry) property.Map {
	props := property.Map{}
	for _, e := range entries {
		props[e.name] = e.value
	}
	return props
}

// entry is one property of a Java properties file.
type entry struct {
	name, value string
	line        int
	fragment    bool // see isFragment
}

// repeatedNames returns the sorted names that occur more than once, with salts masked.
func repeatedNames(entries []entry) (repeated []string) {
	seen := map[string]bool{}
	for _, e := range entries {
		if seen[e.name] {
			repeated = append(repeated, publicName(e.name))
		}
		seen[e.name] = true
	}
	return removeDuplicates(repeated)
}

// removeDuplicates sorts list in place, and returns its distinct items.
func removeDuplicates(list []string) []string {
	slices.Sort(list)
	return slices.Compact(list)
}

// publicName is like [property.PublicName] for a name that may have a prefix.
func publicName(name string) string {
	start := max(0, strings.Index(name, "column.mask"))
	return name[:start] + property.PublicName(name[start:])
}

// parseProperties parses a Java properties file. Unlike java.util.Properties, it reads UTF-8,
// which most editors write. It falls back to Latin-1 if the text is not valid UTF-8.
func parseProperties(text []byte) (entries []entry, err error) {
	if !utf8.Valid(text) {
		if text, err = decodeLatin1(text); err != nil {
			return nil, err
		}
	}
	lines := strings.Split(strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(string(text)), "\n")
	for i := 0; i < len(lines); i++ {
		line, first := strings.TrimLeft(lines[i], " \t\f"), i+1
		if line == "" || line[0] == '#' || line[0] == '!' {
			continue
		}
		var joined strings.Builder
		for hasContinuation(line) {
			joined.WriteString(line[:len(line)-1])
			if i, line = i+1, ""; i < len(lines) {
				line = strings.TrimLeft(lines[i], " \t\f")
			}
			if name, value := splitProperty(line); value != "" && isSecret(name) {
				return nil, fmt.Errorf("line %d: a backslash joins the next line's secret to this property; remove it", i)
			}
		}
		name, value := splitProperty(joined.String() + line)
		name, err1 := unescape(name)
		value, err2 := unescape(value)
		if errors.Join(err1, err2) != nil {
			return nil, fmt.Errorf(`line %d: \u requires four hexadecimal digits; write a literal backslash as \\`, first)
		}
		if err := redact.CheckJoined(property.Map{name: value}); err != nil {
			return nil, fmt.Errorf("line %d: %w", first, err)
		}
		entries = append(entries, entry{name, value, first, isFragment(text, joined.String()+line, name, entries)})
	}
	return entries, nil
}

// decodeLatin1 converts Latin-1, which Java tools write, to UTF-8. It rejects the bytes 0x80 to
// 0x9f, which indicate another code page.
func decodeLatin1(text []byte) ([]byte, error) {
	var out []byte
	for _, b := range text {
		if b >= 0x80 && b < 0xa0 {
			return nil, textfile.Check(text)
		}
		out = utf8.AppendRune(out, rune(b))
	}
	return out, nil
}

// hasContinuation reports whether a line ends in an unescaped backslash.
func hasContinuation(line string) bool {
	return (len(line)-len(strings.TrimRight(line, `\`)))%2 == 1
}

// splitProperty splits a line at the first unescaped =, : or whitespace.
func splitProperty(line string) (name, value string) {
	end := len(line)
	for i := 0; i < len(line); i++ {
		if line[i] == '\\' {
			i++
		} else if strings.IndexByte("=: \t\f", line[i]) >= 0 {
			end = i
			break
		}
	}
	value = strings.TrimLeft(line[end:], " \t\f")
	if value != "" && (value[0] == '=' || value[0] == ':') {
		value = strings.TrimLeft(value[1:], " \t\f")
	}
	return line[:end], value
}

// unescape decodes \t, \n, \r, \f and \uXXXX. It drops the backslash before any other
// character.
func unescape(text string) (string, error) {
	if !strings.Contains(text, `\`) {
		return text, nil
	}
	var out []uint16 // UTF-16, because a surrogate pair is written as two escapes
	for i := 0; i < len(text); {
		r, size := utf8.DecodeRuneInString(text[i:])
		i += size
		if r != '\\' || i == len(text) {
			if r != '\\' {
				out = utf16.AppendRune(out, r)
			}
			continue
		}
		r, size = utf8.DecodeRuneInString(text[i:])
		i += size
		if r == 'u' {
			unit, err := strconv.ParseUint(text[i:min(i+4, len(text))], 16, 16)
			if err != nil || i+4 > len(text) {
				return "", errors.New("malformed")
			}
			out, i = append(out, uint16(unit)), i+4
			continue
		}
		if at := strings.IndexRune("tnrf", r); at >= 0 {
			r = rune("\t\n\r\f"[at])
		}
		out = utf16.AppendRune(out, r)
	}
	return string(utf16.Decode(out)), nil
}
