package access

import (
	"crypto/tls"
	"fmt"
	"sync"

	"go.uber.org/zap"

	"cdcd/keystore"
	"cdcd/textfile"
)

// TLS names a server's PEM files. The zero value disables TLS.
type TLS struct {
	Cert string // the server certificate and its intermediates
	Key  string // the private key of Cert
	// CA verifies client certificates. If it is empty, the server does not request any.
	CA string
}

// Server returns the TLS configuration, or nil if TLS is disabled. The files are reloaded for
// each connection, so a renewed certificate needs no restart. If reloading fails, the previous
// certificate stays in use.
func (t TLS) Server(log *zap.Logger) (*tls.Config, error) {
	if t == (TLS{}) {
		return nil, nil //nolint:nilnil // http.Server uses a nil configuration for plain HTTP
	}
	last, err := t.loadConfig()
	if err != nil {
		return nil, err
	}
	var mu sync.Mutex // guards last and failed
	failed := false
	return &tls.Config{MinVersion: tls.VersionTLS12, GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) {
		now, err := t.loadConfig()
		mu.Lock()
		defer mu.Unlock()
		if err == nil {
			last = now
		} else if !failed {
			log.Warn("cannot reload http.tls; using the previous certificate until you replace the invalid file", zap.Error(err))
		}
		failed = err != nil
		return last, nil
	}}, nil
}

func (t TLS) loadConfig() (*tls.Config, error) {
	cert, err := textfile.Read(t.Cert)
	if err != nil {
		return nil, err
	}
	key, err := textfile.Read(t.Key)
	if err != nil {
		return nil, err
	}
	pair, err := tls.X509KeyPair(cert, key)
	if err != nil {
		return nil, fmt.Errorf("certificate %s with key %s: %w", t.Cert, t.Key, err)
	}
	c := &tls.Config{MinVersion: tls.VersionTLS12, Certificates: []tls.Certificate{pair}, NextProtos: []string{"h2", "http/1.1"}}
	if t.CA == "" {
		return c, nil
	}
	c.ClientAuth = tls.VerifyClientCertIfGiven
	c.ClientCAs, err = keystore.Store{Path: t.CA}.Trusted()
	return c, err
}
