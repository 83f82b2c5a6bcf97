package decode

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"sync"

	"cdcd/connector/config"
	"cdcd/internal/base/glueframe"
	"cdcd/sink/format"
	"cdcd/sink/printer/avro"
	"cdcd/sink/printer/cloudevents"
	"cdcd/sink/printer/json"
	"cdcd/sink/registry"
	"cdcd/sink/shape"
)

// Origin selects the source of the schemas for a record's schema id.
type Origin uint8

// The origins of a record.
const (
	Topic    Origin = iota // the connector's schema registry
	Expected               // the printers that [Open] installed
)

// Converter creates the decoders for a key or value converter. It is safe for concurrent use.
type Converter struct {
	printer  shape.Printer
	idSize   int    // bytes of the schema id that follows the magic byte
	idHeader string // the header that contains the schema id instead, or ""
	isKey    bool

	offline    offlineSchemas
	registered registeredSchemas
	inline     inlineSchemas
}

// Open returns the converters of cfg, and replaces its printers with ones that use offline schema
// ids. The printers must not yet be connected to a registry. Open sends no request.
func Open(ctx context.Context, cfg *format.Config) (key, value *Converter, err error) {
	key, value = &Converter{isKey: true}, &Converter{}
	err = errors.Join(key.open(ctx, &cfg.KeyPrinter, cfg.KeySchemas), value.open(ctx, &cfg.ValuePrinter, cfg.ValueSchemas))
	return key, value, err
}

func (c *Converter) open(ctx context.Context, printer *shape.Printer, schemas bool) (err error) {
	if *printer == nil {
		c.printer = json.Converter{Schemas: schemas}
		return nil
	}
	c.printer, err = config.OpenRegistry(ctx, *printer, func(cfg registry.Config) (config.SchemaIDs, error) {
		c.registered.client, c.registered.isGlue = registry.New(cfg), cfg.Glue != nil
		return &c.offline, nil
	})
	if err != nil {
		return err
	}
	*printer, c.idSize = c.printer, 4
	payload := c.printer
	if events, ok := payload.(cloudevents.Converter); ok {
		payload = events.Data
	}
	if p, ok := payload.(avro.Converter); ok {
		return c.locateID(p)
	}
	return nil
}

// locateID encodes an empty struct to find the location and size of the schema id, which depend on
// several of Apicurio's options.
func (c *Converter) locateID(p avro.Converter) error {
	empty := shape.StructOf("cdcd.Empty")
	write, err := p.Writer("topic", empty)
	if err != nil {
		return err
	}
	c.idSize = len(write(nil, new(shape.Fields()))) - 1
	labels, err := p.Labels("topic", empty)
	if len(labels) > 0 {
		c.idHeader = labels[0].Name
	}
	return err
}

// SchemaID is the schema id in a record.
type SchemaID struct {
	Number int64
	UUID   glueframe.UUID // set only for AWS Glue
}

func (id SchemaID) String() string {
	if id.UUID != (glueframe.UUID{}) {
		return id.UUID.String()
	}
	return strconv.FormatInt(id.Number, 10)
}

// FindID returns the lowest id under which a decoder has fetched a schema.
func (c *Converter) FindID(text string) (id SchemaID, found bool) {
	c.registered.mu.Lock()
	defer c.registered.mu.Unlock()
	for candidate, texts := range c.registered.texts.entries {
		if len(texts) > 0 && texts[0] == text && (!found || candidate.Number < id.Number) {
			id, found = candidate, true
		}
	}
	return id, found
}

// Close closes the idle connections to the schema registry.
func (c *Converter) Close() {
	if c.registered.client != nil {
		c.registered.client.Close()
	}
}

// inlineSchemas caches the parsed schemas of JsonConverter. Decoders share it, because an outdated
// record is read by one decoder for each version of its table.
type inlineSchemas struct {
	mu    sync.Mutex
	types cache[string, *dataType]
}

// parse returns nil if text is not a schema. The result must not be modified.
func (s *inlineSchemas) parse(text []byte) *dataType {
	s.mu.Lock()
	defer s.mu.Unlock()
	t, known := s.types.entries[string(text)]
	if !known {
		t = parseObject(string(text), connectType)
		s.types.put(string(text), t, len(text))
	}
	return t
}

// schemaSource resolves schema ids.
type schemaSource interface {
	// lookUp returns a schema as [registry.Client.Fetch] does, or nil if the id is unknown.
	lookUp(ctx context.Context, id SchemaID) ([]string, error)
}

// offlineSchemas assigns schema ids without a registry.
type offlineSchemas struct {
	mu    sync.Mutex
	texts []string // indexed by id - 1
}

// ID implements [config.SchemaIDs].
func (o *offlineSchemas) ID(_ context.Context, s registry.Schema) (int64, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if i := slices.Index(o.texts, s.Text); i >= 0 {
		return int64(i + 1), nil
	}
	o.texts = append(o.texts, s.Text)
	return int64(len(o.texts)), nil
}

// GlueVersion returns the result of ID as a placeholder for AWS Glue's UUID.
func (o *offlineSchemas) GlueVersion(ctx context.Context, s registry.Schema) ([16]byte, error) {
	id, err := o.ID(ctx, s)
	return glueframe.Placeholder(id), err
}

func (o *offlineSchemas) lookUp(_ context.Context, id SchemaID) ([]string, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if id.Number < 1 || id.Number > int64(len(o.texts)) {
		return nil, nil
	}
	return o.texts[id.Number-1 : id.Number], nil
}

// registeredSchemas caches the responses of a schema registry, including those for unknown ids.
type registeredSchemas struct {
	client *registry.Client
	isGlue bool

	mu    sync.Mutex // held during a request, so that concurrent decoders share its result
	texts cache[SchemaID, []string]
}

func (r *registeredSchemas) lookUp(ctx context.Context, id SchemaID) ([]string, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if texts, ok := r.texts.entries[id]; ok || (id.Number < 0 && !r.isGlue) {
		return texts, nil
	}
	texts, err := r.fetch(ctx, id)
	switch refused, _ := errors.AsType[*registry.RefusedError](err); {
	case err == nil:
	case refused == nil:
		return nil, fmt.Errorf("cannot fetch schema %s: %w", id, err)
	case refused.Status == http.StatusNotFound:
		texts = nil
	default: // the error's own message describes a registration
		return nil, fmt.Errorf("cannot fetch schema %s from the schema registry of %s: %s; check the URL, the credentials and the permission to read schemas",
			id, refused.Name, cmp.Or(refused.Reason, http.StatusText(refused.Status)))
	}
	r.texts.put(id, texts, totalSize(texts))
	return texts, nil
}

func (r *registeredSchemas) fetch(ctx context.Context, id SchemaID) ([]string, error) {
	if !r.isGlue {
		return r.client.Fetch(ctx, id.Number)
	}
	text, err := r.client.FetchGlueVersion(ctx, id.UUID)
	return []string{text}, err
}
