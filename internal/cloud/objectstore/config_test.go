package objectstore

import (
	"errors"
	"net/url"
	"path"
	"strings"
	"testing"
)

func TestValidate(t *testing.T) {
	check := func(c Config, field string) {
		t.Helper()
		err := c.Validate()
		if e, ok := errors.AsType[*ConfigError](err); ok != (field != "") || (ok && (e.Field != field || strings.Contains(e.Error(), "s3cret"))) {
			t.Errorf("%+v: %v, want the invalid field %q", c, err, field)
		}
	}
	for _, u := range []string{"s3://b", "s3://1-b/", "s3://a.b/env=1/X_~.-/", "file:///a", "file:///a/b/"} {
		check(Config{URL: u}, "")
	}
	for _, u := range []string{
		"", "/a", "s3", "S3://b", "s3://", "s3:///a", "s3://B", "s3://a_b", "s3://a.1b", "s3://b:1", "s3://id:s3cret/x@b",
		"s3://b//", "s3://b/a//b", "s3://b/..", "s3://b/./a", "s3://b/a?s3cret", "s3://b/a#", "s3://b/%41", "s3://b/a b", "s3://b/a\n",
		"file:a", "file://a", "file://host/a", "file:///", "file:///a/../b",
	} {
		check(Config{URL: u}, "URL")
	}
	for _, endpoint := range []string{"host:9000", "https://", "https://id:s3cret@host", "https://host?s3cret"} {
		check(Config{URL: "s3://b", Endpoint: endpoint}, "Endpoint")
	}
	check(Config{URL: "file:///a", Encryption: "AES256"}, "Encryption")
	check(Config{URL: "s3://b", Endpoint: "https://Storage.GoogleAPIs.com/", Encryption: "aws:kms"}, "Encryption")
	check(Config{URL: "file:///a", Addressing: "path"}, "Addressing")
	check(Config{URL: "s3://a.b", Addressing: "virtual"}, "Addressing")
	check(Config{URL: "s3://b", Endpoint: "http://[::1]:1", Addressing: "virtual"}, "Addressing")
	check(Config{URL: "s3://b", Region: "a/b"}, "Region")
	check(Config{URL: "s3://b", SecretAccessKey: "s3cret"}, "AccessKeyID")
	check(Config{URL: "s3://b", AccessKeyID: "id"}, "SecretAccessKey")
	check(Config{URL: "s3://b", Encryption: "aes256"}, "Encryption")
	check(Config{URL: "s3://b", Encryption: "AES256", KMSKeyID: "k"}, "KMSKeyID")
}

// FuzzParseURL checks that a standard parser finds the same object in an address.
func FuzzParseURL(f *testing.F) {
	for _, seed := range []string{"s3://b", "s3://a.b/c/", "file:///a/b/"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, raw string) {
		loc, err := parseURL(raw)
		if err != nil {
			return
		}
		if u, err := url.Parse(loc.URL("k")); err != nil || u.Host != loc.Bucket || u.Path != path.Join("/", loc.Path, "k") {
			t.Errorf("%+v parses as %v, %v", loc, u, err)
		}
	})
}
