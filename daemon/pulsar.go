package daemon

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"go.uber.org/zap"

	"cdcd/connector/config"
	"cdcd/connector/property"
	"cdcd/event"
	"cdcd/internal/problem"
	"cdcd/sink/pulsar"
	"cdcd/sink/target"
)

const (
	pulsarType       = "pulsar"
	pulsarPrefix     = "cdcd.sink.pulsar." // the prefix in connector properties
	nodePulsarPrefix = "pulsar."           // the prefix in cdcd.yaml
)

// pulsarTarget resolves the references in cdcd.yaml for each connection, so that a new session
// uses rotated credentials.
type pulsarTarget struct {
	node      Config
	connector config.Config
	log       *zap.Logger
}

// Name implements [target.Target].
func (pulsarTarget) Name() string { return pulsarType }

// Peek returns no position, because only raft stores it.
func (pulsarTarget) Peek(context.Context) (target.Peeked, error) { return target.Peeked{}, nil }

// Open implements [target.Target].
func (t pulsarTarget) Open(ctx context.Context, h target.Hooks) (target.Sink, error) {
	resolved, err := t.resolve()
	if err != nil {
		return nil, err
	}
	return resolved.Open(ctx, h)
}

// Examine implements [target.Target].
func (t pulsarTarget) Examine(ctx context.Context, n target.Needs) target.Report {
	resolved, err := t.resolve()
	if err != nil {
		return target.Report{Found: []event.Finding{{Fatal: true, Text: err.Error()}}}
	}
	r := resolved.Examine(ctx, n)
	r.Found = append(r.Found, resolved.Config.RetentionWarning())
	return r
}

func (t pulsarTarget) scan(ctx context.Context, topic string, visit func(time.Time, []byte) error) error {
	resolved, err := t.resolve()
	if err != nil {
		return err
	}
	return resolved.Scan(ctx, topic, visit)
}

func (t pulsarTarget) resolve() (pulsar.Target, error) {
	props := t.node.mergePulsar(t.connector)
	if err := resolvePulsar(t.node.references(), props, t.connector.SinkOptions); err != nil {
		return pulsar.Target{}, target.Retryable("sink", err)
	}
	cfg, err := pulsar.ParseProperties(pulsarPrefix, props)
	if err != nil {
		return pulsar.Target{}, target.Permanent(err)
	}
	return pulsar.Target{
		Config: cfg, Connector: t.connector.Name, Cluster: t.node.Cluster.Name, Logger: t.log,
		Text: t.connector.TextValues, BinaryKeys: !t.connector.TextKeys,
	}, nil
}

// mergePulsar returns a connector's Pulsar settings. Those inherited from the node are unresolved.
func (c Config) mergePulsar(cfg config.Config) map[string]string {
	own := map[string]string{}
	for name, value := range cfg.SinkOptions {
		own[name] = value.Reveal()
	}
	return pulsar.MergeProperties(c.Pulsar, own)
}

// resolvePulsar replaces the references in props, except in the settings that are already resolved.
func resolvePulsar(refs property.References, props map[string]string, resolved map[string]property.Secret) error {
	for _, name := range slices.Sorted(maps.Keys(props)) {
		if _, ok := resolved[name]; ok || props[name] == "" {
			continue
		}
		value, err := refs.Resolve(props[name])
		if err == nil && value == "" {
			err = errors.New("the reference is empty")
		}
		if err != nil {
			return problem.Kind{Subject: nodePulsarPrefix + name}.Errorf("%s%s: %w", nodePulsarPrefix, name, err)
		}
		props[name] = value
	}
	return nil
}

// checkNodePulsar validates the pulsar section of cdcd.yaml, including its references and files.
func (c Config) checkNodePulsar(refs property.References, log *zap.Logger) error {
	props := maps.Clone(c.Pulsar)
	if err := resolvePulsar(refs, props, nil); err != nil || len(props) == 0 {
		return err
	}
	cfg, err := pulsar.ParseProperties(nodePulsarPrefix, props)
	for _, w := range cfg.Warnings {
		log.Warn("problem with a Pulsar setting", zap.String("warning", w.Error()))
	}
	if err != nil {
		return err
	}
	return cfg.CheckFiles()
}

// checkConnectorPulsar validates a connector's Pulsar settings together with those that it
// inherits. It reads no file and resolves no reference.
func (c Config) checkConnectorPulsar(cfg config.Config) (warnings []property.Warning, errs []property.Error) {
	parsed, err := pulsar.ParseProperties("", c.mergePulsar(cfg))
	for _, w := range parsed.Warnings {
		if _, own := cfg.SinkOptions[w.Name]; own {
			warnings = append(warnings, property.Warning{Name: pulsarPrefix + w.Name, Text: w.Err.Error()})
		}
	}
	if err == nil && parsed.ServiceURL == "" && c.hasSink() {
		errs = append(errs, property.Error{Name: pulsarPrefix + "client.serviceUrl", Text: "is required, because cdcd.yaml has no pulsar.client.serviceUrl"})
	}
	var joined interface{ Unwrap() []error }
	if !errors.As(err, &joined) {
		return warnings, errs
	}
	for _, one := range joined.Unwrap() {
		e, _ := errors.AsType[*pulsar.PropertyError](one)
		switch _, own := cfg.SinkOptions[e.Name]; {
		case own || c.Pulsar[e.Name] == "":
			errs = append(errs, property.Error{Name: pulsarPrefix + e.Name, Text: e.Err.Error(), Code: problem.Of(e).Code})
		case !strings.Contains(c.Pulsar[e.Name], "${"):
			errs = append(errs, property.Error{Name: pulsarPrefix + e.Name, Text: e.Err.Error() + " (inherited from cdcd.yaml)", Code: problem.Of(e).Code})
		}
	}
	return warnings, errs
}
