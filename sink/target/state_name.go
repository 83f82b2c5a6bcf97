package target

import (
	"crypto/sha256"
	"encoding/hex"
	"regexp"
	"strings"
)

const (
	statePrefix = "__cdcd-state-"
	maxTopic    = 249 // characters in the name of a topic
	maxReadable = 100 // of a connector's name in that of its state topic, where not all of it fits
)

var (
	topicName  = regexp.MustCompile(`\A[a-zA-Z0-9._-]*\z`)
	notInNames = regexp.MustCompile(`[^a-zA-Z0-9]+`)
)

// StateTopic is the name of a connector's state topic. A connector may have a name that
// a topic cannot have: then it is what is readable of it, and a hash of the whole.
func StateTopic(connector string) string {
	if name := statePrefix + connector; topicName.MatchString(connector) && len(name) <= maxTopic {
		return name
	}
	hash := sha256.Sum256([]byte(connector))
	readable := strings.Trim(notInNames.ReplaceAllString(connector, "-"), "-")
	return statePrefix + readable[:min(len(readable), maxReadable)] + "-" + hex.EncodeToString(hash[:16])
}
