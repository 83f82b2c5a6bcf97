package awstest

import (
	"encoding/json"
	"io"
	"net/http"
	"regexp"
	"strings"
)

// Secrets mocks Secrets Manager and Parameter Store. Each key is "<service> <region> <name>", such
// as "ssm eu-west-1 /db/user". A value "!Code" causes that error. Every parameter is a SecureString.
type Secrets map[string]string

// ServeHTTP serves GetSecretValue and GetParameter, and passes other requests to ServeCredentials.
func (s Secrets) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	target := r.Header.Get("X-Amz-Target")
	if target == "" {
		ServeCredentials(w, r)
		return
	}
	body, _ := io.ReadAll(r.Body)
	var in map[string]any
	_ = json.Unmarshal(body, &in)
	service, region := verifyRequest(r, string(body))
	lookUp := func(field, missing string) string {
		name, _ := in[field].(string)
		if value, ok := s[service+" "+region+" "+name]; ok {
			return value
		}
		return missing
	}
	value, out := "!InvalidSignatureException", map[string]any{}
	switch service + " " + target {
	case "secretsmanager secretsmanager.GetSecretValue":
		value = lookUp("SecretId", "!ResourceNotFoundException")
		out["SecretString"] = value
	case "ssm AmazonSSM.GetParameter":
		value = lookUp("Name", "!ParameterNotFound")
		if in["WithDecryption"] != true {
			value = "ciphertext"
		}
		out["Parameter"] = map[string]string{"Type": "SecureString", "Value": value}
	}
	if code, failed := strings.CutPrefix(value, "!"); failed {
		w.WriteHeader(http.StatusBadRequest)
		out = map[string]any{"__type": code, "message": "a message that quotes s3cret"}
	}
	_ = json.NewEncoder(w).Encode(out)
}

var authorizationHeader = regexp.MustCompile(`^AWS4-HMAC-SHA256 Credential=[^/]+/(\d{8}/(.+)/(.+)/aws4_request), SignedHeaders=(.+), Signature=(.+)$`)

// verifyRequest returns the scope of a correctly signed JSON request, or empty strings.
func verifyRequest(r *http.Request, body string) (service, region string) {
	m := authorizationHeader.FindStringSubmatch(r.Header.Get("Authorization"))
	if m == nil || r.Header.Get("Content-Type") != "application/x-amz-json-1.1" {
		return "", ""
	}
	r.Header.Set("Host", r.Host)
	var headers strings.Builder
	for name := range strings.SplitSeq(m[4], ";") {
		headers.WriteString(name + ":" + r.Header.Get(name) + "\n")
	}
	if m[5] != computeSignature(r.Header.Get("X-Amz-Date"), m[1], r.Method, r.URL.Path, "", headers.String(), m[4], hashText(body)) {
		return "", ""
	}
	return m[3], m[2]
}
