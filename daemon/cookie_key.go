package daemon

import (
	"crypto/rand"

	"cdcd/connector/property"
)

// CookieKey returns the key that signs the status page's cookies. Without cluster.secret, several
// nodes share no secret except the tokens, and a cookie signed with a token would allow offline
// guessing. The key is then random, so a session is valid only in this process.
func (c connectWorker) CookieKey() []byte {
	if c.key.IsZero() {
		return []byte(rand.Text())
	}
	// A connector's name cannot contain NUL, so no stored digest equals this one.
	key := c.key.Digest("\x00status page", property.Map{"cluster": c.settings.Config.Cluster.Name})
	return key[:]
}
