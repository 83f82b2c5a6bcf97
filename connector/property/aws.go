package property

import (
	"cmp"
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"path"
	"regexp"
	"slices"
	"strings"

	"cdcd/internal/cloud/awsauth"
)

// awsTarget is the part of a reference that follows the provider: [path:]key[?ttl=N].
type awsTarget struct {
	path, key string
	hasTTL    bool
}

const ttlWarning = "the TTL has no effect: cdcd rereads references at every restart and after a failed login"

var ttlOption = regexp.MustCompile(`^ttl=\d+$`)

// parseAWSTarget splits target at its first colon, as Kafka does.
func parseAWSTarget(target string) (t awsTarget, err error) {
	target, options, hasOptions := strings.Cut(target, "?")
	t = awsTarget{key: target, hasTTL: hasOptions}
	if before, after, ok := strings.Cut(target, ":"); ok {
		t.path, t.key = before, after
	}
	switch {
	case t.key == "":
		err = errors.New("malformed reference: want ${secretsmanager:name:key} or ${ssm::name}")
	case t.path == "arn":
		err = errors.New("malformed reference: write each colon of an ARN as %3A in ${secretsmanager:ARN:key}, or use ${ssm::ARN}")
	case hasOptions && !ttlOption.MatchString(options):
		err = errors.New("malformed reference: the only option is ?ttl=MILLISECONDS")
	}
	return t, err
}

// hasTTL reports whether a value contains an AWS reference with the ttl option.
func hasTTL(value string) bool {
	return slices.ContainsFunc(reference.FindAllStringSubmatch(value, -1), func(m []string) bool {
		t, _ := parseAWSTarget(m[2])
		return isAWSProvider(m[1]) && t.hasTTL
	})
}

// resolveAWS reads a value from Secrets Manager or Parameter Store. A parameter is selected by
// name or unencoded ARN, optionally with ":version", and a SecureString is decrypted.
//
// The region is the first of the provider's parameter, the ARN's, AWS_REGION, the profile's and
// the EC2 instance's. AWS_ENDPOINT_URL and its _SECRETS_MANAGER and _SSM variants apply.
//
// NotFoundStrategy defaults to fail, unlike in AWS's providers, because an empty table filter
// would publish every table. A salt and cluster.secret must exist under either strategy.
func (r References) resolveAWS(provider, target string) (string, error) {
	t, err := parseAWSTarget(target)
	if err != nil {
		return "", err
	}
	parameters, err := r.readAWSParameters(provider)
	if err != nil {
		return "", err
	}
	client := r.newAWSClient(parameters)
	var value string
	switch r.providerClass(provider) {
	case mskParameterClass:
		value, err = fetchFromAWS(client.GetParameter, t.key) // AWS's provider ignores the path.
		if err != nil && t.path != "" {
			err = fmt.Errorf("parameter %s (write a version as ${ssm::name:version}): %w", t.key, err)
		}
	case mskManagerClass:
		value, err = readMSKSecret(client, t, parameters["RawSecretEncoding"])
	default:
		value, err = readSecretKey(client, path.Join(parameters["secret.prefix"], t.path), t.key)
	}
	if errors.Is(err, errNotFound) && parameters["NotFoundStrategy"] == "ignore" && !r.mustExist {
		return "", nil
	}
	return value, err
}

func (r References) newAWSClient(parameters map[string]string) awsauth.Client {
	c := awsauth.Client{
		Region: cmp.Or(parameters["region"], parameters["aws.region"]), Endpoint: parameters["endpoint"],
		Provider: r.awsCredentials, MaxResponseBytes: maxBodyBytes,
	}
	c.Identity.Keys.AccessKeyID, c.Identity.Keys.SecretAccessKey = parameters["aws.access.key"], parameters["aws.secret.key"]
	if c.Provider == nil || c.Identity.Keys.HasKeys() { // The cache belongs to the default identity.
		c.Provider = new(awsauth.Provider)
	}
	return c
}

// readMSKSecret returns one key of a secret, or the whole secret if the target has one part.
func readMSKSecret(client awsauth.Client, t awsTarget, encoding string) (string, error) {
	id, err := url.QueryUnescape(cmp.Or(t.path, t.key))
	if err != nil || strings.Contains(id, " ") {
		return "", errors.New("malformed reference: the secret's name must be URL-encoded, with %2B for +")
	}
	if t.path != "" {
		return readSecretKey(client, id, t.key)
	}
	value, err := fetchFromAWS(client.GetSecretValue, id)
	if encoding == "base64" {
		value = base64.StdEncoding.EncodeToString([]byte(value))
	}
	return value, err
}

// readSecretKey returns one member of a secret that is a JSON object.
func readSecretKey(client awsauth.Client, id, key string) (string, error) {
	if id == "" {
		return "", errors.New("malformed reference: want ${secretManager:name:key}")
	}
	text, err := fetchFromAWS(client.GetSecretValue, id)
	if err != nil {
		return "", err
	}
	var members map[string]any
	d := json.NewDecoder(strings.NewReader(text))
	d.UseNumber()
	if d.Decode(&members) != nil {
		return "", errors.New("the secret is not a JSON object; read all of it with ${secretsmanager:name}")
	}
	switch value := members[key].(type) {
	case string, json.Number, bool:
		return fmt.Sprint(value), nil
	case nil:
		return "", fmt.Errorf("%w: the secret has no key %s", errNotFound, key)
	}
	return "", fmt.Errorf("the value of %s in the secret is not a string, number or boolean", key)
}

// fetchFromAWS calls get with a timeout, and classifies its error.
func fetchFromAWS(get func(context.Context, string) (string, error), id string) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), requestTimeout) //nolint:forbidigo // the callers have no context
	defer cancel()
	value, err := get(ctx, id)
	switch e, rejected := errors.AsType[*awsauth.ResponseError](err); {
	case err == nil, rejected && e.Invalid:
		return value, err
	case rejected && e.NotFound:
		return "", fmt.Errorf("%w: %w", errNotFound, err)
	}
	return "", fmt.Errorf("%w: %w", errUnavailable, err)
}
