package property

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"os"
	"strings"

	"cdcd/textfile"
)

// serviceAccountDir is the directory in which Kubernetes mounts a pod's credentials.
const serviceAccountDir = "/var/run/secrets/kubernetes.io/serviceaccount/"

// kubernetesProvider returns the provider for ${secrets:namespace/name:key} or
// ${configmaps:namespace/name:key}, which is compatible with Strimzi's. It authenticates with
// the pod's service account, or with the environment variables of Strimzi's Kubernetes client.
func kubernetesProvider(kind string) func(string, reader) (string, error) {
	return func(target string, _ reader) (string, error) {
		path, key, ok := splitPathKey(target)
		namespace, name, named := strings.Cut(path, "/")
		if !named {
			namespace, name = cmp.Or(os.Getenv("KUBERNETES_NAMESPACE"), readTrimmedFile(serviceAccountDir+"namespace")), path
		}
		if !ok || namespace == "" || name == "" || strings.Contains(name, "/") {
			return "", fmt.Errorf("malformed reference: want ${%s:namespace/name:key}", kind)
		}
		r, err := apiServer()
		if err != nil {
			return "", err
		}
		body, err := r.get("/api/v1/namespaces/" + url.PathEscape(namespace) + "/" + kind + "/" + url.PathEscape(name))
		if err != nil {
			return "", err
		}
		var response struct {
			Data       map[string]string
			BinaryData map[string][]byte
		}
		if kind == "secrets" { // a Secret's data is always base64-encoded
			var secret struct{ Data map[string][]byte }
			err = json.Unmarshal(body, &secret)
			response.BinaryData = secret.Data
		} else {
			err = json.Unmarshal(body, &response)
		}
		if body == nil || err != nil {
			return "", fmt.Errorf("%w in Kubernetes", errNotFound)
		}
		if text, ok := response.Data[key]; ok {
			return text, nil
		}
		if text, ok := response.BinaryData[key]; ok {
			return string(text), nil
		}
		return "", fmt.Errorf("%s in Kubernetes has no key %s", path, key)
	}
}

// apiServer returns a client for the API server of the Kubernetes cluster in which the process
// runs.
func apiServer() (secretStore, error) {
	address := strings.TrimRight(os.Getenv("KUBERNETES_MASTER"), "/")
	if host := os.Getenv("KUBERNETES_SERVICE_HOST"); address == "" && host != "" {
		address = "https://" + net.JoinHostPort(host, cmp.Or(os.Getenv("KUBERNETES_SERVICE_PORT"), "443"))
	}
	if address == "" {
		return secretStore{}, errors.New("cdcd is not running in Kubernetes; set KUBERNETES_MASTER to the address of the API server")
	}
	token := cmp.Or(os.Getenv("KUBERNETES_AUTH_TOKEN"), readTrimmedFile(cmp.Or(os.Getenv("KUBERNETES_AUTH_SERVICEACCOUNT_TOKEN"), serviceAccountDir+"token")))
	if token == "" {
		return secretStore{}, errors.New("no token for Kubernetes; give the pod a service account, or set KUBERNETES_AUTH_TOKEN")
	}
	ca := os.Getenv("KUBERNETES_CERTS_CA_FILE")
	if _, err := os.Stat(serviceAccountDir + "ca.crt"); ca == "" && err == nil {
		ca = serviceAccountDir + "ca.crt"
	}
	return secretStore{"Kubernetes", address, ca, http.Header{"Authorization": {"Bearer " + token}, "Accept": {"application/json"}}}, nil
}

// readTrimmedFile returns a file's contents without surrounding whitespace, or "" if it is
// unreadable.
func readTrimmedFile(path string) string {
	text, _ := textfile.Read(path) // callers report "" as a missing setting
	return strings.TrimSpace(string(text))
}
