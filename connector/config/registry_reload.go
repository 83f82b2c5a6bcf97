package config

import (
	"slices"
	"sync/atomic"

	"cdcd/sink/format"
	"cdcd/sink/printer/cloudevents"
	"cdcd/sink/registry"
	"cdcd/sink/shape"
)

// WithRegistryReload returns a configuration whose schema registry clients call reread after a rejected login.
// Later clients start with the new credentials.
func (c Config) WithRegistryReload(reread func() (Config, error)) Config {
	addReloads(&c.Format, reread)
	if c.legacy != nil {
		c.legacy = new(*c.legacy)
		addReloads(&c.legacy.format, reread)
	}
	return c
}

func addReloads(cfg *format.Config, reread func() (Config, error)) {
	for _, printer := range []*shape.Printer{&cfg.KeyPrinter, &cfg.ValuePrinter} {
		*printer = mapRegistry(*printer, func(configured func() registry.Config) func() registry.Config {
			return keepReloaded(configured, reread)
		})
	}
}

// mapRegistry returns a copy of a serializer with other registry settings, if it has any.
func mapRegistry(printer shape.Printer, replace func(func() registry.Config) func() registry.Config) shape.Printer {
	switch p := printer.(type) {
	case registryPrinter:
		p.registry = replace(p.registry)
		return p
	case extJSONPrinter:
		p.registry = replace(p.registry)
		return p
	case cloudevents.Converter:
		p.Data = mapRegistry(p.Data, replace)
		return p
	}
	return printer
}

// keepReloaded returns the configured settings with a Reload function, and with the credentials of its last call.
func keepReloaded(configured func() registry.Config, reread func() (Config, error)) func() registry.Config {
	var latest atomic.Pointer[registry.Config]
	return func() registry.Config {
		c := configured()
		if now := latest.Load(); now != nil {
			c.Header, c.OAuth = now.Header, now.OAuth
		}
		c.Reload = func() (registry.Config, error) {
			now, err := reloadRegistry(c, reread)
			if err == nil {
				latest.Store(&now)
			}
			return now, err
		}
		return c
	}
}

// reloadRegistry returns the current settings of a registry. It returns c if the URLs have
// changed, because the new credentials then belong to another registry.
func reloadRegistry(c registry.Config, reread func() (Config, error)) (registry.Config, error) {
	now, err := reread()
	if err != nil {
		return c, err
	}
	for _, printer := range []shape.Printer{now.Format.KeyPrinter, now.Format.ValuePrinter} {
		mapRegistry(printer, func(settings func() registry.Config) func() registry.Config {
			if current := settings(); current.Name == c.Name && slices.Equal(current.URLs, c.URLs) {
				c = current
			}
			return settings
		})
	}
	return c, nil
}
