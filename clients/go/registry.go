package cdcd

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/twmb/avro"
)

const maxSchemaBytes = 16 << 20

// Registry fetches Avro schemas from a schema registry and caches them. It is safe for
// concurrent use.
type Registry struct {
	URL           string       // the converter's schema.registry.url or apicurio.registry.url
	Authorization string       // the Authorization header, such as "Bearer ..."
	Client        *http.Client // if nil, a client with a 30-second timeout is used

	schemas sync.Map // a cache of *avro.Schema, keyed by URL path
}

// decodeAvro decodes data with the Avro schema that the registry serves at the given URL path.
func (r *Registry) decodeAvro(ctx context.Context, path string, data []byte) (any, error) {
	if r == nil {
		return nil, errors.New("reading Avro needs a decoder with a registry: set Decoder.Registry")
	}
	cached, _ := r.schemas.Load(path)
	schema, ok := cached.(*avro.Schema)
	if !ok {
		body, err := r.fetchSchema(ctx, path)
		if err != nil {
			return nil, fmt.Errorf("%w: GET %s: %w", ErrRegistry, path, err)
		}
		if schema, err = parseSchema(path, body); err != nil {
			return nil, fmt.Errorf("%s is not an Avro schema: %w", path, err)
		}
		r.schemas.Store(path, schema)
	}
	var value any
	if rest, err := schema.Decode(data, &value); err != nil || len(rest) > 0 {
		return nil, errors.New("invalid Avro: the data does not match its schema")
	}
	return value, nil
}

func (r *Registry) fetchSchema(ctx context.Context, path string) ([]byte, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, strings.TrimRight(r.URL, "/")+path, http.NoBody)
	if err != nil {
		return nil, errors.New("invalid URL") // err is omitted, as it may quote a password in the URL
	}
	if r.Authorization != "" {
		request.Header.Set("Authorization", r.Authorization)
	}
	response, err := cmp.Or(r.Client, &http.Client{Timeout: 30 * time.Second}).Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return nil, errors.New(response.Status)
	}
	return io.ReadAll(io.LimitReader(response.Body, maxSchemaBytes))
}

func parseSchema(path string, body []byte) (*avro.Schema, error) {
	text := string(body)
	if strings.HasPrefix(path, "/schemas/") { // Confluent's API returns the schema inside a JSON object
		var response struct{ Schema string }
		if err := json.Unmarshal(body, &response); err != nil {
			return nil, err
		}
		text = response.Schema
	}
	// Decode Avro values to the same Go types as JSON values. For example, dates and times
	// remain numbers instead of becoming time.Time.
	return avro.Parse(text, avro.WithLaxNames(nil),
		avro.CustomType{AvroType: "long"},
		avro.CustomType{AvroType: "int", Decode: fromAvro},
		avro.CustomType{AvroType: "float", Decode: fromAvro},
		avro.CustomType{AvroType: "bytes", LogicalType: "decimal", Decode: fromAvro})
}

func fromAvro(value any, schema *avro.SchemaNode) (any, error) {
	switch v := value.(type) {
	case int32:
		return int64(v), nil
	case float32:
		return float64(v), nil
	case []byte:
		return decodeDecimal(v, schema.Scale)
	}
	return value, nil
}
