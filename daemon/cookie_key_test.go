package daemon

import (
	"testing"

	"cdcd/connector/property"
)

func TestCookieKey_SharedOnlyThroughSecret(t *testing.T) {
	derive := func(secret, cluster string) string {
		var c connectWorker
		c.key, _ = property.NewKey(property.NewSecret(secret)) // the zero Key for ""
		c.settings.Config.Cluster.Name = cluster
		return string(c.CookieKey())
	}
	const secret = "0123456789abcdef"
	if key := derive(secret, "a"); key != derive(secret, "a") || key == derive(secret, "b") || key == derive(secret+"0", "a") {
		t.Error("the key must depend on exactly the secret and the cluster's name")
	}
	if key := derive("", "a"); key == derive("", "a") {
		t.Error("the key is predictable without a secret")
	}
}
