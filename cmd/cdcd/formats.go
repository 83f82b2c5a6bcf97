package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"cdcd/connector"
	"cdcd/connector/property"
	"cdcd/sink/format"
	schemas "cdcd/sink/registry"
	"cdcd/sink/stdout"
	"cdcd/sink/target"
)

// formatFlag is how records are written: pretty, or a converter under its short name or its
// class, with options after it.
type formatFlag struct {
	text     string
	registry string // the URL of a schema registry; "" for one in memory
}

// pretty is for people; the others are what consumers get.
const pretty = "pretty"

// single are the converters that write no rows: a transform must have taken one value out.
var single = []string{"bytearray", "binarydata", "short", "integer", "long", "float", "double", "boolean"}

// converters are the classes that write records, by their short names: AvroConverter is
// avro. Of two with one name Confluent's counts.
func converters() map[string]string {
	classes := map[string]string{}
	for _, section := range property.Table() {
		for _, row := range section.Rows {
			if row.Name != "value.converter" {
				continue
			}
			for _, class := range row.Works {
				at := strings.LastIndexByte(class, '.')
				name := shortFormat(strings.TrimSuffix(class[at+1:], "Converter"))
				if at >= 0 && (classes[name] == "" || strings.HasPrefix(class, confluent)) {
					classes[name] = class
				}
			}
		}
	}
	return classes
}

// confluent is the package of the converters that need a schema registry.
const confluent = "io.confluent."

// shortFormat has json-schema, JsonSchema and jsonschema be one.
func shortFormat(name string) string { return strings.ToLower(strings.ReplaceAll(name, "-", "")) }

// formats are the names that may be given, for people.
func formats() string {
	names := slices.Sorted(maps.Keys(converters()))
	names = slices.DeleteFunc(names, func(name string) bool { return slices.Contains(single, name) })
	return strings.Join(append(names, pretty), ", ")
}

// properties are how keys and values are written.
func (f formatFlag) properties() (map[string]string, error) {
	name, options, _ := strings.Cut(strings.TrimSpace(f.text), " ")
	if name == pretty && options == "" {
		return nil, nil
	}
	classes := converters()
	class := classes[shortFormat(name)]
	if class == "" && slices.Contains(slices.Collect(maps.Values(classes)), name) {
		class = name
	}
	if class == "" {
		return nil, fmt.Errorf("--format %q: want one of %s, or the class of a converter", name, formats())
	}
	props := map[string]string{"value.converter": class}
	if !strings.HasSuffix(class, ".CloudEventsConverter") { // which is for values
		props["key.converter"] = class
	}
	for _, option := range splitOptions(options) {
		key, value, ok := strings.Cut(option, "=")
		if !ok {
			return nil, fmt.Errorf("--format %s: %q is no option: write name=value", name, option)
		}
		for _, side := range []string{"key.converter", "value.converter"} {
			if props[side] != "" {
				props[side+"."+key] = value
			}
		}
	}
	return props, nil
}

// sink returns what prints the records of a connector with these properties, which it
// completes with a schema registry where the format needs one.
func (f formatFlag) sink(ctx context.Context, tasks *sync.WaitGroup, props map[string]string, out io.Writer, most int) (func(target.Hooks) connector.Sink, error) {
	plain := func(h target.Hooks) *stdout.Stdout {
		return stdout.New(out, stdout.Options{Pretty: f.text == pretty, Max: most, OnCommit: h.Committed})
	}
	if !strings.HasPrefix(props["value.converter"], confluent) {
		return func(h target.Hooks) connector.Sink { return plain(h) }, nil
	}
	reader, err := f.openRegistry(ctx, tasks, props)
	return func(h target.Hooks) connector.Sink { return readable{plain(h), reader} }, err
}

// openRegistry has a connector register its schemas, and returns what reads the records. In
// memory the registry ends with ctx, and tasks waits for it.
func (f formatFlag) openRegistry(ctx context.Context, tasks *sync.WaitGroup, props map[string]string) (*schemas.Reader, error) {
	address := f.registry
	if address == "" {
		var err error
		if address, err = serveRegistry(ctx, tasks); err != nil {
			return nil, err
		}
	}
	for _, side := range []string{"key.converter", "value.converter"} {
		props[side+".schema.registry.url"] = address
	}
	urls, user, err := schemas.ParseURLs(strings.Split(address, ","))
	if err != nil {
		return nil, fmt.Errorf("--registry: %w", err)
	}
	cfg := schemas.Config{Name: "--format", URLs: urls, Header: http.Header{}}
	if user != nil {
		q := http.Request{Header: cfg.Header}
		password, _ := user.Password()
		q.SetBasicAuth(user.Username(), password)
	}
	return schemas.NewReader(schemas.New(cfg)), nil
}

// serveRegistry starts a registry in memory, and returns its URL.
func serveRegistry(ctx context.Context, tasks *sync.WaitGroup) (string, error) {
	var l net.ListenConfig
	listener, err := l.Listen(ctx, "tcp", "127.0.0.1:0")
	if err != nil {
		return "", fmt.Errorf("start a schema registry: %w", err)
	}
	server := &http.Server{Handler: schemas.NewMemory(), ReadHeaderTimeout: time.Minute}
	context.AfterFunc(ctx, func() { _ = server.Close() })
	tasks.Go(func() { _ = server.Serve(listener) }) // ends with the listener
	return "http://" + listener.Addr().String(), nil
}

// readable prints records that only a consumer with a registry could read.
type readable struct {
	*stdout.Stdout

	reader *schemas.Reader
}

// Append prints what the records of b say.
func (r readable) Append(ctx context.Context, b *format.Batch) error {
	var plain format.Batch
	for i, record := range b.Records {
		key, errKey := r.read(ctx, b.Key(i))
		value, errValue := r.read(ctx, b.Value(i))
		if err := errors.Join(errKey, errValue); err != nil {
			return fmt.Errorf("read a record of %s: %w", record.Topic.Name, err)
		}
		record.Start, record.KeyLen, record.ValueLen, record.Block = int32(len(plain.Data)), length(key), length(value), 0
		plain.Data = append(append(plain.Data, key...), value...)
		plain.Records = append(plain.Records, record)
	}
	return r.Stdout.Append(ctx, &plain)
}

// read returns null for null.
func (r readable) read(ctx context.Context, data []byte) ([]byte, error) {
	if data == nil {
		return nil, nil
	}
	return r.reader.JSON(ctx, data)
}

func length(b []byte) int32 {
	if b == nil {
		return -1
	}
	return int32(len(b))
}
