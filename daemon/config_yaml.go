package daemon

import (
	"errors"
	"fmt"
	"reflect"
	"strings"
	"unicode/utf8"

	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/lexer"
	"github.com/goccy/go-yaml/token"

	"cdcd/connector/configfile"
	"cdcd/textfile"
)

// kafkaProperties maps property names to values. In YAML a value is a string, or a list of
// strings, which are joined with commas.
type kafkaProperties map[string]string

// UnmarshalYAML reads a YAML mapping of property names to values.
func (p *kafkaProperties) UnmarshalYAML(unmarshal func(any) error) error {
	var values map[string]stringOrList
	if err := unmarshal(&values); err != nil {
		return err
	}
	*p = make(kafkaProperties, len(values))
	for name, value := range values {
		(*p)[name] = string(value)
	}
	return nil
}

type stringOrList string

// UnmarshalYAML reads a string or a list of strings.
func (t *stringOrList) UnmarshalYAML(unmarshal func(any) error) error {
	stringErr := unmarshal((*string)(t))
	// Decoding directly into a slice would make the YAML library panic if the value is tagged
	// as a list but is not one.
	var value any
	if stringErr == nil || unmarshal(&value) != nil {
		return stringErr
	}
	items, ok := value.([]any)
	if !ok {
		return stringErr
	}
	texts := make([]string, len(items))
	for i, item := range items {
		if texts[i], ok = item.(string); !ok {
			return stringErr
		}
	}
	*t = stringOrList(strings.Join(texts, ","))
	return nil
}

// connectorFiles is the connectors section of cdcd.yaml: the directory of the connector files
// and the accepted formats.
type connectorFiles struct {
	Directory string `yaml:"directory"`
	Formats   string `yaml:"formats"` // "json" or "all"
	Watch     bool   `yaml:"watch"`   // apply changed files without a restart
}

// UnmarshalYAML accepts either a directory name or a mapping.
func (c *connectorFiles) UnmarshalYAML(unmarshal func(any) error) error {
	if err := unmarshal(&c.Directory); err == nil {
		return nil
	}
	type mapping connectorFiles // has no UnmarshalYAML, which avoids recursion
	return unmarshal((*mapping)(c))
}

func (c connectorFiles) validate() error {
	if f := c.Formats; f != "" && !strings.EqualFold(f, "json") && !c.allFormats() {
		return errors.New("connectors.formats: must be json or all")
	}
	return nil
}

func (c connectorFiles) allFormats() bool { return strings.EqualFold(c.Formats, "all") }

// Reader returns the reader for the connectors directory.
func (c connectorFiles) Reader() configfile.Reader {
	return configfile.Reader{All: c.allFormats(), Watch: c.Watch}
}

// simplifyYAMLError removes Go type names from a YAML error, and also the quoted source lines,
// which may contain a password.
func simplifyYAMLError(text []byte, err error) error {
	var mismatch *yaml.TypeError
	if errors.As(err, &mismatch) && mismatch.Token != nil {
		at := mismatch.Token.Position
		return fmt.Errorf("[%d:%d] want %s", at.Line, at.Column, describeYAMLType(mismatch.DstType))
	}
	return textfile.PlainYAML(text, err)
}

// describeYAMLType describes the YAML value that a field of type t accepts.
func describeYAMLType(t reflect.Type) string {
	switch t.Kind() {
	case reflect.Bool:
		return "true or false"
	case reflect.Struct, reflect.Map:
		return "a mapping"
	}
	return "a string"
}

// checkYAML returns an error if the YAML exceeds the limits of [textfile.YAMLParser], has a
// syntax error, or contains invalid UTF-8 outside comments.
func checkYAML(text []byte) error {
	if _, err := new(textfile.YAMLParser).Parse(string(text), 0); err != nil || utf8.Valid(text) {
		return err
	}
	for _, t := range lexer.Tokenize(string(text)) {
		if t.Type != token.CommentType && strings.ContainsRune(t.Value, utf8.RuneError) {
			return fmt.Errorf("line %d is %w", t.Position.Line, textfile.ErrEncoding)
		}
	}
	return nil
}

// hideBareKeys replaces each key without a colon, such as b in {password: a,b}, with its line number.
// The message about an unknown property would otherwise quote a part of the password.
func hideBareKeys(text []byte, sections ...kafkaProperties) {
	for _, t := range lexer.Tokenize(string(text)) {
		if next := t.NextType(); t.PreviousType() == token.MappingValueType || (next != token.CollectEntryType && next != token.MappingEndType) {
			continue
		}
		for _, props := range sections {
			if value, ok := props[t.Value]; ok && value == "" {
				delete(props, t.Value)
				props[fmt.Sprintf("(unquoted text on line %d)", t.Position.Line)] = ""
			}
		}
	}
}
