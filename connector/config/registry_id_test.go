package config

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"

	"cdcd/sink/registry"
	"cdcd/sink/shape"
)

// An id that the wire format cannot hold must not be truncated to another schema's id.
func TestRegistry_IDOutOfRange(t *testing.T) {
	f := func(id int64, accepted bool, class string, more ...string) {
		t.Helper()
		s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			_, _ = fmt.Fprintf(w, `{"id":%d,"globalId":%[1]d,"contentId":%[1]d}`, id)
		}))
		defer s.Close()
		url := "value.converter.schema.registry.url"
		if class == apicurioAvro {
			url = "value.converter.apicurio.registry.url"
			more = append(more, "value.converter.cdcd.apicurio.version", "2")
		}
		c := parsed(t, append([]string{"value.converter", class, url, s.URL}, more...)...)
		if err := OpenRegistries(t.Context(), &c.Format, nil); err != nil {
			t.Fatal(err)
		}
		_, err := c.Format.ValuePrinter.Writer("t", shape.StructOf("a.B"))
		if _, refused := errors.AsType[*registry.RefusedError](err); refused == accepted || (accepted && err != nil) {
			t.Errorf("%s %q, id %d: %v", class, more, id, err)
		}
	}
	f(1<<31-1, true, confluentAvro)
	f(1<<31, false, confluentAvro)
	f(1<<32+5, false, confluentProtobuf)
	f(-1, false, confluentAvro)
	f(1<<32+5, true, apicurioAvro)
	f(-1, false, apicurioAvro)
	f(1<<32+5, false, apicurioAvro, "value.converter.apicurio.registry.as-confluent", "true", "value.converter.apicurio.registry.headers.enabled", "false")
}
