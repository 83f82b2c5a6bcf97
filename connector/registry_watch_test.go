package connector

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"
	"go.uber.org/zap/zaptest/observer"

	"cdcd/sink/registry"
	"cdcd/sink/shape"
)

func TestRegistryWatch_LostSchemas(t *testing.T) {
	var serving atomic.Pointer[registry.Memory] // nil: requests are refused
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if m := serving.Load(); m != nil {
			m.ServeHTTP(w, r)
			return
		}
		w.WriteHeader(http.StatusForbidden)
	}))
	defer server.Close()
	var w registryWatch
	session := func(schemas ...string) {
		t.Helper()
		cfg := parsed(t, "value.converter", "io.confluent.connect.avro.AvroConverter", "value.converter.schema.registry.url", server.URL).Format
		if err := w.open(t.Context(), &cfg, nil); err != nil {
			t.Fatal(err)
		}
		for _, name := range schemas {
			if _, err := cfg.ValuePrinter.Writer(name, shape.StructOf(name)); err != nil {
				t.Fatal(err)
			}
		}
	}
	f := func(when, want string) {
		t.Helper()
		core, logs := observer.New(zap.WarnLevel)
		_ = w.verifySchemas(t.Context(), zap.New(core)) // an outage must cause no warning
		var got []string
		for _, e := range logs.All() {
			got = append(got, fmt.Sprint(e.ContextMap()["schema"]))
		}
		if strings.Join(got, "; ") != want {
			t.Errorf("%s: warned of %q, want %q", when, got, want)
		}
	}
	original := registry.NewMemory()
	serving.Store(original)
	session()
	f("no ids", "")
	session("a", "b")
	f("intact", "")
	serving.Store(registry.NewMemory())
	f("emptied", "value.converter: id 2 of subject b-value is unknown")
	serving.Store(original)
	f("restored", "")

	serving.Store(registry.NewMemory())
	session("b", "a")
	reassigned := serving.Swap(nil)
	f("no answer", "")
	serving.Store(reassigned)
	f("a new session got other ids", "value.converter: id 2 of subject b-value belongs to another schema")
	f("reported once", "")

	serving.Store(registry.NewMemory())
	warned := make(chan struct{}, 1)
	core, _ := observer.New(zap.WarnLevel)
	defer w.start(t.Context(), time.Millisecond, zap.New(zapcore.RegisterHooks(core, func(zapcore.Entry) error {
		select {
		case warned <- struct{}{}:
		default:
		}
		return nil
	})))()
	<-warned
}

func TestRegistryWatch_UnusedAssociation(t *testing.T) {
	mux := http.NewServeMux()
	mux.Handle("/", registry.NewMemory())
	mux.HandleFunc("/associations/", func(w http.ResponseWriter, _ *http.Request) { _, _ = fmt.Fprint(w, `[{"subject":"a-value"}]`) })
	server := httptest.NewServer(mux)
	defer server.Close()
	f := func(want int, props ...string) {
		t.Helper()
		var w registryWatch
		cfg := parsed(t, append(props, "value.converter", confluentAvro, "value.converter.schema.registry.url", server.URL)...).Format
		if err := w.open(t.Context(), &cfg, nil); err != nil {
			t.Fatal(err)
		}
		for _, topic := range []string{"a", "b"} {
			if _, err := cfg.ValuePrinter.Writer(topic, shape.StructOf(topic)); err != nil {
				t.Fatal(err)
			}
		}
		core, logs := observer.New(zap.WarnLevel)
		for range 2 {
			if err := w.verifySchemas(t.Context(), zap.New(core)); err != nil {
				t.Fatal(err)
			}
		}
		if logs.Len() != want || logs.FilterField(zap.String("association", "value.converter: topic b uses subject b-value instead of a-value")).Len() != want {
			t.Errorf("%q: logged %v, want %d warnings", props, logs.All(), want)
		}
	}
	f(1)
	f(0, "value.converter.value.subject.name.strategy", "TopicNameStrategy")
}
