package pulsar

import (
	"context"
	"strings"

	"cdcd/internal/problem"
)

const maxRedirects = 20

// route is a broker's response to a topic lookup.
type route struct {
	broker        string // host:port
	proxied       bool   // the broker is reached through the service URL
	redirect      bool   // the lookup must be repeated on that broker
	authoritative bool   // a flag that the repeated lookup must carry
}

// lookUp returns the route to the broker that would serve a topic. The topic need not exist.
func (p *probe) lookUp(ctx context.Context, topic, listener string, authoritative bool) (route, error) {
	request := protoMessage{}.withString(lookupTopic, topic).withNumber(lookupRequestID, 0).withString(lookupListener, listener)
	if authoritative {
		request = request.withNumber(lookupAuthoritative, 1)
	}
	response, err := p.roundTrip(ctx, commandLookup, request, commandLookupResponse)
	if err != nil {
		return route{}, err
	}
	url := response.bytes(routeURL)
	if p.tls != nil {
		url = response.bytes(routeTLSURL)
	}
	_, broker, _ := strings.Cut(string(url), "://")
	return route{
		broker: broker, proxied: response.number(routeProxied) == 1,
		redirect: response.number(routeType) == routeTypeRedirect, authoritative: response.number(routeAuthoritative) == 1,
	}, responseError(response, routeError)
}

// dialTopic connects to the broker that serves a topic.
func dialTopic(ctx context.Context, cfg Config, tokens *tokenSource, topic string) (*probe, error) {
	service, to := cfg.addresses, route{redirect: true}
	for range maxRedirects {
		p, err := dialProbe(ctx, &cfg, tokens)
		if err != nil || !to.redirect {
			return p, err
		}
		to, err = p.lookUp(ctx, topic, cfg.client.ListenerName, to.authoritative)
		p.close()
		if err != nil {
			return nil, err
		}
		cfg.addresses, cfg.proxyTarget = []string{to.broker}, ""
		if to.proxied {
			cfg.addresses, cfg.proxyTarget = service, to.broker
		}
	}
	return nil, problem.New("pulsar.disconnected", "the topic lookup was redirected too often")
}
