package combination

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/bufbuild/protocompile"
	"github.com/bufbuild/protocompile/linker"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/dynamicpb"
)

// registryImports are the files that a schema registry provides to every schema.
var registryImports = sync.OnceValues(func() (linker.Files, error) {
	const syntax = `syntax = "proto3"; `
	return compileProto(nil, map[string]string{
		"confluent/type/decimal.proto": syntax + "package confluent.type; message Decimal { bytes value = 1; uint32 precision = 2; int32 scale = 3; }",
		"google/type/date.proto":       syntax + "package google.type; message Date { int32 year = 1; int32 month = 2; int32 day = 3; }",
		"google/type/timeofday.proto":  syntax + "package google.type; message TimeOfDay { int32 hours = 1; int32 minutes = 2; int32 seconds = 3; int32 nanos = 4; }",
	})
})

func compileProto(imports linker.Files, sources map[string]string) (linker.Files, error) {
	compiler := protocompile.Compiler{MaxParallelism: 1, Resolver: protocompile.WithStandardImports(protocompile.CompositeResolver{
		&protocompile.SourceResolver{Accessor: protocompile.SourceAccessorFromMap(sources)},
		protocompile.ResolverFunc(func(path string) (protocompile.SearchResult, error) {
			if file := imports.FindFileByPath(path); file != nil {
				return protocompile.SearchResult{Desc: file}, nil
			}
			return protocompile.SearchResult{}, fmt.Errorf("unknown import %s", path)
		}),
	})}
	return compiler.Compile(context.Background(), slices.Collect(maps.Keys(sources))...)
}

// fieldMeta matches the confluent.field_meta option, so that it can be removed before a schema
// is compiled. Confluent's schemas use the option without importing it, which the compiler
// rejects. It does not affect the encoding.
var fieldMeta = regexp.MustCompile(`(?s) \[\(confluent\.field_meta\) = \{.*?\n *\}\];`)

// emptyPackagePart matches a Protobuf package name with an empty component, such as "a..b". The
// outbox router produces one if the column that it routes by is empty.
var emptyPackagePart = regexp.MustCompile(`(?m)^package [\w.]*\.[.;]`)

func compileProtobuf(text string) (decodeFunc, error) {
	if emptyPackagePart.MatchString(text) {
		return keepBytes, nil
	}
	imports, err := registryImports()
	if err != nil {
		return nil, err
	}
	files, err := compileProto(imports, map[string]string{"record.proto": fieldMeta.ReplaceAllString(text, ";")})
	return func(data []byte) (any, error) {
		// Return a top-level decimal, date or time undecoded, because its bytes do not match
		// its schema. Both cdcd and Confluent's converter declare such a value as
		// google.protobuf.DoubleValue (message index 0). A real DoubleValue is recognized by
		// its first byte, the tag 9.
		if strings.Contains(text, "package google.protobuf;") && len(data) > 1 && data[0] == 0 && data[1] != 9 {
			return data, nil
		}
		descriptor, data, err := selectMessage(files[0], data)
		if err != nil {
			return nil, err
		}
		message := dynamicpb.NewMessage(descriptor)
		if err := proto.Unmarshal(data, message); err != nil {
			return nil, err
		}
		return messageFields(message)
	}, err
}

// selectMessage reads the message indexes that follow the schema ID in Confluent's wire format.
// It returns the message type that they select, and the remaining data.
func selectMessage(file protoreflect.FileDescriptor, data []byte) (protoreflect.MessageDescriptor, []byte, error) {
	index := byte(0)
	switch {
	case len(data) > 0 && data[0] == 0:
		data = data[1:]
	case len(data) > 1 && data[0] == 2: // a count of 1, then the index, both as zigzag varints
		index, data = data[1]/2, data[2:]
	default:
		return nil, nil, errors.New("invalid message indexes")
	}
	if int(index) >= file.Messages().Len() {
		return nil, nil, fmt.Errorf("the schema has no message %d", index)
	}
	return file.Messages().Get(int(index)), data, nil
}

// messageFields converts a message to a map. It rejects bytes that the schema does not describe.
func messageFields(m protoreflect.Message) (_ map[string]any, err error) {
	if len(m.GetUnknown()) > 0 {
		return nil, fmt.Errorf("message %s has unknown fields", m.Descriptor().FullName())
	}
	fields := map[string]any{}
	for field, v := range m.Range {
		if fields[string(field.Name())], err = protoValue(v); err != nil {
			return nil, err
		}
	}
	return fields, nil
}

func protoValue(v protoreflect.Value) (_ any, err error) {
	switch v := v.Interface().(type) {
	case protoreflect.Message:
		return messageFields(v)
	case protoreflect.List:
		items := make([]any, v.Len())
		for i := range items {
			if items[i], err = protoValue(v.Get(i)); err != nil {
				return nil, err
			}
		}
		return items, nil
	default:
		return v, nil
	}
}
