package main

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strings"

	"github.com/spf13/cobra"

	"cdcd/api/connect"
	"cdcd/connector/property"
	"cdcd/daemon"
	"cdcd/keystore"
	"cdcd/textfile"
)

// nodeFlags selects a node's HTTP address and the credentials for it.
type nodeFlags struct {
	node   string
	config string
	token  string
	ca     string
}

func (f *nodeFlags) register(cmd *cobra.Command) {
	cmd.Flags().StringVar(&f.node, "node", "", "URL of the node, such as http://127.0.0.1:8083 (default: http.listen in --config)")
	cmd.Flags().StringVar(&f.token, "token", "", "API token, or a reference such as '${env:NAME}' (default: http.token in --config, unless --node is set)")
	cmd.Flags().StringVar(&f.ca, "ca", "", "PEM file with the CA of the node's certificate (default: the system's CAs)")
}

// nodeClient calls a node's HTTP API.
type nodeClient struct {
	url       string
	token     string // optional
	client    *http.Client
	authHint  string // appended to the error for status 401 or 403
	noTimeout bool   // the node limits the duration of the request
	maxBytes  int64  // limits a response; 0 for maxNodeResponse
}

// Limits of a response body. A node's is larger, because it may contain all table definitions.
const (
	maxNodeResponse    = 256 << 20
	maxConnectResponse = 32 << 20
)

// newClient returns a client for --node, or else for the node in the configuration file.
func (f *nodeFlags) newClient() (n nodeClient, err error) {
	trust, name, refs := f.ca, "", property.References{}
	if f.node == "" {
		cfg, err := daemon.LoadConfig(f.config)
		if err != nil {
			return n, fmt.Errorf("cannot locate the node; pass --node http://host:port or --config FILE: %w", err)
		}
		n.url = "http://" + dialAddress(cfg.HTTP.Listen)
		if cfg.HTTP.TLS.Cert != "" {
			n.url = "https://" + dialAddress(cfg.HTTP.Listen)
			trust = cmp.Or(trust, cfg.HTTP.TLS.Cert) // by default, pin the node's own certificate
			if name, err = certificateHost(cfg.HTTP.TLS.Cert); err != nil {
				return n, fmt.Errorf("http.tls: %w", err)
			}
		}
		if f.token == "" {
			f.token, refs = cfg.HTTP.Token, cfg.ConnectorWorker().References
		}
	} else if n.url, err = nodeURL(f.node); err != nil {
		return n, err
	}
	if n.token, err = refs.Resolve(f.token); err != nil {
		return n, fmt.Errorf("cannot resolve the node's API token: %w", err)
	}
	if n.token == "" {
		n.authHint = "\nNo token was sent; pass one with --token"
	}
	transport := &http.Transport{Proxy: http.ProxyFromEnvironment, ForceAttemptHTTP2: true, TLSClientConfig: &tls.Config{MinVersion: tls.VersionTLS12, ServerName: name}}
	if trust != "" {
		if transport.TLSClientConfig.RootCAs, err = (keystore.Store{Path: trust}).Trusted(); err != nil {
			return n, err
		}
	}
	n.client = &http.Client{Transport: transport}
	return n, nil
}

// certificateHost returns a host name or address that the certificate is valid for.
func certificateHost(path string) (string, error) {
	text, err := textfile.Read(path)
	if err != nil {
		return "", err
	}
	block, _ := pem.Decode(text)
	if block == nil {
		return "", fmt.Errorf("%s contains no PEM certificate; check the path and the file's format", path)
	}
	cert, err := x509.ParseCertificate(block.Bytes)
	switch {
	case err != nil:
		return "", fmt.Errorf("%s: %w", path, err)
	case len(cert.DNSNames) > 0:
		return strings.Replace(cert.DNSNames[0], "*", "node", 1), nil
	case len(cert.IPAddresses) > 0:
		return cert.IPAddresses[0].String(), nil
	}
	return "", fmt.Errorf("the certificate %s has no subject alternative name (SAN); issue one that names the node's host", path)
}

// nodeURL validates the value of --node.
func nodeURL(text string) (string, error) {
	u, err := url.Parse(text)
	if err != nil || (u.Scheme != "http" && u.Scheme != "https") || u.Host == "" || u.RawQuery != "" || strings.Contains(u.Path, "@") {
		return "", errors.New("--node must look like http://host:port or https://host") // the error of url.Parse could contain a password
	}
	return strings.TrimSuffix(u.String(), "/"), nil
}

// dialAddress converts a listen address to an address that a local client can dial.
func dialAddress(listen string) string {
	host, port, err := net.SplitHostPort(listen)
	if err != nil {
		return listen
	}
	if ip := net.ParseIP(host); host == "" || ip.IsUnspecified() {
		host = "localhost"
	}
	return net.JoinHostPort(host, port)
}

// do sends a request with an optional JSON body, and returns the response body. If the node
// responds with an error message, the error wraps a [connect.Problem].
func (n nodeClient) do(ctx context.Context, method, path string, body any) ([]byte, error) {
	if !n.noTimeout {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, clusterTimeout)
		defer cancel()
	}
	var sent io.Reader = http.NoBody
	if body != nil {
		text, err := json.Marshal(body)
		if err != nil {
			return nil, err
		}
		sent = bytes.NewReader(text)
	}
	req, err := http.NewRequestWithContext(ctx, method, n.url+path, sent)
	if err != nil {
		return nil, err
	}
	if body != nil {
		req.Header.Set("Content-Type", "application/json")
	}
	if n.token != "" {
		req.Header.Set("Authorization", "Bearer "+n.token)
	}
	resp, err := n.client.Do(req)
	if dial, ok := errors.AsType[*net.OpError](err); ok && dial.Op == "dial" {
		return nil, fmt.Errorf("cannot reach a cdcd node at %s: %w; start it with cdcd run, or check --node or http.listen", req.URL.Host, dial)
	}
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	limit := cmp.Or(n.maxBytes, maxNodeResponse)
	answer, err := io.ReadAll(io.LimitReader(resp.Body, limit+1))
	if int64(len(answer)) > limit {
		err = fmt.Errorf("it exceeds the limit of %d MiB; check the URL", limit>>20)
	}
	if err != nil {
		return nil, fmt.Errorf("read the response from %s: %w", req.URL.Redacted(), err)
	}
	if resp.StatusCode < 300 {
		return answer, nil
	}
	problem := &connect.Problem{}
	if err := json.Unmarshal(answer, problem); err != nil || problem.Message == "" || problem.Code == 0 {
		return nil, fmt.Errorf("%s returned %s", req.URL.Redacted(), resp.Status)
	}
	if problem.Code == http.StatusUnauthorized || problem.Code == http.StatusForbidden {
		problem.Message += n.authHint
	}
	if isUnknownRoute(problem) {
		return nil, fmt.Errorf("%s returned %w; check the URL, or upgrade the node if it runs an older release", req.URL.Redacted(), problem)
	}
	return nil, fmt.Errorf("%s returned %s: %w", req.URL.Redacted(), resp.Status, problem)
}

// isNotFound reports whether a node responded with the error code 404.
func isNotFound(err error) bool {
	problem, ok := errors.AsType[*connect.Problem](err)
	return ok && problem.Code == http.StatusNotFound
}

// doJSON is like do, but decodes the response body into response.
func (n nodeClient) doJSON(ctx context.Context, method, path string, body, response any) error {
	text, err := n.do(ctx, method, path, body)
	if err != nil {
		return err
	}
	return json.Unmarshal(text, response)
}
