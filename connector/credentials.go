package connector

import (
	"errors"
	"fmt"

	"cdcd/connector/config"
	"cdcd/internal/base/relogin"
	"cdcd/internal/problem"
	"cdcd/sink/kafka"
	"cdcd/source"
)

// errUnresolved means that a ${...} reference in the configuration, such as a password, can no
// longer be resolved.
var errUnresolved = problem.Kind{Code: "secret.reload", Generic: true, Retry: problem.Always, Class: problem.Login, Link: problem.NoLink}.
	New("cannot reload the configuration")

// addKeepers makes every connection of a configuration call reread after a refused login. reread may be nil.
func addKeepers(cfg *config.Config, reread func() (config.Config, error)) {
	if reread == nil {
		return
	}
	cfg.Keeper = relogin.New(func() (source.Credentials, error) {
		now, err := reread()
		return now.Source().Credentials(), err
	}, source.Credentials.Equal)
	*cfg = cfg.WithRegistryReload(reread)
	withReload := func(secure kafka.Config, find func(config.Config) *kafka.Config) kafka.Config {
		secure.SASL = secure.SASL.WithReload(func() (kafka.SASL, error) {
			now, err := reread()
			if found := find(now); err == nil && found != nil {
				return found.SASL, nil
			}
			return secure.SASL, err
		})
		return secure
	}
	if own := findProducerLogin(*cfg); own != nil {
		cfg.Sink.Kafka = &config.KafkaOverride{Brokers: cfg.Sink.Kafka.Brokers, Secure: new(withReload(*own, findProducerLogin))}
	}
	if own := findSignalLogin(*cfg); own != nil {
		secure := withReload(*own, findSignalLogin)
		cfg.Signals.Kafka.Secure = func() kafka.Config { return secure }
	}
}

func findProducerLogin(cfg config.Config) *kafka.Config {
	if cfg.Sink.Kafka == nil {
		return nil
	}
	return cfg.Sink.Kafka.Secure
}

func findSignalLogin(cfg config.Config) *kafka.Config {
	if cfg.Signals.Kafka.Secure == nil {
		return nil
	}
	return new(cfg.Signals.Kafka.Secure())
}

// reloadCredentials resolves the configuration's ${...} references again before a session, because more
// than a password may have been rotated.
func (r *runner) reloadCredentials() error {
	if r.lastErr == nil || r.deps.Reread == nil {
		return nil
	}
	now, err := r.deps.Reread()
	if err != nil {
		return fmt.Errorf("%w: %w", errUnresolved, err)
	}
	if errors.Is(r.lastErr, source.ErrAccess) {
		r.cfg.IAM = now.IAM
	}
	copyCredentials(&r.cfg, now, kafka.SASL.Renew)
	r.cfg.Keeper.Set(r.cfg.Source().Credentials())
	r.servers = now.Servers
	return nil
}

// rereadConfig returns the configuration with the current credentials and server list.
func (c *Connector) rereadConfig() (config.Config, error) {
	cfg := c.cfg
	if c.deps.Reread == nil {
		return cfg, nil
	}
	now, err := c.deps.Reread()
	if err != nil {
		return cfg, fmt.Errorf("%w: %w", errUnresolved, err)
	}
	// The running producer shares the Kafka login, and a new password may not be valid yet.
	copyCredentials(&cfg, now, func(old, now kafka.SASL) kafka.SASL {
		if old.Mechanism != now.Mechanism {
			return now
		}
		return old
	})
	cfg.Servers = now.Servers
	return cfg, nil
}

// copyCredentials updates the address, login and TLS settings of the database. For Kafka and the object store,
// it updates only the security settings. Other sinks get all options.
func copyCredentials(cfg *config.Config, now config.Config, renew func(old, now kafka.SASL) kafka.SASL) {
	cfg.Host, cfg.Port, cfg.User, cfg.Password, cfg.TLS = now.Host, now.Port, now.User, now.Password, now.TLS
	if !cfg.IAM.Equal(now.IAM) { // otherwise keep the cached AWS credentials, because STS may be unavailable
		cfg.IAM = now.IAM
	}
	if cfg.Archive != nil && now.Archive != nil {
		cfg.Archive = now.Archive
	}
	if own := cfg.Sink.Kafka; own != nil && now.Sink.Kafka != nil {
		cfg.Sink.Kafka = &config.KafkaOverride{Brokers: own.Brokers, Secure: renewLogin(own.Secure, now.Sink.Kafka.Secure, renew)}
	}
	cfg.Large.Store.AccessKeyID, cfg.Large.Store.SecretAccessKey = now.Large.Store.AccessKeyID, now.Large.Store.SecretAccessKey
	if secure := renewLogin(findSignalLogin(*cfg), findSignalLogin(now), renew); secure != nil {
		cfg.Signals.Kafka.Secure = func() kafka.Config { return *secure }
	}
	cfg.SinkOptions = now.SinkOptions
}

// renewLogin returns now, which may be nil, with the SASL settings that renew chooses.
func renewLogin(old, now *kafka.Config, renew func(old, now kafka.SASL) kafka.SASL) *kafka.Config {
	if old == nil || now == nil {
		return now
	}
	renewed := *now
	renewed.SASL = renew(old.SASL, now.SASL)
	return &renewed
}
