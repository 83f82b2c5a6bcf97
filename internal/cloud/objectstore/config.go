package objectstore

import (
	"fmt"
	"net"
	"net/url"
	"regexp"
	"slices"
	"strings"
)

// Config selects a store. All fields except URL are optional and apply only to S3.
type Config struct {
	URL      string // s3://bucket[/prefix] or file:///directory
	Endpoint string // the HTTP or HTTPS URL of a compatible store
	Region   string
	// Addressing is path or virtual. The default is path with an endpoint, and otherwise virtual.
	Addressing string
	// If the keys are empty, the AWS SDK's default chain provides the credentials.
	AccessKeyID, SecretAccessKey string `json:"-"`
	Encryption                   string // AES256, aws:kms or aws:kms:dsse
	KMSKeyID                     string
}

// Format prints only the URL, so that fmt cannot reveal the secret.
func (c Config) Format(f fmt.State, _ rune) { _, _ = fmt.Fprint(f, c.URL) }

// ConfigError reports an invalid field of a Config. It never contains the value.
type ConfigError struct {
	Field  string // the name of the Go field
	Reason string
}

func (e *ConfigError) Error() string { return "object store " + e.Field + " " + e.Reason }

// Consumers parse addresses with java.net.URI. It needs a bucket that is a valid host name, and
// a path that needs no percent-encoding.
var (
	bucketPattern = regexp.MustCompile(`^(([a-z0-9]([a-z0-9-]*[a-z0-9])?\.)+[a-z]|[a-z0-9])([a-z0-9-]*[a-z0-9])?$`)
	pathPattern   = regexp.MustCompile(`^[A-Za-z0-9/._~=-]*$`)
	regionPattern = regexp.MustCompile(`^[A-Za-z0-9-]{0,63}$`)
)

// Validate returns a *ConfigError for the first invalid field. It performs no I/O.
func (c Config) Validate() error {
	_, err := c.parse()
	return err
}

func (c Config) parse() (Location, error) {
	loc, err := parseURL(c.URL)
	if err != nil {
		return loc, err
	}
	if loc.Bucket != "" {
		return loc, c.validateS3(loc.Bucket)
	}
	for _, field := range []struct{ name, value string }{
		{"Endpoint", c.Endpoint},
		{"Region", c.Region},
		{"Addressing", c.Addressing},
		{"AccessKeyID", c.AccessKeyID},
		{"SecretAccessKey", c.SecretAccessKey},
		{"Encryption", c.Encryption},
		{"KMSKeyID", c.KMSKeyID},
	} {
		if field.value != "" {
			return loc, &ConfigError{field.name, "applies only to an s3:// store"}
		}
	}
	return loc, nil
}

// parseURL normalizes only the trailing slash, because consumers compare addresses literally.
func parseURL(raw string) (Location, error) {
	scheme, rest, _ := strings.Cut(raw, "://")
	host, path, hasPath := strings.Cut(strings.TrimSuffix(rest, "/"), "/")
	base := strings.TrimSuffix(raw, "/")
	var reason string
	switch {
	case scheme == "gs":
		reason = "must start with s3://; for Google Cloud Storage, also set the endpoint https://storage.googleapis.com"
	case scheme != "s3" && scheme != "file":
		reason = "must start with s3:// or file://, in lower case"
	case scheme == "s3" && strings.Contains(rest, "@"):
		reason = "must not contain credentials or @"
	case scheme == "s3" && !bucketPattern.MatchString(host):
		reason = "must name a bucket that is a valid lower-case host name, as in s3://bucket/prefix"
	case scheme == "file" && (host != "" || !hasPath):
		reason = "must name an absolute directory and no host, as in file:///var/lib/values"
	case !pathPattern.MatchString(path):
		reason = "must contain only ASCII letters, digits and / . _ ~ = - in its path"
	case hasPath && !ValidKey(path):
		reason = `must not contain an empty, "." or ".." path segment`
	case scheme == "file":
		return Location{Base: base, Path: "/" + path}, nil
	default:
		return Location{Base: base, Bucket: host, Path: strings.TrimPrefix(path+"/", "/")}, nil
	}
	return Location{}, &ConfigError{"URL", reason}
}

func (c Config) validateS3(bucket string) error {
	host := endpointHost(c.Endpoint)
	switch {
	case c.Endpoint != "" && host == "":
		return &ConfigError{"Endpoint", "must be an http:// or https:// URL without credentials, query or fragment"}
	case !regionPattern.MatchString(c.Region):
		return &ConfigError{"Region", "must be a region name such as eu-west-1"}
	case !slices.Contains([]string{"", "path", "virtual"}, c.Addressing):
		return &ConfigError{"Addressing", "must be path or virtual"}
	case c.Addressing == "virtual" && (net.ParseIP(host) != nil || strings.Contains(bucket, ".")): // The SDK would use the path style.
		return &ConfigError{"Addressing", "cannot be virtual if the endpoint is an IP address or the bucket's name contains a dot"}
	case c.Encryption != "" && strings.HasSuffix(host, ".googleapis.com"):
		return &ConfigError{"Encryption", "is not supported by Google Cloud Storage; set a default key on the bucket instead"}
	case c.AccessKeyID == "" && c.SecretAccessKey != "":
		return &ConfigError{"AccessKeyID", "is required with a secret access key"}
	case c.AccessKeyID != "" && c.SecretAccessKey == "":
		return &ConfigError{"SecretAccessKey", "is required with an access key ID"}
	case !slices.Contains([]string{"", "AES256", "aws:kms", "aws:kms:dsse"}, c.Encryption):
		return &ConfigError{"Encryption", "must be AES256, aws:kms or aws:kms:dsse"}
	case c.KMSKeyID != "" && !strings.HasPrefix(c.Encryption, "aws:kms"):
		return &ConfigError{"KMSKeyID", "requires the encryption aws:kms or aws:kms:dsse"}
	}
	return nil
}

// endpointHost returns the host name in lower case, or "" if the endpoint is invalid.
func endpointHost(endpoint string) string {
	u, err := url.Parse(endpoint)
	if err != nil || (u.Scheme != "http" && u.Scheme != "https") || strings.ContainsAny(endpoint, "@?#") {
		return ""
	}
	return strings.ToLower(u.Hostname())
}
