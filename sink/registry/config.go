package registry

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"
)

// Config says where a registry is, and what is asked of it.
type Config struct {
	Name string   // of the converter that the registry is for, in errors
	URLs []string // of servers that stand for each other, without user and password
	API  API

	Header http.Header // of each request; it may hold secrets
	TLS    *tls.Config // nil for the system's certificates
	// Trusted returns whom to trust, for each connection; nil for as TLS says.
	Trusted func() (*x509.CertPool, error)

	// Patience bounds how long a request is tried; 0 for the default.
	Patience time.Duration

	// Type is what the schemas are, as JSON and PROTOBUF; "" for Avro.
	Type string
	// Same tells whether values of two schemas of that type are written alike. Avro needs none.
	Same func(ours, there string) bool

	// OtherSpelling returns an equivalent text under which a schema may already be registered.
	// It may be nil.
	OtherSpelling func(text string) string
	// DisabledRules overrides whether a rule is disabled. A key is the name of a rule, its type
	// between underscores, or _default_.
	DisabledRules map[string]bool

	Find      Find
	ID        int64 // of the schema, with [Fixed]
	Normalize bool  // normalize.schemas
	// GlobalID has Apicurio tell the id of a version, and not that of its content.
	GlobalID bool
	Group    string // of Apicurio's artifacts; "" for the default
	Artifact string // the type of those; "" for AVRO
}

// API is what a registry speaks.
type API uint8

// The APIs.
const (
	Confluent API = iota
	Apicurio      // version 2
)

// Find says how the schema of a subject is found.
type Find uint8

// The ways to find a schema.
const (
	Register Find = iota // where it is not there yet, it is registered
	LookUp               // it must be there
	Latest               // the subject's latest one, which must have the same form
	Fixed                // that of a given id, likewise
)

// patience is short against the time that a transaction of Kafka may take: one may be open
// while a new table's schema is registered.
const patience = 10 * time.Second

// ParseURLs reads a list of addresses. User and password, which one of them may have, are
// returned apart; no error has them.
func ParseURLs(list []string) (urls []string, user *url.Userinfo, err error) {
	for _, text := range list {
		u, err := url.Parse(strings.TrimSpace(text))
		if err != nil || u.Host == "" || !slices.Contains([]string{"http", "https"}, u.Scheme) {
			return nil, nil, errors.New("want http://host:port or https://host:port")
		}
		if u.User != nil {
			user, u.User = u.User, nil
		}
		if u.RawQuery != "" || u.Fragment != "" {
			return nil, nil, errors.New("a URL has a query or a fragment; in a password, write %3F for ? and %23 for #")
		}
		urls = append(urls, strings.TrimRight(u.String(), "/"))
	}
	if len(urls) == 0 {
		return nil, nil, errors.New("is not set")
	}
	return urls, user, nil
}
