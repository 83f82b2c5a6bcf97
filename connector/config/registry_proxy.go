package config

import (
	"net"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"cdcd/sink/registry"
)

// parseEnvironmentProxy applies HTTPS_PROXY only on request. Java and cdcd 0.2 ignore it, so an
// internal registry is often missing from NO_PROXY.
func (p *parser) parseEnvironmentProxy(c *registry.Config, prefix string) {
	if p.v.Bool(prefix + "cdcd.proxy.from.environment") {
		c.Proxy = http.ProxyFromEnvironment
	}
}

// parseConfluentProxy reads proxy.host and proxy.port, which override the environment.
// Source: RestService.setProxy.
func (p *parser) parseConfluentProxy(c *registry.Config, prefix string) {
	p.parseEnvironmentProxy(c, prefix)
	o := clientOptions{p, []string{prefix + "schema.registry.", prefix}}
	hasHost, port := o.has("proxy.host"), p.v.Int(o.spelling("proxy.port"))
	switch {
	case hasHost && p.v.Wrong(o.name("proxy.port")):
	case hasHost && port > 0:
		if c.Proxy = fixedProxy(o.text("proxy.host"), port); c.Proxy == nil {
			p.fail(o.name("proxy.host"), "want a host name or an IP address, without credentials or a port")
		}
	case hasHost:
		p.warn(o.spelling("proxy.host"), "has no effect without proxy.port")
	case port > 0:
		p.warn(o.spelling("proxy.port"), "has no effect without proxy.host")
	}
}

// fixedProxy returns nil if host, which may begin with http:// or https://, is invalid.
func fixedProxy(host string, port int64) func(*http.Request) (*url.URL, error) {
	scheme := "http://"
	if strings.HasPrefix(host, "https://") {
		scheme = "https://"
	}
	host = strings.Trim(strings.TrimPrefix(host, scheme), "[]")
	u, err := url.Parse(scheme + net.JoinHostPort(host, strconv.FormatInt(port, 10)))
	if err != nil || host == "" || u.Hostname() != host {
		return nil
	}
	return http.ProxyURL(u)
}
