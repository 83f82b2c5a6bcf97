package config

import (
	"errors"
	"fmt"
	"net/netip"
	"net/url"
	"time"

	"cdcd/connector/property"
)

// NotificationConfig selects the channels for notifications, such as snapshot progress. The
// zero value disables notifications.
type NotificationConfig struct {
	Topic   string // the Kafka topic for notifications; empty if disabled
	Log     bool   // log notifications, without row values
	Keep    bool   // keep recent notifications in the connector's status
	Webhook WebhookConfig
}

// WebhookConfig configures the http notification channel. An empty URL disables it.
type WebhookConfig struct {
	URL     property.Secret // secret because it may contain a token
	Timeout time.Duration   // the timeout for each request
	Retries int
	Private bool // the endpoint may have a loopback, private or link-local address
}

// Admit returns an error if notifications must not be sent to the address.
func (w WebhookConfig) Admit(to netip.Addr) error {
	shared := netip.MustParsePrefix("100.64.0.0/10") // carrier-grade NAT (RFC 6598), not public
	if to = to.Unmap(); w.Private || (to.IsGlobalUnicast() && !to.IsPrivate() && !shared.Contains(to)) {
		return nil
	}
	return errors.New("the webhook's address is not public: set notification.http.allow.private.networks=true to allow it")
}

// parseWebhook parses the notification.http.* properties. It checks here whether a literal IP
// address is allowed; a host name is checked after DNS resolution, when connecting.
// Source: HttpNotificationChannel.validateNotificationUrl.
func (p *parser) parseWebhook() WebhookConfig {
	const name = "notification.http.url"
	w := WebhookConfig{
		URL: p.v.Secret(name), Timeout: p.v.Duration("notification.http.timeout.ms"),
		Retries: int(p.v.Int("notification.http.retries")), Private: p.v.Bool("notification.http.allow.private.networks"),
	}
	u, err := url.Parse(w.URL.Reveal())
	if err != nil || u.Hostname() == "" || (u.Scheme != "http" && u.Scheme != "https") {
		p.fail(name, "the http channel requires an http or https URL with a host")
		return w
	}
	if to, err := netip.ParseAddr(u.Hostname()); err == nil {
		if err := w.Admit(to); err != nil {
			p.fail(name, "%v", err)
		}
	}
	return w
}

// Enabled reports whether any notification channel is enabled.
func (n NotificationConfig) Enabled() bool { return n != NotificationConfig{} }

// parseNotifications parses the notification.* properties.
// Source: SinkNotificationChannel.validateNotificationTopicName.
func (p *parser) parseNotifications() NotificationConfig {
	const channels, topic = "notification.enabled.channels", "notification.sink.topic.name"
	var n NotificationConfig
	for _, channel := range p.v.List(channels) {
		switch channel {
		case "sink":
			if n.Topic = p.v.Text(topic); n.Topic == "" {
				p.fail(topic, "is required because %s lists sink", channels)
			}
		case "log":
			n.Log = true
		case "http":
			n.Webhook = p.parseWebhook()
		case "jmx":
			n.Keep = true
			p.warn(channels, "cdcd has no JMX; use GET /connectors/<name>/notifications for recent notifications and /metrics for the MBean attributes")
		default:
			p.warn(channels, fmt.Sprintf("unknown channel %q: want sink, log, http or jmx", channel))
		}
	}
	if p.v.Set(topic) && n.Topic == "" {
		p.warn(topic, "has no effect: "+channels+" does not list sink")
	}
	if name := "notification.http.url"; p.v.Set(name) && n.Webhook.URL.IsZero() {
		p.warn(name, "has no effect: "+channels+" does not list http")
	}
	return n
}
