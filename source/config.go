package source

import (
	"net"
	"strconv"
	"time"

	"cdcd/event"
	"cdcd/internal/redact"
)

// Config says how to reach a server, and what a connector expects of it. It may be printed:
// secrets are masked.
type Config struct {
	Host           string
	Port           uint16
	User           string
	UserReference  string // if set, login errors show this instead of User
	Password       redact.Secret
	TLS            TLS
	KeyInClear     bool // a login may fetch the server's RSA key without TLS
	ConnectTimeout time.Duration
	QueryTimeout   time.Duration // 0 for none
	// InitialStatements run on every connection. They may hold values, and are never logged.
	InitialStatements []string

	// [Check] compares these with the server.
	Flavor   event.Flavor
	ServerID uint32 // our id as a replica
	Queries  bool   // records include the statement (include.query)
	Comments bool   // headers come from the statement's comment (cdcd.context.headers)
}

// Address returns host:port.
func (c Config) Address() string { return net.JoinHostPort(c.Host, strconv.Itoa(int(c.Port))) }
