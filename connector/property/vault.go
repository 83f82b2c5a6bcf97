package property

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"

	"cdcd/textfile"
)

// resolveVault reads ${vault:path:key} from HashiCorp Vault or OpenBao. It uses the environment
// variables of the Vault CLI: VAULT_ADDR, VAULT_TOKEN, VAULT_CACERT and VAULT_NAMESPACE. The
// path identifies a secret in a KV engine; the data/ segment of KV version 2 is optional.
func resolveVault(target string, _ reader) (string, error) {
	path, key, ok := splitPathKey(target)
	if !ok {
		return "", errors.New("malformed reference: want ${vault:path:key}")
	}
	address := strings.TrimRight(os.Getenv("VAULT_ADDR"), "/")
	if address == "" {
		return "", errors.New("VAULT_ADDR is not set; set it to Vault's URL, such as https://vault.example:8200")
	}
	token, err := vaultToken()
	if err != nil {
		return "", err
	}
	v := secretStore{name: "Vault", base: address + "/v1/", ca: os.Getenv("VAULT_CACERT"), header: http.Header{"X-Vault-Token": {token}, "X-Vault-Request": {"true"}}}
	if namespace := os.Getenv("VAULT_NAMESPACE"); namespace != "" {
		v.header.Set("X-Vault-Namespace", namespace)
	}
	values, err := v.readSecret(strings.Trim(path, "/"))
	if err != nil {
		return "", err
	}
	switch value := values[key].(type) {
	case string:
		return value, nil
	case json.Number:
		return value.String(), nil
	case nil:
		return "", fmt.Errorf("the secret in Vault has no key %s", key)
	}
	return "", fmt.Errorf("the value of %s in Vault is not a string", key)
}

// vaultToken returns VAULT_TOKEN, or else the contents of VAULT_TOKEN_FILE or ~/.vault-token.
// It reads the file on every call because Vault Agent may renew it.
func vaultToken() (string, error) {
	if token := os.Getenv("VAULT_TOKEN"); token != "" {
		return token, nil
	}
	file := os.Getenv("VAULT_TOKEN_FILE")
	if home, err := os.UserHomeDir(); file == "" && err == nil {
		file = filepath.Join(home, ".vault-token")
	}
	text, err := textfile.Read(file)
	token := strings.TrimSpace(string(text))
	if err != nil || token == "" {
		return "", errors.New("no token for Vault; set VAULT_TOKEN or VAULT_TOKEN_FILE")
	}
	return token, nil
}

// readSecret returns the key-value pairs of a Vault secret.
func (r secretStore) readSecret(path string) (map[string]any, error) {
	body, err := r.get(path)
	if err == nil && body == nil {
		if path, err = r.kv2Path(path); err == nil {
			body, err = r.get(path)
		}
	}
	if err != nil {
		return nil, err
	}
	var response struct{ Data map[string]any }
	d := json.NewDecoder(bytes.NewReader(body))
	d.UseNumber()
	if body == nil || d.Decode(&response) != nil {
		return nil, fmt.Errorf("%w in Vault", errNotFound)
	}
	inner, versioned := response.Data["data"].(map[string]any)
	if _, has := response.Data["metadata"]; has && versioned {
		return inner, nil
	}
	return response.Data, nil
}

// kv2Path inserts data/ after the mount point in path. It fails unless the mount is a KV
// version 2 engine.
func (r secretStore) kv2Path(path string) (string, error) {
	body, err := r.get("sys/internal/ui/mounts/" + path)
	var response struct {
		Data struct {
			Path    string
			Options map[string]string
		}
	}
	switch {
	case err != nil:
		return "", err
	case json.Unmarshal(body, &response) != nil, response.Data.Options["version"] != "2", !strings.HasPrefix(path, response.Data.Path):
		return "", fmt.Errorf("%w in Vault", errNotFound)
	}
	return response.Data.Path + "data/" + strings.TrimPrefix(path, response.Data.Path), nil
}
