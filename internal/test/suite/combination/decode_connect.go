package combination

import (
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"maps"
	"slices"
	"strconv"
	"strings"
)

// connectSchema is a schema as Kafka Connect's JsonConverter writes it.
type connectSchema struct {
	Type, Name, Field string
	Optional          bool
	Default           any
	Fields            []*connectSchema
	Items, Values     *connectSchema
}

func compileConnectSchema(text string) (decodeFunc, error) {
	var schema *connectSchema
	err := json.Unmarshal([]byte(text), &schema)
	return func(data []byte) (any, error) {
		v, err := parseJSON(data)
		if err != nil || schema == nil {
			return v, err
		}
		return v, schema.validate(v)
	}, err
}

// validate checks that JsonConverter can read v without changing it.
func (s *connectSchema) validate(v any) error {
	valid := false
	switch v := v.(type) {
	case nil:
		valid = s.Optional || s.Default != nil
	case bool:
		valid = s.Type == "boolean"
	case json.Number:
		valid = s.Type == "float" || s.Type == "double" || s.Name == "org.apache.kafka.connect.data.Decimal"
		if size, isInt := strings.CutPrefix(s.Type, "int"); isInt {
			bits, _ := strconv.Atoi(size)
			_, err := strconv.ParseInt(v.String(), 10, bits)
			valid = err == nil
		}
	case string:
		switch s.Type {
		case "string":
			valid = true
		case "bytes":
			b, err := base64.StdEncoding.DecodeString(v)
			valid = err == nil && (len(b) > 0 || s.Name != "org.apache.kafka.connect.data.Decimal")
		case "float", "double":
			valid = slices.Contains([]string{"NaN", "Infinity", "-Infinity"}, v)
		}
	case []any:
		if s.Type == "array" {
			return validateAll(s.Items, slices.Values(v))
		}
	case map[string]any:
		switch s.Type {
		case "struct":
			return s.validateFields(v)
		case "map":
			return validateAll(s.Values, maps.Values(v))
		}
	}
	if !valid {
		return fmt.Errorf("%#v is not a valid %s %s", v, s.Type, s.Name)
	}
	return nil
}

func validateAll(s *connectSchema, values iter.Seq[any]) error {
	for v := range values {
		if err := s.validate(v); err != nil {
			return err
		}
	}
	return nil
}

func (s *connectSchema) validateFields(object map[string]any) error {
	for i, f := range s.Fields {
		if slices.ContainsFunc(s.Fields[:i], func(earlier *connectSchema) bool { return earlier.Field == f.Field }) {
			return fmt.Errorf("duplicate field %s", f.Field)
		}
		v, ok := object[f.Field]
		if !ok {
			return fmt.Errorf("field %s is missing", f.Field)
		}
		if err := f.validate(v); err != nil {
			return fmt.Errorf("field %s: %w", f.Field, err)
		}
	}
	if len(object) > len(s.Fields) {
		return errors.New("the object has a field that its schema lacks")
	}
	return nil
}
