package config

import (
	"context"
	"errors"
	"fmt"
	"math"

	"cdcd/sink/format"
	"cdcd/sink/printer/avro"
	"cdcd/sink/printer/cloudevents"
	"cdcd/sink/registry"
	"cdcd/sink/shape"
)

// OpenRegistries connects the key and value serializers in cfg to their schema registries for
// one run of a connector. ctx cancels registry requests. The last argument is the error that
// ended the previous run.
//
// A schema is requested when its table is first seen, possibly during a Kafka transaction. The
// client therefore has a short timeout, and an unavailable registry ends the run. The next run
// retries the failed request here, before it connects to Kafka.
func OpenRegistries(ctx context.Context, cfg *format.Config, last error) error {
	_, err := OpenRegistryClients(ctx, cfg, last, nil)
	return err
}

// OpenRegistryClients is like [OpenRegistries], but also returns the schema registry clients
// that it creates. If reread is not nil, they call it for new credentials after a rejected login.
func OpenRegistryClients(ctx context.Context, cfg *format.Config, last error, reread func() (Config, error)) (clients []*registry.Client, err error) {
	unavailable, _ := errors.AsType[*registry.UnavailableError](last)
	if reread != nil {
		addReloads(cfg, reread)
	}
	open := func(c registry.Config) (SchemaIDs, error) {
		client, err := openClient(ctx, c, unavailable)
		clients = append(clients, client)
		return client, err
	}
	for _, printer := range []*shape.Printer{&cfg.KeyPrinter, &cfg.ValuePrinter} {
		opened, err := OpenRegistry(ctx, *printer, open)
		if err != nil {
			return nil, err
		}
		*printer = opened
	}
	return clients, nil
}

// SchemaIDs resolves schemas to their registry ids. *registry.Client implements it. For AWS Glue,
// an implementation also needs [registry.Client.GlueVersion]; otherwise the serializer returns an error.
type SchemaIDs interface {
	ID(ctx context.Context, s registry.Schema) (int64, error)
}

// OpenRegistry copies a serializer and connects the copy to its schema registry. A serializer
// that needs no registry is returned unchanged.
func OpenRegistry(ctx context.Context, printer shape.Printer, open func(registry.Config) (SchemaIDs, error)) (shape.Printer, error) {
	switch p := printer.(type) {
	case registryPrinter:
		client, err := open(p.registry())
		return p.withClient(ctx, client), err
	case extJSONPrinter:
		client, err := open(p.registry())
		p.Registry = schemaIDFunc(func(topic, schema string) (int64, error) {
			subject, err := p.subject(topic)
			if err != nil {
				return 0, err
			}
			return client.ID(ctx, registry.Schema{Subject: subject, Text: schema})
		})
		return p.Converter, err
	case cloudevents.Converter:
		if p.Data == nil {
			return p, nil
		}
		data, err := OpenRegistry(ctx, p.Data, open)
		p.Data = data
		if p.Apart { // the CloudEvents envelope is Avro too, so share the serializer
			p.Events = data
		}
		return p, err
	}
	return printer, nil
}

// schemaIDFunc adapts a function to [json.Registry].
type schemaIDFunc func(topic, schema string) (int64, error)

// ID implements [json.Registry].
func (n schemaIDFunc) ID(topic, schema string) (int64, error) { return n(topic, schema) }

// openClient creates a schema registry client. If the connector's previous run ended because
// this registry was unavailable, openClient retries the request that failed.
func openClient(ctx context.Context, cfg registry.Config, unavailable *registry.UnavailableError) (*registry.Client, error) {
	// A slow secret store would exceed the timeout in every run. No transaction is open yet, so wait.
	// Reload for both converters, because they usually share their credentials.
	if unavailable != nil && errors.Is(unavailable, registry.ErrReload) && cfg.Reload != nil {
		current, err := cfg.Reload()
		if err != nil {
			failed := *unavailable
			failed.Err = fmt.Errorf("%w: %w", registry.ErrReload, err)
			return nil, &failed
		}
		cfg.Header, cfg.OAuth = current.Header, current.OAuth
	}
	client := registry.New(cfg)
	if unavailable == nil || unavailable.Name != cfg.Name {
		return client, nil
	}
	_, err := client.ID(ctx, unavailable.Schema)
	return client, err
}

// withClient returns a serializer that obtains schema ids from the given registry client.
func (r registryPrinter) withClient(ctx context.Context, client SchemaIDs) shape.Printer {
	if r.Glue {
		r.Register = func(s avro.Schema) ([]byte, error) { return r.resolveGlueHeader(ctx, client, s) }
		return r.Converter
	}
	id := func(s avro.Schema) (int64, error) {
		schema, err := r.registrySchema(s)
		if err != nil {
			return 0, err
		}
		id, err := client.ID(ctx, schema)
		if err == nil && r.id32 && id > math.MaxInt32 {
			return 0, &registry.RefusedError{
				Name: r.registry().Name, Subject: schema.Subject,
				Reason: fmt.Sprintf("the registry returned the id %d, which does not fit the 32 bits of the wire format", id),
			}
		}
		return id, err
	}
	r.Register = func(s avro.Schema) ([]byte, error) {
		known, err := id(s)
		if err != nil || r.idPrefix == nil {
			return nil, err
		}
		return r.idPrefix(known), nil
	}
	if r.labels != nil {
		r.Label = func(s avro.Schema) ([]shape.Label, error) {
			known, err := id(s)
			if err != nil {
				return nil, err
			}
			return r.labels(known), nil
		}
	}
	if r.newPrinter != nil {
		return r.newPrinter(r.Register)
	}
	return r.Converter
}
