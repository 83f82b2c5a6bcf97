package kafka

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	kafkago "github.com/segmentio/kafka-go"
	"github.com/segmentio/kafka-go/sasl"
	"go.uber.org/zap"

	"cdcd/sink/internal/kerberos"
	"cdcd/sink/login"
	"cdcd/sink/target"
)

const kerberosService = "sasl.kerberos.service.name"

// usesKerberos reports whether the mechanism is GSSAPI. That is Java's default, so Kerberos
// configurations often omit it.
func (k *propertyParser) usesKerberos() bool {
	mechanism := k.props["sasl.mechanism"]
	return mechanism == "GSSAPI" || (mechanism == "" && (k.props[kerberosService] != "" || strings.Contains(k.props[jaasConfig], "Krb5LoginModule")))
}

// parseKerberos reads the options of Java's Krb5LoginModule.
func (k *propertyParser) parseKerberos() {
	given, ok := k.resolveJAASOptions(k.props[jaasConfig], func(name string) bool {
		return slices.Contains([]string{"useKeyTab", "keyTab", "principal", "serviceName"}, name)
	})
	if !ok {
		return
	}
	service := k.trimmed(kerberosService)
	l := &kerberos.Login{
		Principal: given["principal"], Service: cmp.Or(given["serviceName"], service),
		Keytab: strings.TrimPrefix(strings.TrimPrefix(given["keyTab"], "FILE:"), "file:"),
	}
	k.config.SASL = SASL{Mechanism: "GSSAPI", GSSAPI: gssapiMechanism{login: l}}
	switch {
	case !strings.EqualFold(given["useKeyTab"], "true") || l.Keytab == "" || l.Principal == "":
		k.addError(jaasConfig, `: GSSAPI needs a keytab, and cannot use a ticket cache or password; `+
			`want com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true keyTab="…" principal="…";`)
	case l.Service == "":
		k.addError(kerberosService, ": is required for GSSAPI; use the first part of the brokers' principal, usually kafka")
	case service != "" && service != l.Service:
		k.addError(kerberosService, ": differs from serviceName in %s; remove one of them", jaasConfig)
	default:
		if err := l.CheckKeytab(); err != nil {
			k.addError(jaasConfig, ": keyTab: %w", err)
		}
	}
}

type gssapiMechanism struct {
	login *kerberos.Login
	log   *zap.Logger // may be nil
}

// Name implements sasl.Mechanism.
func (gssapiMechanism) Name() string { return "GSSAPI" }

// Start implements sasl.Mechanism.
func (m gssapiMechanism) Start(ctx context.Context) (sasl.StateMachine, []byte, error) {
	session, first, err := m.login.Start(ctx, sasl.MetadataFromContext(ctx).Host, func(err error) {
		if m.log != nil {
			m.log.Warn("cannot renew the Kerberos ticket; check the KDC and the keytab", zap.Error(err))
		}
	})
	if errors.Is(err, login.ErrRefused) {
		err = fmt.Errorf("%w: %w", kafkago.SASLAuthenticationFailed, err)
	} else if err != nil {
		err = target.Retryable("sink", err)
	}
	return gssapiSession{session}, first, err
}

type gssapiSession struct{ *kerberos.Session }

// Next implements sasl.StateMachine.
func (s gssapiSession) Next(_ context.Context, challenge []byte) (bool, []byte, error) {
	done, answer, err := s.Challenge(challenge)
	if err != nil {
		err = fmt.Errorf("%w: %w", kafkago.SASLAuthenticationFailed, err)
	}
	return done, answer, err
}
