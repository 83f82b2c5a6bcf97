package main

import (
	"crypto/tls"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"cdcd/connector/property"
	"cdcd/internal/base/message"
	"cdcd/internal/migrate"
	"cdcd/keystore"
)

// migrateFlags holds the command line of cdcd migrate.
type migrateFlags struct {
	node           nodeFlags
	from, to       string
	auth, ca, cert string // for Kafka Connect
	export         migrate.Export
	worker, write  string
	set            []string
	references     bool
	recordChanges  bool
	apply, asJSON  bool
	timeout        time.Duration
}

// parse validates the flags, and stores --set, --worker and --from-file in m.
func (f *migrateFlags) parse(m *migrate.Migration) (err error) {
	switch {
	case (f.from+f.export.Path == "") == (f.to == ""), f.from != "" && f.export.Path != "":
		return errors.New("migrate requires either --from URL, --from-file FILE or --to URL")
	case f.export.Path == "" && (f.export.Release != "" || f.export.Deleted || len(f.export.OtherConnections) > 0):
		return errors.New("--debezium-release, --confirm-deleted and --ignore-connection require --from-file")
	case f.export.Path != "" && f.auth+f.ca+f.cert != "":
		return errors.New("--from-file does not contact Kafka Connect; omit --connect-auth, --connect-ca and --connect-cert")
	case f.write != "" && f.to != "":
		return errors.New("--write saves a file for cdcd, so it requires --from")
	case f.timeout <= 0:
		return errors.New("--timeout must be positive")
	}
	m.Set = property.Map{}
	for _, pair := range f.set {
		name, value, ok := strings.Cut(pair, "=")
		if !ok || name == "" || name == "name" {
			return errors.New("--set requires NAME=VALUE, and cannot rename a connector")
		}
		m.Set[name] = value
	}
	if f.worker != "" {
		m.ConnectWorker, err = migrate.ReadWorker(f.worker)
	}
	if err == nil && f.export.Path != "" {
		m.Export = &f.export
		m.ConnectWorker, err = m.Export.Load(m.ConnectWorker)
	}
	return err
}

// newConnectClient returns a client for Kafka Connect, and its URL without credentials.
func (f *migrateFlags) newConnectClient() (n nodeClient, publicURL string, err error) {
	u, err := url.Parse(strings.TrimRight(f.from+f.to, "/"))
	if err != nil || (u.Scheme != "http" && u.Scheme != "https") || u.Host == "" || u.User != nil || u.RawQuery+u.Fragment != "" {
		return n, "", errors.New("the URL of Kafka Connect must look like http://host:port or https://host; pass credentials with --connect-auth")
	}
	publicURL = u.String()
	if f.auth != "" {
		auth, err := property.References{}.Resolve(f.auth)
		if err != nil {
			return n, "", fmt.Errorf("--connect-auth: %w", err)
		}
		user, password, ok := strings.Cut(auth, ":")
		if !ok {
			return n, "", errors.New("--connect-auth requires USER:PASSWORD")
		}
		u.User = url.UserPassword(user, password)
	}
	config := &tls.Config{MinVersion: tls.VersionTLS12}
	if f.ca != "" {
		if config.RootCAs, err = (keystore.Store{Path: f.ca}).Trusted(); err != nil {
			return n, "", fmt.Errorf("--connect-ca: %w", err)
		}
	}
	if f.cert != "" {
		identity, err := keystore.Store{Path: f.cert}.Identity()
		if err != nil {
			return n, "", fmt.Errorf("--connect-cert: %w", err)
		}
		config.Certificates = []tls.Certificate{identity}
	}
	transport := &http.Transport{Proxy: http.ProxyFromEnvironment, TLSClientConfig: config}
	return nodeClient{url: u.String(), client: &http.Client{Transport: transport}, noTimeout: true, maxBytes: maxConnectResponse}, publicURL, nil
}

var referenceOnly = regexp.MustCompile(`^\$\{\w+:[^{}]+\}$`)

// reverseCommand returns a function that formats the command for the opposite move. Literal
// credentials are replaced with a placeholder.
func (f *migrateFlags) reverseCommand(flags *pflag.FlagSet, publicURL string) func(name string) string {
	line := "cdcd migrate --to "
	if f.to != "" {
		line = "cdcd migrate --from "
	}
	line += message.ShellQuote(publicURL)
	for _, name := range []string{"config", "node", "ca", "token", "connect-auth", "connect-ca", "connect-cert"} {
		value := flags.Lookup(name).Value.String()
		if ((name == "token" || name == "connect-auth") && !referenceOnly.MatchString(value)) || (name == "node" && strings.Contains(value, "@")) {
			value = "..."
		}
		if flags.Changed(name) {
			line += " --" + name + " " + message.ShellQuote(value)
		}
	}
	return func(name string) string { return line + " --apply " + message.ShellQuote(name) }
}
