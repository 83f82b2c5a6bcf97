package config

import (
	"errors"
	"slices"
	"strings"

	"cdcd/connector/property"
	"cdcd/internal/cloud/objectstore"
	"cdcd/internal/large/largevalue"
)

// The prefixes of the object store properties. The shared ones are defaults for the others.
const (
	sharedStore  = "cdcd.store."
	largeStore   = "cdcd.large.store."
	archiveStore = "cdcd.archive.store."
)

// storeOptions maps the fields of objectstore.Config to property names without their prefix. A
// group is inherited as a whole or not at all.
var storeOptions = []map[string]string{
	{"URL": "url"},
	{"Endpoint": "endpoint"},
	{"Region": "region"},
	{"Addressing": "addressing.style"},
	{"AccessKeyID": "access.key.id", "SecretAccessKey": "secret.access.key"},
	{"Encryption": "sse", "KMSKeyID": "sse.kms.key.id"},
}

// parseStore reads the store under prefix. It also returns the name of the property with its URL.
func (p *parser) parseStore(prefix string) (_ objectstore.Config, urlName string) {
	names := p.chooseStoreProperties(prefix)
	read := func(field string) string { return strings.TrimSpace(p.v.Text(names[field])) }
	c := objectstore.Config{
		URL: read("URL"), Endpoint: read("Endpoint"), Region: read("Region"), Addressing: p.v.Choice(names["Addressing"]),
		AccessKeyID: read("AccessKeyID"), SecretAccessKey: read("SecretAccessKey"),
		Encryption: p.v.Choice(names["Encryption"]), KMSKeyID: read("KMSKeyID"),
	}
	switch e, invalid := errors.AsType[*objectstore.ConfigError](c.Validate()); {
	case c == objectstore.Config{}:
	case !invalid:
		p.warnStoreEndpoint(prefix, c, names)
	case e.Field == "KMSKeyID" && p.v.Wrong(names["Encryption"]): // may be an unresolved reference
	case c.URL == "" && p.isConfigured(sharedStore+"url") && p.isConfigured(prefix+"endpoint"):
		p.fail(names["URL"], "is required, because a store with its own endpoint does not inherit %s*", sharedStore)
	case c.URL == "":
		p.fail(names["URL"], "is required with the other %s* properties", prefix)
	case !slices.ContainsFunc(p.errs, func(err error) bool { // both stores may inherit the property
		reported, _ := errors.AsType[property.Error](err)
		return reported.Name == names[e.Field]
	}):
		p.fail(names[e.Field], "%s", e.Reason)
	}
	return c, names["URL"]
}

// chooseStoreProperties returns the property that supplies each field of a store. A store with its
// own endpoint or directory inherits nothing, because the shared settings describe another server.
func (p *parser) chooseStoreProperties(prefix string) map[string]string {
	inherits := (p.isConfigured(prefix+"url") || p.isConfigured(sharedStore+"url")) &&
		!p.isConfigured(prefix+"endpoint") && !strings.HasPrefix(strings.TrimSpace(p.v.Text(prefix+"url")), "file:")
	names := map[string]string{}
	for _, group := range storeOptions {
		source := prefix
		if inherits && !p.setsStoreOptions(prefix, group) && p.setsStoreOptions(sharedStore, group) {
			source = sharedStore
		}
		for field, option := range group {
			names[field] = source + option
		}
	}
	return names
}

// setsStoreOptions reports whether any option of the groups is configured under prefix.
func (p *parser) setsStoreOptions(prefix string, groups ...map[string]string) bool {
	for _, group := range groups {
		for _, option := range group {
			if p.isConfigured(prefix + option) {
				return true
			}
		}
	}
	return false
}

// warnStoreEndpoint warns about a valid endpoint that may have an unintended effect.
func (p *parser) warnStoreEndpoint(prefix string, c objectstore.Config, names map[string]string) {
	endpoint, bucket := names["Endpoint"], bucketOf(c.URL)
	warn := func(text string) {
		if !slices.Contains(p.warnings, property.Warning{Name: endpoint, Text: text}) {
			p.warn(endpoint, text)
		}
	}
	if c.Endpoint == "" {
		return
	}
	if !p.isConfigured(names["Addressing"]) && strings.Contains(c.Endpoint, "://"+bucket+".") {
		warn("starts with the bucket's name, which could store objects under the wrong keys; remove it or, if it is the server's name, set addressing.style to path")
	}
	switch shared := sharedStore + "url"; {
	case c.AccessKeyID == "" && p.v.Set(sharedStore+"access.key.id"):
		warn("is set, so this store does not inherit the keys of cdcd.store.*; the AWS credential chain applies")
	case c.Encryption == "" && p.v.Set(sharedStore+"sse") && !p.v.Wrong(names["Encryption"]):
		warn("is set, so this store does not inherit cdcd.store.sse; the bucket's default encryption applies")
	case endpoint == sharedStore+"endpoint" && p.v.Set(shared) && !p.v.Wrong(shared) && bucketOf(p.v.Text(shared)) != bucket:
		warn("also applies to the bucket in " + prefix + "url; if that is on another server, set " + prefix + "endpoint")
	}
}

func bucketOf(url string) string {
	bucket, _, _ := strings.Cut(strings.TrimPrefix(strings.TrimSpace(url), "s3://"), "/")
	return bucket
}

// checkSharedStore rejects shared settings that apply to no store. A single node would otherwise
// archive to its own disk.
func (p *parser) checkSharedStore() {
	hasURL := p.isConfigured(sharedStore+"url") || p.isConfigured(largeStore+"url") || p.isConfigured(archiveStore+"url")
	if !hasURL && p.setsStoreOptions(sharedStore, storeOptions...) {
		p.fail(sharedStore+"url", "is required with the other %s* properties", sharedStore)
	}
}

// maxFileName limits a segment of an object key in directories and in some S3 servers.
const maxFileName = 255

// checkObjectPrefix rejects the named property if the connector's name is too long for object keys.
func (p *parser) checkObjectPrefix(name, connector string) {
	if len(largevalue.Prefix(connector)) > maxFileName+len("/") {
		p.fail(name, "an object store requires a connector name of at most %d bytes, in which each special or non-ASCII byte counts as three", maxFileName)
	}
}
