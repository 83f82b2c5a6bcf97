package source

import (
	"time"

	"cdcd/event"
	"cdcd/internal/base/redact"
	"cdcd/internal/base/relogin"
	"cdcd/internal/cloud/awsauth"
)

// Config holds the connection settings and a connector's requirements for the server. It is
// safe to print, because secrets are masked.
type Config struct {
	Host string
	Port uint16
	// List is nil unless there are several servers. Host and Port are then one of them.
	List *ServerList
	User string
	// UserReference is the reference, such as ${env:NAME}, that User was read from, if any.
	// Login errors show it instead of the user name.
	UserReference string
	Password      redact.Secret
	IAM           *awsauth.RDS // if set, each login uses TLS and a new token instead of Password
	// Keeper replaces the credentials after a refused login, and delays the next one. It may be nil.
	Keeper         *relogin.Keeper[Credentials]
	TLS            TLS
	KeyInClear     bool // a login may fetch the server's RSA key without TLS
	ConnectTimeout time.Duration
	QueryTimeout   time.Duration // 0 disables the timeout
	LimitSignalSQL bool          // see [Server.SetSignalSQL]
	// InitialStatements run on every connection. They may contain sensitive values and are
	// never logged.
	InitialStatements []string

	// [Check] validates the following fields against the server.
	Flavor   event.Flavor
	ServerID uint32 // the connector's server ID as a replica
	Queries  bool   // records include the statement (include.query)
	Comments bool   // SQL comments become record headers (cdcd.context.headers)
}

// Address returns host:port.
func (c Config) Address() string { return Endpoint{c.Host, c.Port}.String() }
