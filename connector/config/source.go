package config

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"cdcd/source"
)

// Source returns the settings for connections to the database server.
func (c Config) Source() source.Config {
	return source.Config{
		Host: c.Host, Port: c.Port, List: c.Servers, User: c.User, UserReference: c.userReference, Password: c.Password, IAM: c.IAM, Keeper: c.Keeper, TLS: c.TLS, KeyInClear: c.KeyInClear,
		ConnectTimeout: c.ConnectTimeout, QueryTimeout: c.QueryTimeout, LimitSignalSQL: c.LimitSignalSQL, InitialStatements: c.InitialStatements,
		Flavor: c.Flavor, ServerID: c.ServerID, Queries: c.Format.Query, Comments: len(c.Format.Tags) > 0,
	}
}

// Limits of database.hostname.
const (
	maxServers    = 16
	maxHostLength = 255
)

func (p *parser) parseServers(c *Config) {
	const name = "database.hostname"
	c.Port = uint16(p.v.Int("database.port"))
	var endpoints []source.Endpoint
	for entry := range strings.SplitSeq(p.v.Text(name), ",") {
		e, err := parseEndpoint(strings.TrimSpace(entry), c.Port)
		switch {
		case len(endpoints) == maxServers:
			p.fail(name, "has more than %d entries", maxServers)
			return
		case err != nil:
			p.fail(name, "entry %d: %v", len(endpoints)+1, err)
			return
		case slices.ContainsFunc(endpoints, func(o source.Endpoint) bool { return strings.EqualFold(o.String(), e.String()) }):
			p.fail(name, "entry %d repeats an earlier one", len(endpoints)+1)
			return
		}
		endpoints = append(endpoints, e)
	}
	c.Host, c.Port = endpoints[0].Host, endpoints[0].Port
	if len(endpoints) > 1 {
		c.Servers = &source.ServerList{
			Endpoints: endpoints, Timeout: p.v.Duration("cdcd.failover.timeout.ms"), StallTimeout: p.v.Duration("cdcd.failover.stall.ms"),
		}
		p.warnOfWrites()
	}
}

// warnOfWrites reports the properties with which a connector writes to its current server.
func (p *parser) warnOfWrites() {
	const text = "writes to the current server of the list; on a replica, that creates errant transactions, which can prevent a failover"
	if p.v.Text("heartbeat.action.query") != "" {
		p.warn("heartbeat.action.query", text)
	}
	if p.v.Set("read.only") && !p.v.Bool("read.only") {
		p.warn("read.only", "false "+text)
	}
}

// parseEndpoint parses host, host:port, an IPv6 address, or [IPv6 address]:port.
func parseEndpoint(entry string, defaultPort uint16) (source.Endpoint, error) {
	e := source.Endpoint{Host: strings.Trim(entry, "[]"), Port: defaultPort}
	if host, text, err := net.SplitHostPort(entry); err == nil {
		port, err := strconv.ParseUint(text, 10, 16)
		if err != nil || port == 0 {
			return e, errors.New("want a port from 1 to 65535")
		}
		e = source.Endpoint{Host: host, Port: uint16(port)}
	}
	if len(e.Host) > maxHostLength {
		return e, fmt.Errorf("the host is longer than %d characters", maxHostLength)
	}
	if _, err := netip.ParseAddr(e.Host); err != nil && (e.Host == "" || strings.ContainsAny(e.Host, ":[]")) {
		return e, errors.New("want host, host:port or [IPv6 address]:port")
	}
	return e, nil
}
