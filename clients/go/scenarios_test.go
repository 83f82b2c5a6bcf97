package cdcd_test

import (
	"cmp"
	"encoding/base64"
	"encoding/json"
	"errors"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	gocmp "github.com/google/go-cmp/cmp"

	cdcd "cdcd/clients/go"
)

// scenario and step are described in ../testdata/README.md.
type scenario struct {
	Name, Dialect, Driver string
	Contract              bool
	Registry              *string
	Server                struct {
		Host, User, Password, Database string
		Port                           int
	}
	Tables map[string]table
	Steps  []step
}

type table struct {
	Name, Schema string
	Key, Columns []string
	Mapped       []struct {
		Name, Source, As string
		Double           bool
	}
}

type step struct {
	Do, Error, Kind, Topic, Stream, Query string
	Want                                  any
	SQL, Only                             []string
	Rollback, Commit                      bool
	Seconds, Limit                        int
	Store                                 string
	Objects                               map[string]*string
	Revision                              int64
	Record, First                         record
	Records                               []record
	Consumers                             [][]record
}

type record struct {
	Topic, Then string
	Partition   int32
	Offset      int64
	Key, Value  blob
	Headers     map[string]blob
}

func (r record) kafka() cdcd.Record {
	var headers map[string][]byte
	if r.Headers != nil {
		headers = map[string][]byte{}
	}
	for name, value := range r.Headers {
		headers[name] = value
	}
	return cdcd.Record{Topic: r.Topic, Partition: r.Partition, Offset: r.Offset, Key: r.Key, Value: r.Value, Headers: headers}
}

type blob []byte

func (b *blob) UnmarshalText(text []byte) (err error) {
	*b = append(blob{}, expandTestdata(string(text))...)
	if encoded, ok := strings.CutPrefix(string(text), "base64:"); ok {
		*b, err = base64.StdEncoding.DecodeString(encoded)
	}
	return err
}

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func load[T any](t testing.TB, file string) (v T) {
	t.Helper()
	data, err := os.ReadFile(file)
	check(t, err)
	check(t, json.Unmarshal(data, &v))
	return v
}

func startRegistry(t testing.TB) string {
	t.Helper()
	answers := load[map[string]json.RawMessage](t, "../testdata/registry.json")
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if answers[r.URL.Path] == nil || r.Header.Get("Authorization") != "Bearer test" {
			w.WriteHeader(http.StatusNotFound)
		}
		_, _ = w.Write(answers[r.URL.Path])
	}))
	t.Cleanup(server.Close)
	return server.URL
}

func newDecoder(registry string) cdcd.Decoder {
	if registry == "" {
		return cdcd.Decoder{}
	}
	return cdcd.Decoder{Registry: &cdcd.Registry{URL: registry, Authorization: "Bearer test"}}
}

func TestScenarios(t *testing.T) {
	kinds := map[string]error{
		"record": cdcd.ErrRecord, "registry": cdcd.ErrRegistry, "stream": cdcd.ErrStreamMismatch,
		"store": cdcd.ErrStore, "missing": cdcd.ErrMissingObject, "incomplete": cdcd.ErrIncompleteValue, "full": cdcd.ErrBufferFull,
	}
	registry, folder := startRegistry(t), cmp.Or(os.Getenv("CDCD_SCENARIOS"), "../testdata/scenarios")
	files, err := os.ReadDir(folder)
	check(t, err)
	for _, file := range files {
		for _, s := range load[[]scenario](t, filepath.Join(folder, file.Name())) {
			t.Run(s.Name, func(t *testing.T) {
				r := newRunner(t, s, newDecoder(*cmp.Or(s.Registry, &registry)))
				for i, step := range s.Steps {
					got, err := r.run(t.Context(), step)
					if step.Error == "" {
						if diff := gocmp.Diff(step.Want, got); err != nil || diff != "" {
							t.Fatalf("step %d: %v (-want +got):\n%s", i, err, diff)
						}
					} else if err == nil || !strings.Contains(err.Error(), step.Error) || strings.Contains(err.Error(), "secret") ||
						(step.Kind != "" && !errors.Is(err, kinds[step.Kind])) {
						t.Fatalf("step %d: got %v, want %s error %q", i, err, step.Kind, step.Error)
					}
				}
			})
		}
	}
}

func FuzzDecoder(f *testing.F) {
	for _, s := range load[[]scenario](f, "../testdata/scenarios/decoder.json") {
		for _, step := range s.Steps {
			f.Add([]byte(step.Record.Value))
		}
	}
	d := newDecoder(startRegistry(f))
	f.Fuzz(func(t *testing.T, value []byte) {
		_, changeErr := d.Change(t.Context(), cdcd.Record{Value: value})
		_, boundaryErr := d.Boundary(t.Context(), cdcd.Record{Value: value})
		_, eventErr := d.Event(t.Context(), cdcd.Record{Value: value})
		for _, err := range []error{changeErr, eventErr, boundaryErr} {
			if err != nil && !errors.Is(err, cdcd.ErrRecord) && !errors.Is(err, cdcd.ErrRegistry) {
				t.Fatal(err)
			}
		}
	})
}
