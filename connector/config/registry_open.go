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

// OpenRegistries has the printers of a session ask their schema registries. Ctx ends a
// wait for them.
//
// A schema is asked for when a table is first met, and a transaction of Kafka may be open
// then. So the registry's client has little patience, and a registry that is away ends the
// session. The next one begins with the question that was left, before it opens the sink.
func OpenRegistries(ctx context.Context, cfg *format.Config, last error) error {
	_, err := OpenRegistryClients(ctx, cfg, last)
	return err
}

// OpenRegistryClients is [OpenRegistries], and also returns the clients that the printers use.
func OpenRegistryClients(ctx context.Context, cfg *format.Config, last error) (clients []*registry.Client, err error) {
	away, _ := errors.AsType[*registry.AwayError](last)
	open := func(c registry.Config) (SchemaIDs, error) {
		client, err := openClient(ctx, c, away)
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

// SchemaIDs gives schemas their ids; *registry.Client implements it.
type SchemaIDs interface {
	ID(ctx context.Context, s registry.Schema) (int64, error)
}

// OpenRegistry returns a printer that asks its registry, which may be that of one within it.
func OpenRegistry(ctx context.Context, printer shape.Printer, open func(registry.Config) (SchemaIDs, error)) (shape.Printer, error) {
	switch p := printer.(type) {
	case registryPrinter:
		client, err := open(p.registry())
		return p.asking(ctx, client), err
	case numberedJSON:
		client, err := open(p.registry())
		p.Registry = numbers(func(topic, schema string) (int64, error) {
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
		if p.Data = data; p.Apart { // it writes the events, too
			p.Events = data
		}
		return p, err
	}
	return printer, nil
}

// numbers is a registry to printers.
type numbers func(topic, schema string) (int64, error)

// ID implements [json.Registry].
func (n numbers) ID(topic, schema string) (int64, error) { return n(topic, schema) }

// openClient returns the client of a registry, which answers the question that was left.
func openClient(ctx context.Context, cfg registry.Config, away *registry.AwayError) (*registry.Client, error) {
	client := registry.New(cfg)
	if away == nil || away.Name != cfg.Name {
		return client, nil
	}
	_, err := client.ID(ctx, away.Schema)
	return client, err
}

// asking is the printer that a session has.
func (r registryPrinter) asking(ctx context.Context, client SchemaIDs) shape.Printer {
	id := func(s avro.Schema) (int64, error) {
		subject, err := r.subject(s)
		if err != nil {
			return 0, err
		}
		schema := registry.Schema{Subject: subject, Text: s.Text}
		if r.group != nil {
			schema.Group = r.group(s)
		}
		id, err := client.ID(ctx, schema)
		if err == nil && r.id32 && id > math.MaxInt32 {
			return 0, &registry.RefusedError{
				Name: r.registry().Name, Subject: subject,
				Reason: fmt.Sprintf("the registry returned the id %d, which does not fit the 32 bits of the wire format", id),
			}
		}
		return id, err
	}
	r.Register = func(s avro.Schema) ([]byte, error) {
		known, err := id(s)
		if err != nil || r.front == nil {
			return nil, err
		}
		return r.front(known), nil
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
	if r.as != nil {
		return r.as(r.Register)
	}
	return r.Converter
}
