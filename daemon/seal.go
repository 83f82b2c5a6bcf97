package daemon

import (
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"cdcd/cluster"
	"cdcd/connector/configfile"
	"cdcd/connector/property"
	"cdcd/internal/problem"
)

// secretFile is the name of the encryption key file in the data directory. A single node
// generates the key if cluster.secret is not set.
const secretFile = "secret"

// secretKey returns the key that encrypts passwords in the raft log. It is derived from
// cluster.secret, which all nodes share. Without that setting, a single node generates a key.
func secretKey(c Config, files []configfile.Connector) (property.Key, error) {
	if c.Cluster.Secret != "" {
		text, err := c.references().ResolveKey(c.Cluster.Secret)
		if err != nil {
			return property.Key{}, fmt.Errorf("cluster.secret: %w", err)
		}
		return property.NewKey(property.NewSecret(text))
	}
	if len(c.Cluster.Peers) > 1 {
		if c.Connectors.Watch { // a file that the running node rejects must not prevent its restart
			return property.Key{}, nil
		}
		return property.Key{}, checkNoLiteralSecrets(c.Node.Data, files)
	}
	return loadOrCreateKey(filepath.Join(c.Node.Data, secretFile))
}

// checkNoLiteralSecrets returns an error if a connector file contains a plaintext secret that
// would need encryption. Files that are already stored in the cluster are exempt: earlier
// releases treated fewer properties as secrets, and rejecting those files now would prevent the
// upgrade.
func checkNoLiteralSecrets(data string, files []configfile.Connector) error {
	changed, err := submission{dataDir: data}.changedConnectors(files)
	errs := []error{err}
	for _, f := range files {
		if !slices.Contains(changed, f.Name) {
			continue
		}
		if names := property.HasLiteralSecrets(f.Config); len(names) > 0 {
			errs = append(errs, problem.Errorf("node.secret", "connector %s: %s would be stored unencrypted in the raft log; set cluster.secret to the same random string on every node, "+
				"or use a reference such as ${file:/path} or ${env:NAME}", f.Name, strings.Join(names, ", ")))
		}
	}
	return errors.Join(errs...)
}

// loadOrCreateKey reads the encryption key file, or creates it if it is missing or empty.
// Earlier releases left an empty file if the disk was full at the first start. Replacing that
// file is safe, because nothing was encrypted with it.
func loadOrCreateKey(path string) (property.Key, error) {
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) || (err == nil && len(text) == 0) {
		text = []byte(rand.Text())
		dir := filepath.Dir(path)
		if err = os.MkdirAll(dir, 0o700); err == nil {
			err = cluster.WriteFile(dir, filepath.Base(path), text)
		}
	}
	if err != nil {
		return property.Key{}, fmt.Errorf("cannot read or create the key that encrypts passwords in the raft log: %w", err)
	}
	key, err := property.NewKey(property.NewSecret(strings.TrimSpace(string(text))))
	if err != nil {
		return key, problem.Errorf("file.key-file", "the key file %s is damaged; restore it from a backup: %w", path, err)
	}
	return key, nil
}

// openConfig decodes a configuration stored by sealConfig and decrypts its secrets.
func openConfig(key property.Key, name string, config []byte) (property.Map, error) {
	var sealed property.Map
	if err := json.Unmarshal(config, &sealed); err != nil {
		return nil, fmt.Errorf("cannot parse the stored configuration of connector %s: %w", name, err)
	}
	props, err := key.Open(name, sealed)
	if err != nil {
		return nil, fmt.Errorf("cannot decrypt the stored configuration of connector %s:\n%w", name, err)
	}
	return props, nil
}

// openPublicConfig is like openConfig, but leaves the secrets encrypted if it cannot decrypt them,
// as after a change of cluster.secret. It returns nil if there is no configuration.
func openPublicConfig(key property.Key, name string, sealed []byte) property.Map {
	props, err := openConfig(key, name, sealed)
	if err != nil {
		_ = json.Unmarshal(sealed, &props)
	}
	return props
}

// sealConfig encodes a configuration for storage in the cluster, with its secrets encrypted.
func sealConfig(key property.Key, name string, props property.Map) ([]byte, error) {
	sealed, err := key.Seal(name, props)
	if err != nil {
		return nil, fmt.Errorf("connector %s:\n%w", name, err)
	}
	return json.Marshal(sealed)
}

// equalExceptSealed detects an unchanged connector file after a change of cluster.secret. It
// returns true if the stored configuration cannot be decrypted and its non-secret values match
// the file.
func equalExceptSealed(key property.Key, f configfile.Connector, stored []byte) bool {
	var sealed property.Map
	if _, err := openConfig(key, f.Name, stored); err == nil || json.Unmarshal(stored, &sealed) != nil {
		return false
	}
	return property.Equal(property.Mask(sealed), property.Mask(f.Config))
}
