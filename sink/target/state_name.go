package target

import (
	"crypto/sha256"
	"encoding/hex"
	"regexp"
	"strings"
)

const (
	statePrefix = "__cdcd-state-"
	maxTopic    = 249 // Kafka's maximum topic name length
	maxReadable = 100 // characters of the connector name kept in a hashed topic name
)

var (
	topicName  = regexp.MustCompile(`\A[a-zA-Z0-9._-]*\z`)
	notInNames = regexp.MustCompile(`[^a-zA-Z0-9]+`)
)

// StateTopic returns the name of a connector's state topic. A connector name that is too long
// or has illegal characters is shortened, sanitized and followed by a hash of the full name.
func StateTopic(connector string) string {
	if name := statePrefix + connector; topicName.MatchString(connector) && len(name) <= maxTopic {
		return name
	}
	hash := sha256.Sum256([]byte(connector))
	readable := strings.Trim(notInNames.ReplaceAllString(connector, "-"), "-")
	return statePrefix + readable[:min(len(readable), maxReadable)] + "-" + hex.EncodeToString(hash[:16])
}
