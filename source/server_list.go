package source

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"time"

	"cdcd/internal/problem"
)

// Endpoint is the address of a server.
type Endpoint struct {
	Host string
	Port uint16
}

// String returns host:port.
func (e Endpoint) String() string { return net.JoinHostPort(e.Host, strconv.Itoa(int(e.Port))) }

// ServerList holds the servers among which a connector fails over.
type ServerList struct {
	Endpoints    []Endpoint    // in order of preference
	Timeout      time.Duration // the time in which a reachable server responds
	StallTimeout time.Duration // the time for which a server may apply nothing while another is ahead
}

// At returns the settings for connections to e only.
func (c Config) At(e Endpoint) Config {
	c.Host, c.Port, c.List = e.Host, e.Port, nil
	return c
}

// Choose returns the settings for one server of c.List: the one with the given server_uuid or
// MariaDB server_id if it is reachable, and otherwise the first reachable one. It tries c.Host
// first. Without a list, it returns c.
func (c Config) Choose(ctx context.Context, serverID string) (Config, error) {
	if c.List == nil {
		return c, nil
	}
	first := Endpoint{c.Host, c.Port}
	others := slices.DeleteFunc(slices.Clone(c.List.Endpoints), func(e Endpoint) bool { return e == first })
	var reachable []Endpoint
	var errs []error
	failed := errors.New("no server in database.hostname is reachable")
	for _, e := range append([]Endpoint{first}, others...) {
		switch id, err := queryServerID(ctx, c.At(e), c.List.Timeout); {
		case err != nil:
			failed, errs = fmt.Errorf("%w; %w", failed, err), append(errs, err)
		case serverID == "" || id == serverID:
			return c.At(e), nil
		default:
			reachable = append(reachable, e)
		}
	}
	if len(reachable) == 0 {
		return c, problem.Among(failed, errs)
	}
	return c.At(reachable[0]), nil
}

func queryServerID(ctx context.Context, cfg Config, timeout time.Duration) (string, error) {
	cfg.ConnectTimeout, cfg.QueryTimeout = timeout, timeout
	srv, err := Dial(ctx, cfg)
	if err != nil {
		return "", err
	}
	defer func() { _ = srv.Quit() }()
	var info ServerInfo
	err = InspectVariables(ctx, srv, &info)
	return info.ServerID, err
}
